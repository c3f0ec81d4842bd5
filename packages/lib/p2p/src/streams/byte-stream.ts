import type { AbortOptions } from '@ipfs-cluster/runtime'

/**
 * A bidirectional stream of bytes to another peer: the part of a libp2p stream that a protocol with its own framing
 * needs. Each direction is closed separately.
 */
export interface ByteStream extends AsyncIterable<Uint8Array> {
  /**
   * Aborts when the stream breaks: the other side reset it, the connection was lost, or {@link abort} was called. An
   * EOF from the other side does not abort it.
   */
  readonly broken: AbortSignal

  /**
   * The received bytes in order. Ends when the other side has closed its direction, even if it did so before the first
   * read. Unread bytes apply back-pressure. There is one reader at a time; another one can continue after a loop was
   * left.
   *
   * @throws ClusterError `ERR_STREAM` if the stream broke instead, or the reason given to {@link abort}
   */
  [Symbol.asyncIterator](): AsyncIterator<Uint8Array, void, undefined>

  /**
   * Writes, and waits while the send buffer is full.
   *
   * @param bytes - must not be changed afterwards
   * @throws the reason if the stream breaks; abort the stream if `signal` ended the wait
   */
  write(bytes: Uint8Array, options?: AbortOptions): Promise<void>

  /** Closes the write direction; the other side receives all earlier writes first. Reading continues. */
  closeWrite(options?: AbortOptions): Promise<void>

  /**
   * Closes both directions: all writes are delivered, further input is discarded, and the stream is reset if the other
   * side does not close its direction within a few minutes. Resolves when the end was sent; never rejects.
   */
  close(): Promise<void>

  /** Resets the stream at once; undelivered data may be lost. All pending calls throw the reason. */
  abort(reason: Error): void
}
