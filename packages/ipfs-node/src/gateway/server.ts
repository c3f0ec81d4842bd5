import { setMaxListeners } from 'node:events'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { exceededLimit, LIMITS } from '@ipfs-cluster/api'
import { isOverBudget, memoryBudget, networkOf, responseAccount } from '@ipfs-cluster/runtime'
import { GATEWAY_TIMEOUT_MS } from '../defaults.ts'
import { BlockNotFoundError, isStorageError, DeniedError, KuboError, messageOf, NoLinkError } from '../errors.ts'
import { httpServer } from '../http/server.ts'
import { NameError } from '../names/errors.ts'
import type { ConfiguredHost, GatewayComponents } from './context.ts'
import { GatewayError, NotServedError } from './errors.ts'
import { handleRequest } from './handler.ts'
import type { GatewayInit } from './interface.ts'
import { originHeaders } from './origins.ts'
import { sendReply } from './reply.ts'
import type { Reply } from './reply.ts'
import { isOnlyIfCached, parseRequest } from './request.ts'
import { findHost } from './routes.ts'

/** Bytes of memory for all requests. One client can use half. */
const MAX_MEMORY = 256 << 20
/** Bytes of memory for a request, apart from its blocks. */
const REQUEST_BYTES = 64 << 10
const RETRY_LATER = { 'Retry-After': '5' }
const NAME_STATUSES = { missing: 404, failed: 502, busy: 503, timeout: 504 }
/** An abort reason that all requests share, because creating an error is slow. */
const CLOSED = new Error('the client has disconnected')

/** Read-only [HTTP gateway](https://specs.ipfs.tech/http-gateways/). See docs/reference/gateway.md. */
export function gatewayServer(node: GatewayComponents, init: GatewayInit = {}): Server {
  const { maxMemory = MAX_MEMORY, stallTimeout = GATEWAY_TIMEOUT_MS, subdomainHosts = [] } = init
  const budget = memoryBudget(maxMemory, maxMemory / 2)
  const server = httpServer(async (request, response) => {
    const { signal, onProgress, abort } = watch(response, stallTimeout)
    let configured: ConfiguredHost | undefined
    const withOrigin = (reply: Reply): Reply => ({
      ...reply,
      headers: { ...originHeaders(init, configured), ...reply.headers }
    })
    try {
      const memory = responseAccount(budget, clientOf(request), response, abort)
      memory.charge(REQUEST_BYTES)
      const context = { node, init, request: parseRequest(request), signal, onProgress, memory }
      configured = await findHost(context)
      await sendReply(response, withOrigin(await handleRequest(context, configured)), { signal, onProgress })
    } catch (err) {
      // Once the status is sent, only an aborted connection shows that the body is incomplete.
      if (response.headersSent) response.destroy()
      else await sendReply(response, withOrigin(errorReply(request, signal.aborted ? signal.reason : err)))
    }
  }, LIMITS.gatewayHeaders)
  if (subdomainHosts.length > 0) acceptTunnels(server)
  return server
}

/**
 * Identifies the client for the memory budget. A client can forge the header of a reverse proxy, but gains no more by
 * that than by using many addresses.
 */
function clientOf({ socket, headers }: IncomingMessage): string {
  const forwarded = String(headers['x-forwarded-for']).split(',').at(-1)?.trim()
  return `${networkOf(socket.remoteAddress)} ${networkOf(forwarded)}`
}

/** Aborts a signal when the response ends, or after `timeout` milliseconds without progress. */
function watch(
  response: ServerResponse,
  timeout: number
): { signal: AbortSignal; onProgress: () => void; abort: (reason: Error) => void } {
  const controller = new AbortController()
  // Each block that is read ahead adds a listener, so the limit on listeners is lifted.
  setMaxListeners(0, controller.signal)
  const timer = setTimeout(() => {
    if (response.headersSent) response.destroy()
    controller.abort(new GatewayError(504, `no node provided the content within ${timeout / 1000} s`))
  }, timeout).unref()
  response.once('close', () => {
    clearTimeout(timer)
    controller.abort(CLOSED)
  })
  return {
    signal: controller.signal,
    onProgress: () => void timer.refresh(),
    abort: (reason) => controller.abort(reason)
  }
}

/** Accepts `CONNECT` from clients that use the gateway as their proxy. Every tunnel leads to this server. */
function acceptTunnels(server: Server): void {
  const tunnels = new WeakSet<Duplex>()
  server.on('connect', ({ headers }: IncomingMessage, socket: Duplex, head: Buffer) => {
    // Tunnels through a reverse proxy are refused. It cannot add its headers to the requests inside a tunnel, so they
    // would count as local.
    if (tunnels.has(socket) || headers.forwarded !== undefined || headers['x-forwarded-for'] !== undefined) {
      socket.destroy()
      return
    }
    tunnels.add(socket)
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    socket.unshift(head)
    server.emit('connection', socket)
  })
}

function errorReply(request: IncomingMessage, err: unknown): Reply {
  const headers = {
    'Content-Type': 'text/plain; charset=utf-8',
    // Caches store a 404 by default, which would hide content that is pinned a moment later.
    'Cache-Control': 'no-store',
    ...(err instanceof GatewayError && err.headers),
    ...(isOverBudget(err) && RETRY_LATER)
  }
  // The response must not reveal the name of the bucket, or a path.
  const message = isStorageError(err) ? 'the storage of this node is unavailable' : messageOf(err)
  return { status: statusOf(request, err), headers, body: `${message}\n` }
}

function statusOf({ headers }: IncomingMessage, err: unknown): number {
  if (err instanceof BlockNotFoundError || err instanceof NotServedError) return isOnlyIfCached(headers) ? 412 : 404
  if (err instanceof GatewayError || isOverBudget(err)) return err.status
  if (err instanceof DeniedError) return 410
  if (isStorageError(err)) return 503
  if (err instanceof NameError) return NAME_STATUSES[err.reason]
  if (err instanceof NoLinkError) return 404
  return err instanceof KuboError || exceededLimit(err) !== undefined ? 400 : 500
}
