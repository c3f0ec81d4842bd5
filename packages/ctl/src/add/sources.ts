import { basename } from 'node:path/posix'
import { redactUrl, redactUrlIn } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { endpointOf, readContent } from '@ipfs-cluster/client'
import { openTransport } from '../connection/proxy.ts'
import { UrlError } from '../output/failure.ts'
import type { Source } from '@ipfs-cluster/snapshots/files'

/** The argument for standard input. */
export const STDIN = '-'

/**
 * Reads an argument of `add`: a path, a URL or standard input. A URL is named after the last step of its path. The
 * content is fetched lazily.
 *
 * @throws ExitError for an invalid URL
 */
export function sourceOf(io: Pick<Io, 'stdin'>, argument: string): Source {
  if (argument === STDIN) return { name: 'stdin', label: 'standard input', content: readStdin(io) }
  if (!/^https?:/.test(argument)) return argument
  const url = parseUrl(argument)
  const name = basename(unescapePath(url.pathname))
  return { name, label: 'the URL', url: redactUrl(url.href), content: fetchRedacted(url) }
}

async function* readStdin(io: Pick<Io, 'stdin'>): AsyncGenerator<Uint8Array, void, void> {
  yield* readContent(io.stdin as AsyncIterable<Uint8Array>)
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

/** Fetches a URL and redacts it in errors. The transport quotes the query, which is a secret in a presigned URL. */
async function* fetchRedacted(url: URL): AsyncGenerator<Uint8Array, void, void> {
  try {
    yield* fetchContent(url)
  } catch (error) {
    if (!(error instanceof Error)) throw error
    error.message = redactUrlIn(error.message, url.href)
    throw new UrlError(redactUrl(url.href), error.message, { cause: error })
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
