import { basename } from 'node:path/posix'
import { redactUrl, redactUrlIn } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { endpointOf } from '@ipfs-cluster/client'
import type { AddEntry } from '@ipfs-cluster/client'
import { openTransport } from '../connection/proxy.ts'

/** True if an argument of `add` is a URL. */
export function isWebUrl(path: string): boolean {
  return /^https?:/.test(path)
}

/** Returns the entry of a URL, named after the last step of its path. The content is fetched lazily. */
export async function* webEntries(text: string): AsyncGenerator<AddEntry & { type: 'file' }, void, void> {
  const url = parseUrl(text)
  yield {
    type: 'file',
    name: basename(unescapePath(url.pathname)),
    content: fetchRedacted(url),
    source: redactUrl(url.href)
  }
}

function parseUrl(text: string): URL {
  if (!URL.canParse(text))
    throw new ExitError(`error : error parsing path: parse ${JSON.stringify(redactUrl(text))}: invalid URL`)
  return new URL(text)
}

/** Decodes percent-encoding, if it is well-formed. */
function unescapePath(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}

/** Errors of the transport quote the query, which in a presigned URL is a secret. */
async function* fetchRedacted(url: URL): AsyncGenerator<Uint8Array, void, void> {
  try {
    yield* fetchContent(url)
  } catch (error) {
    if (error instanceof Error) error.message = redactUrlIn(error.message, url.href)
    throw error
  }
}

async function* fetchContent(url: URL): AsyncGenerator<Uint8Array, void, void> {
  const transport = openTransport(endpointOf(url), process.env, { isPeer: false })
  const response = await transport.request({
    method: 'GET',
    path: url.pathname + url.search,
    headers: { accept: '*/*' }
  })
  if (response.status < 300) {
    yield* response.body
    return
  }
  for await (const _ of response.body) break
  throw new Error(`got non-2XX status code ${response.status}: ${url.href}`)
}
