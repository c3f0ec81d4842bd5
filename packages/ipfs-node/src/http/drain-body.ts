import type { IncomingMessage } from 'node:http'

/** Maximum number of body bytes to discard: enough for the data that a client has already sent. */
const DRAIN_BYTES = 32 << 20
/** Milliseconds for the client to read the response and stop. */
const DRAIN_MS = 5000

/**
 * Discards the unread rest of a request body. Closing a connection with unread data resets it, and a client that is
 * still sending would lose the response, for instance that the disk is full. If the body does not end in time, the
 * connection is closed.
 */
export async function drainBody(request: IncomingMessage): Promise<void> {
  if (request.readableEnded || request.destroyed) return
  const { promise, resolve } = Promise.withResolvers<void>()
  let left = DRAIN_BYTES
  const onData = (chunk: Uint8Array): void => {
    left -= chunk.length
    // The client can use the remaining time to read the response.
    if (left < 0) request.pause()
  }
  const timer = setTimeout(resolve, DRAIN_MS)
  timer.unref()
  request.on('data', onData).once('end', resolve).once('close', resolve).resume()
  await promise
  clearTimeout(timer)
  request.off('data', onData).off('end', resolve).off('close', resolve)
  if (!request.readableEnded) request.destroy()
}
