/** Read-only WebDAV of class 1 (RFC 4918) on loopback. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { limitConnections } from '@ipfs-cluster/runtime'
import { invalid } from '@ipfs-cluster/snapshots/errors'
import type { FileResource } from '@ipfs-cluster/snapshots/tree'
import { explain } from '../snapshot-errors.ts'
import { contentType, httpDate, indexPage, multistatus } from './documents.ts'
import type { Served, Warn } from './interface.ts'
import { admit, depthOf, METHODS, rangeOf, Refusal, stepsOf } from './request.ts'

const USER = 'ipfs'

/** Connection limits. Each connection buffers a few blocks, and uses a connection to the peer. */
const CONNECTIONS = { perCaller: 64, total: 64 }

/** Stored pages can show stored images and media. They cannot run scripts, send forms or load from other hosts. */
const SECURITY_HEADERS = {
  'content-security-policy':
    "sandbox allow-same-origin allow-downloads; default-src 'none'; img-src 'self' data:; media-src 'self'; " +
    "style-src 'self' 'unsafe-inline'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  // A browser also sends the password when another site embeds a file, so embedding is forbidden.
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  // Disabling the cache keeps plaintext off the disk.
  'cache-control': 'no-store'
}

/** The URL and the credentials that a client needs to connect. */
export interface Login {
  readonly url: string
  readonly user: string
  readonly password: string
}

interface Reply {
  readonly status: number
  readonly headers: OutgoingHttpHeaders
  /** The response body, which is never read for `HEAD`. */
  readonly body?: AsyncIterable<Uint8Array | string>
}

/** Listens on a free port. Disposal aborts the open responses. */
export async function serve(tree: Served, warn: Warn): Promise<Login & Disposable> {
  const server = createServer()
  limitConnections(server, CONNECTIONS)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const password = randomBytes(16).toString('hex')
  const access = { hosts: [`127.0.0.1:${port}`, `localhost:${port}`], credential: `${USER}:${password}` }

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const closed = new AbortController()
    response.once('close', () => response.writableFinished || closed.abort())
    try {
      await admit(request, access)
      const { body, ...head } = await replyTo(request, tree, closed.signal)
      await send(response, request.method === 'HEAD' || body === undefined ? head : { ...head, body }, closed.signal)
    } catch (error) {
      if (closed.signal.aborted) return
      const refusal = error instanceof Refusal ? error : new Refusal(502, explain(error))
      if (refusal !== error) warn(`cannot serve ${request.url}: ${refusal.message}`)
      // Only a broken connection shows a client that the response is incomplete.
      if (response.headersSent) return void response.destroy()
      const headers = { ...SECURITY_HEADERS, 'content-type': 'text/plain; charset=utf-8', ...refusal.headers }
      response.writeHead(refusal.status, headers).end(`${refusal.message}\n`)
    }
  }

  server.on('request', (request: IncomingMessage, response: ServerResponse) => void handle(request, response))
  return {
    url: `http://${access.hosts[0]}/`,
    user: USER,
    password,
    [Symbol.dispose]() {
      server.close()
      server.closeAllConnections()
    }
  }
}

async function replyTo(request: IncomingMessage, tree: Served, signal: AbortSignal): Promise<Reply> {
  if (request.method === 'OPTIONS')
    return { status: 200, headers: { dav: '1', allow: METHODS.join(', '), 'content-length': 0 } }
  const steps = stepsOf(request)
  const depth = request.method === 'PROPFIND' ? depthOf(request) : undefined
  const resource = await tree.find(steps, signal)
  if (resource === undefined) throw new Refusal(404, 'There is no such file or directory.')
  if (depth !== undefined) {
    const headers = { 'content-type': 'application/xml; charset=utf-8' }
    return { status: 207, headers, body: multistatus(steps, resource, depth) }
  }
  if (resource.type === 'file') return fileReply(request, steps.at(-1) ?? '', resource)
  return { status: 200, headers: { 'content-type': 'text/html; charset=utf-8' }, body: indexPage(steps, resource) }
}

function fileReply(request: IncomingMessage, name: string, file: FileResource): Reply {
  const etag = `"${file.tag}"`
  const modified = httpDate(file.modified)
  const range = rangeOf(request, etag, file.size)
  const length = range === undefined ? file.size : range.last + 1 - range.first
  const headers = {
    etag,
    'accept-ranges': 'bytes',
    'content-type': contentType(name),
    'content-length': length,
    ...(modified !== undefined && { 'last-modified': modified }),
    ...(range && { 'content-range': `bytes ${range.first}-${range.last}/${file.size}` })
  }
  async function* body(): AsyncGenerator<Uint8Array, void, void> {
    let size = 0
    for await (const bytes of file.read(length === file.size ? undefined : range)) {
      size += bytes.length
      if (size > length) break
      yield bytes
    }
    if (size !== length) throw invalid('the file does not have its declared size')
  }
  return { status: range === undefined ? 200 : 206, headers, body: body() }
}

/**
 * Holds each chunk back until the next one or the end has arrived. The hash of a file is checked after its last byte,
 * when a client would already accept the response.
 */
async function send(response: ServerResponse, { status, headers, body }: Reply, signal: AbortSignal): Promise<void> {
  const started = (): ServerResponse =>
    response.headersSent ? response : response.writeHead(status, { ...SECURITY_HEADERS, ...headers })
  let held: Uint8Array | string | undefined
  for await (const chunk of body ?? []) {
    if (chunk.length === 0) continue
    if (held !== undefined && !started().write(held)) await once(response, 'drain', { signal })
    held = chunk
  }
  started().end(held)
}
