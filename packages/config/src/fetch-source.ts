import { unescape } from 'node:querystring'
import { getGlobalDispatcher, interceptors, request } from 'undici'
import { redactUrl, redactUrlIn } from '@ipfs-cluster/api'
import { decodeUserText, messageOf, plainLine, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { ConfigError, withFile } from './errors.ts'
import { sourceOf } from './service-config.ts'

/** Time limit of the whole request, in milliseconds. */
const TIMEOUT = 60_000
/** Maximum size of a configuration. A typical service.json is a few kilobytes long. */
const MAX_BYTES = 4 * 1024 * 1024
/** Same limit as in the Go release. IPFS gateways redirect from a path to a subdomain. */
const MAX_REDIRECTS = 10
/** Start of an HTML page, whose text is not included in errors. */
const WEB_PAGE = /^\s*</

/**
 * Fetches a remote configuration.
 *
 * @throws ConfigError if the configuration is unavailable, or refers to another URL
 */
export async function fetchSource(url: string, { signal }: AbortOptions = {}): Promise<string> {
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) {
    const fault = { path: ['source'], found: redactUrl(url), allowed: 'a URL that starts with http:// or https://' }
    throw new ConfigError(`could not fetch configuration from source: ${redactUrl(url)}`, fault)
  }
  const { status, body: bytes } = await get(url, withTimeout(TIMEOUT, signal))
  const shown = redactUrl(url)
  // The status and a web page explain more than the encoding, so they are reported first.
  let invalid: Error | undefined
  const body = decodeUserText(bytes, shown, { onInvalid: (error) => (invalid = error) })
  const isPage = WEB_PAGE.test(body)
  if (status >= 300) {
    const reason = isPage ? '' : `: ${plainLine(redactUrlIn(body, url))}`
    throw new ConfigError(`unsuccessful request (${status})${reason}`, { path: ['source'], found: shown })
  }
  if (isPage) {
    throw new ConfigError('the response is a web page, not JSON', {
      path: ['source'],
      found: shown,
      allowed: 'the URL of the configuration itself'
    })
  }
  if (invalid !== undefined) throw new ConfigError(invalid.message, { path: ['source'], found: shown })
  if (withFile(shown, () => sourceOf(body)) !== undefined) {
    throw new ConfigError('a sourced configuration cannot point to another source', {
      path: ['source'],
      found: shown,
      allowed: 'the URL of a complete configuration'
    })
  }
  return body
}

async function get(url: string, signal: AbortSignal): Promise<{ status: number; body: Buffer }> {
  try {
    const redirect = interceptors.redirect({ maxRedirections: MAX_REDIRECTS, throwOnMaxRedirect: true })
    const { statusCode, body } = await request(url, {
      signal,
      headers: credentialsOf(url),
      dispatcher: getGlobalDispatcher().compose(redirect)
    })
    const chunks: Buffer[] = []
    let size = 0
    for await (const chunk of body as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > MAX_BYTES) throw new Error(`more than ${MAX_BYTES} bytes`)
      chunks.push(chunk)
    }
    return { status: statusCode, body: Buffer.concat(chunks) }
  } catch (err) {
    throw new ConfigError(
      `could not fetch configuration from source: ${redactUrl(url)}`,
      { path: ['source'], found: `${redactUrl(url)} (${redactUrlIn(messageOf(err), url)})` },
      { cause: err }
    )
  }
}

/** The user and password of a URL as a header, as the Go release sends them. Redirects to other origins drop it. */
function credentialsOf(url: string): Record<string, string> {
  const { username, password } = new URL(url)
  if (username === '' && password === '') return {}
  return { authorization: `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString('base64')}` }
}
