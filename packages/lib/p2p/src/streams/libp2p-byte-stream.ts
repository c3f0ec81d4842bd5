import type { Stream, StreamCloseEvent, StreamMessageEvent } from '@libp2p/interface'
import { ClusterError } from '@ipfs-cluster/api'
import { messageOf, toError } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { ByteStream } from './byte-stream.ts'
import { ChunkQueue } from './chunk-queue.ts'

/** Unread bytes at which back-pressure starts, and below which it ends. */
export const PAUSE_ABOVE = 1024 * 1024
const RESUME_BELOW = PAUSE_ABOVE / 2

/**
 * Options that a muxer needs for {@link libp2pByteStream}. Yamux limits the window of a stream to its read buffer, and
 * the default buffer of 4 MiB would slow a transfer from a distant peer.
 */
export const STREAM_OPTIONS = { maxReadBufferLength: 16 * 1024 * 1024 }

/**
 * Largest message whose pieces are copied into one chunk. A stream that resumes delivers its whole backlog as one
 * message, and the streams of a listing resume together, so copies would double the memory of all their backlogs.
 */
const MAX_JOINED = 128 * 1024

/** Unsent bytes at which a writer waits; libp2p accepts any amount. */
const MAX_UNSENT = 1024 * 1024

/**
 * Milliseconds for pending data to arrive and the other side to close its direction after {@link ByteStream.close}, as
 * in the Go release.
 */
const CLOSE_GRACE = 5 * 60_000

/**
 * Wraps a libp2p stream, whose muxer needs the {@link STREAM_OPTIONS}. Call it in the same turn in which the stream was
 * created, so that back-pressure applies from the first byte.
 */
export function libp2pByteStream(stream: Stream): ByteStream {
  return new Libp2pByteStream(stream)
}

class Libp2pByteStream implements ByteStream {
  readonly #stream: Stream
  readonly #incoming = new ChunkQueue(() => this.#resume())
  /** True if the other side has closed its direction; libp2p also ends the input when the connection is lost. */
  #hasRemoteEnded: boolean
  #hasLocalEnded = false
  #isClosing = false

  constructor(stream: Stream) {
    this.#stream = stream
    this.#hasRemoteEnded = stream.status === 'open' && stream.remoteWriteStatus === 'closed'
    stream.addEventListener('message', (event) => this.#onMessage(event))
    stream.addEventListener('remoteCloseWrite', () => (this.#hasRemoteEnded = true))
    stream.addEventListener('end', () => this.#endIfRead())
    stream.addEventListener('close', (event) => this.#onClose(event))
    if (stream.status !== 'open') this.#incoming.fail(connectionLost())
    else this.#endIfRead()
  }

  get broken(): AbortSignal {
    return this.#incoming.broken
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array, void, undefined> {
    return this.#incoming.read()
  }

  async write(bytes: Uint8Array, options: AbortOptions = {}): Promise<void> {
    for (let start = 0; start < bytes.length; start += MAX_UNSENT) {
      this.broken.throwIfAborted()
      this.#send(bytes.subarray(start, start + MAX_UNSENT))
      while (this.#stream.writeBufferLength > MAX_UNSENT) {
        await someSent(this.#stream, options)
        this.broken.throwIfAborted()
        // A closed stream keeps its unsent bytes, and emits no more events, so waiting again would hang.
        if (this.#stream.status !== 'open' && this.#stream.writeBufferLength > 0) throw connectionLost()
      }
    }
  }

  async closeWrite(options: AbortOptions = {}): Promise<void> {
    this.broken.throwIfAborted()
    this.#hasLocalEnded = true
    await this.#stream.close(options)
  }

  async close(): Promise<void> {
    if (this.#isClosing || this.broken.aborted) return
    this.#isClosing = true
    this.#incoming.end()
    this.#incoming.clear()
    if (this.#stream.status !== 'open') return
    const timeout = setTimeout(() => this.abort(new Error('the other side did not close its stream')), CLOSE_GRACE)
    timeout.unref()
    this.#stream.addEventListener('close', () => clearTimeout(timeout))
    try {
      await this.#stream.closeRead()
      await this.#stream.close()
    } catch (err) {
      this.abort(toError(err))
    }
  }

  abort(reason: Error): void {
    this.#incoming.fail(reason)
    this.#stream.abort(reason)
    this.#incoming.clear()
  }

  #send(bytes: Uint8Array): void {
    try {
      this.#stream.send(bytes)
    } catch (err) {
      throw brokenBy(err)
    }
  }

  #onMessage({ data }: StreamMessageEvent): void {
    const isBacklog = !(data instanceof Uint8Array) && data.byteLength > MAX_JOINED
    for (const chunk of isBacklog ? data : [data.subarray()]) this.#incoming.push(chunk)
    // libp2p reports the end only once, and does so before this message if a whole call arrives with its protocol
    // negotiation, so the end is checked here too.
    this.#endIfRead()
    if (this.#incoming.size > PAUSE_ABOVE && this.#stream.readStatus === 'readable') this.#stream.pause()
  }

  #endIfRead(): void {
    if (this.#hasRemoteEnded && this.#stream.readBufferLength === 0) this.#incoming.end()
  }

  #onClose({ error }: StreamCloseEvent): void {
    // libp2p reports a lost connection like a stream that both sides have closed, so any unexpected close counts as a
    // loss.
    const isExpected = this.#isClosing || (this.#hasRemoteEnded && this.#hasLocalEnded)
    if (error !== undefined) this.#incoming.fail(brokenBy(error))
    else if (!isExpected) this.#incoming.fail(connectionLost())
  }

  #resume(): void {
    if (this.#stream.readStatus !== 'paused' || (!this.#isClosing && this.#incoming.size >= RESUME_BELOW)) return
    this.#stream.resume()
  }
}

const SENT_EVENTS = ['drain', 'idle', 'close'] as const

/**
 * Resolves when the send buffer of a libp2p stream has shrunk, or the stream has closed. Wait for it while
 * `writeBufferLength` is too large: `onDrain` of libp2p ignores a full yamux window.
 */
export async function someSent(stream: Stream, { signal }: AbortOptions = {}): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const onSent = (): void => resolve()
  const onAbort = (): void => reject(toError(signal?.reason))
  for (const event of SENT_EVENTS) stream.addEventListener(event, onSent)
  signal?.addEventListener('abort', onAbort)
  try {
    signal?.throwIfAborted()
    await promise
  } finally {
    for (const event of SENT_EVENTS) stream.removeEventListener(event, onSent)
    signal?.removeEventListener('abort', onAbort)
  }
}

function brokenBy(cause: unknown): ClusterError {
  return new ClusterError('ERR_STREAM', messageOf(cause), { cause })
}

function connectionLost(): ClusterError {
  return new ClusterError('ERR_STREAM', 'the connection was lost')
}
