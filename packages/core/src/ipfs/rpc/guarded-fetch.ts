/**
 * Applies the connector's limits to a request that a library sends with the global `fetch`. The library offers no hook,
 * so the response is observed through the diagnostics channels of undici, which implements `fetch`:
 * https://undici.nodejs.org/#/docs/api/DiagnosticsChannel
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { isIP } from 'node:net'
import { ClusterError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { util } from 'undici'
import type { CallTimeout } from './call-timeout.ts'
import type { Endpoint } from '../endpoint.ts'
import { invalidResponse, responseError } from '../kubo-error.ts'
import { checkStreamError } from './kubo-rpc.ts'
import type { ResponseLimits, Trailers } from './response-collector.ts'

/** Milliseconds of silence after which `fetch` fails. */
const FETCH_TIMEOUT = 300_000

/** Members of the messages of all channels. */
interface Message {
  request: object
  response: { statusCode: number; headers: Buffer[] }
  chunk: Buffer
  trailers: Buffer[]
}

/** Distinguishes the request of one call from the requests of concurrent calls. */
const currentCall = new AsyncLocalStorage<object>()

/** Thrown if `fetch` refuses to send a request, as it does for the ports of some other protocols. */
export class FetchRefusedError extends Error {}

/**
 * True if `fetch` connects to the node as configured, and can be guarded. It supports neither Unix sockets nor a choice
 * of the IP version, and its choice of a proxy depends on the program that embeds the peer.
 *
 * @param requestTimeout - milliseconds; 0 for none
 */
export function canFetch({ origin, socketPath, family }: Endpoint, requestTimeout: number): boolean {
  const isAddress = isIP(new URL(origin).hostname.replace(/^\[|\]$/g, '')) !== 0
  if (socketPath !== undefined || (family !== undefined && !isAddress)) return false
  if (process.env['HTTP_PROXY'] || process.env['http_proxy']) return false
  return requestTimeout > 0 && requestTimeout <= FETCH_TIMEOUT
}

/**
 * Runs a function that fetches one URL with the signal of `timeout`. Aborts it if the response is too large, compressed
 * or a redirect.
 *
 * @param path - path of the call, for error messages
 * @throws ClusterError for an error response or an invalid one, FetchRefusedError, or the error of the connection
 */
export async function guardFetch<T>(
  path: string,
  { timeout, limits }: { timeout: CallTimeout; limits: ResponseLimits },
  call: () => Promise<T>
): Promise<T> {
  let request: object | undefined
  let status = 200
  let size = 0
  let trailers: Trailers = {}
  const errorBody: Buffer[] = []
  const statusError = (): Error => responseError(path, status, Buffer.concat(errorBody))
  // The abort is deferred, because undici is in the middle of handling the response.
  const abort = (reason: Error): void => queueMicrotask(() => timeout.abort(reason))
  const observers: Record<string, (message: Message) => void> = {
    headers: ({ response }) => {
      if (response.statusCode < 200) return
      status = response.statusCode
      // With these statuses, `fetch` may send another request, so the call is aborted.
      if (status !== 200 && (status < 400 || status === 421)) abort(statusError())
      const encoding = util.parseHeaders(response.headers)['content-encoding'] ?? 'identity'
      if (encoding !== 'identity') abort(invalidResponse(path, 'a compressed body'))
    },
    bodyChunkReceived: ({ chunk }) => {
      size += chunk.length
      if (status === 200) {
        if (size > limits.success) abort(invalidResponse(path, `more than ${limits.success} bytes`))
      } else if (size > limits.error) abort(statusError())
      else errorBody.push(Buffer.from(chunk))
    },
    trailers: (message) => (trailers = util.parseHeaders(message.trailers))
  }
  const listener = (data: unknown, channel: string | symbol): void => {
    const message = data as Message
    const event = String(channel).slice('undici:request:'.length)
    if (event === 'create' && currentCall.getStore() === observers) request ??= message.request
    if (message.request === request) observers[event]?.(message)
  }
  const channels = ['create', ...Object.keys(observers)].map((event) => `undici:request:${event}`)
  for (const channel of channels) subscribe(channel, listener)
  const [result] = await Promise.allSettled([currentCall.run(observers, call)])
  for (const channel of channels) unsubscribe(channel, listener)

  timeout.signal.throwIfAborted()
  if (status !== 200) throw statusError()
  checkStreamError(path, status, trailers)
  if (result.status === 'fulfilled') return result.value
  if (request === undefined) throw new FetchRefusedError(messageOf(result.reason))
  throw causeOf(path, result.reason as Error)
}

/** `fetch` wraps the error of a connection in a TypeError. Other errors come from parsing the response. */
function causeOf(path: string, error: Error): unknown {
  if (error instanceof ClusterError) return error
  return error.name === 'TypeError' && error.cause !== undefined ? error.cause : invalidResponse(path, error.message)
}
