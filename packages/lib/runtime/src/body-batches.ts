import type { IncomingMessage } from 'node:http'
import { finished } from 'node:stream'

/** Maximum memory of a batch in bytes, unless a single read exceeds it. */
const MAX_BATCH = 256 * 1024

/** Estimated memory of a piece besides its bytes, so that the limit holds for an upload that comes byte by byte. */
const OVERHEAD_BYTES = 256

/**
 * Reads the body of an upload. Yields the pieces that arrive in one iteration of the event loop as a batch, because
 * every later step costs the same for one piece of 64 KiB as for four.
 *
 * Ending the iteration early does not close the connection, which the response still needs.
 *
 * @throws Error if the client disconnects
 */
export async function* bodyBatches(request: IncomingMessage): AsyncGenerator<readonly Uint8Array[], void, undefined> {
  let batch: Uint8Array[] = []
  let size = 0
  let end: { readonly error?: Error | null | undefined } | undefined
  let wake = (): void => {}
  const onData = (piece: Uint8Array): void => {
    batch.push(piece)
    if (batch.length === 1) setImmediate(() => wake())
    size += piece.length + OVERHEAD_BYTES
    if (size >= MAX_BATCH) request.pause()
  }
  const stopWatching = finished(request, { writable: false }, (error) => {
    end = { error }
    wake()
  })
  request.on('data', onData)
  try {
    while (end === undefined || batch.length > 0) {
      if (batch.length === 0) {
        request.resume()
        await new Promise<void>((resolve) => (wake = resolve))
        continue
      }
      const pieces = batch
      batch = []
      size = 0
      yield pieces
    }
    if (end.error) throw end.error
  } finally {
    stopWatching()
    request.off('data', onData).pause()
  }
}
