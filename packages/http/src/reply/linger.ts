/**
 * Lingering close, as in nginx. If a connection is closed with unread data, the kernel resets it, and a client that is
 * still sending gets EPIPE instead of the response. So the server first discards the rest of the request body.
 */
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { finished } from 'node:stream/promises'
import { setImmediate } from 'node:timers/promises'
import { LINGER_TIMEOUT, MAX_LINGER_TIME } from './defaults.ts'

const lingering = new WeakSet<IncomingMessage>()

/**
 * Discards a request body until it ends, the client disconnects, or nothing arrives for {@link LINGER_TIMEOUT}.
 *
 * @param limit - milliseconds after which it stops even if the client is still sending
 */
export async function linger(request: IncomingMessage, limit: number = MAX_LINGER_TIME): Promise<void> {
  let hasReceived = false
  const discard = (): void => {
    while (request.read() !== null) hasReceived = true
  }
  lingering.add(request)
  // An aborted handler can leave its reader attached. Unlike resume(), read() works even if that pauses the body.
  request.removeAllListeners('data').on('readable', discard)
  discard()
  for (let left = limit; left > 0 && !request.readableEnded && !request.destroyed; left -= LINGER_TIMEOUT) {
    hasReceived = false
    await finished(request, { signal: AbortSignal.timeout(LINGER_TIMEOUT), cleanup: true }).catch(() => {})
    // After a stall of this process, timers fire before the sockets are read, so the check waits for that read.
    await setImmediate()
    if (!hasReceived) break
  }
  lingering.delete(request)
}

/** True if the handler of a request has ended, and its body is being discarded. */
export function isLingering(request: IncomingMessage): boolean {
  return lingering.has(request)
}

/** Sends a complete response on a connection that has no valid request, and discards input until the client closes. */
export function refuseConnection(socket: Duplex, response: string): void {
  const timer = setTimeout(() => socket.destroy(), MAX_LINGER_TIME).unref()
  socket.once('close', () => clearTimeout(timer))
  socket.end(response).resume()
}
