import type { Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import { Uint8ArrayList } from 'uint8arraylist'
import { matches } from '../../store/hashes.ts'
import {
  MAX_PENDING_WANTS,
  IDLE_CLOSE,
  MAX_RESPONSE_FIELDS,
  MAX_RESPONSE_SIZE,
  MAX_UNSENT,
  STEP_TIMEOUT
} from './defaults.ts'
import { decodeResponse, encodeWants, Status } from './messages.ts'
import type { MemoryAccount } from '../../network/stream-memory.ts'
import { readMessages, sendAndWait } from '../../network/stream.ts'
import { MIN_SLICE_SIZE } from '../bandwidth-limiter.ts'

/** The peer sent a malformed message, a response without a request, or the wrong block. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError'
}

/** The peer disconnected, or did not respond in time. */
export class PeerUnavailableError extends Error {
  override readonly name = 'PeerUnavailableError'
}

/** The peer serves too many other clients. */
export class PeerBusyError extends Error {
  override readonly name = 'PeerBusyError'
}

interface Want {
  cid: CID
  result: PromiseWithResolvers<Uint8Array | undefined>
}

export interface BlockClientInit {
  /**
   * Milliseconds to wait for the next response, or for the next 16 KiB of it.
   *
   * @default 30_000
   */
  stepTimeout?: number
  /** Called once for each failure of a stream with pending wants, and for each {@link ProtocolError}. */
  onFailure?: (err: Error) => void
  /** Accounts for an incomplete response. */
  memory?: MemoryAccount
}

/** Requests blocks from one peer, on a stream that is opened when needed. */
export class BlockClient {
  readonly #open: () => Promise<Stream>
  readonly #init: BlockClientInit
  /** Times of the latest responses, on the clock `performance.now()`. */
  readonly #responseTimes: number[] = []
  /** Time of the last response, or of the first want after an idle period. */
  #progressAt = 0
  #stream: Stream | undefined
  #isSending = false
  #unsent: Want[] = []
  /** Sent wants, in the order of the expected responses. */
  #sent: Want[] = []
  #timer: NodeJS.Timeout | undefined
  /** Bytes received since data last extended the deadline. */
  #received = 0
  /** Time at which data last extended the deadline. */
  #receivedAt = -Infinity

  /** @param open - opens a stream to the peer */
  constructor(open: () => Promise<Stream>, init: BlockClientInit = {}) {
    this.#open = open
    this.#init = init
  }

  /** Number of wants without a response. */
  get pending(): number {
    return this.#unsent.length + this.#sent.length
  }

  /** Milliseconds that the client has waited for the next response; 0 while the client is idle. */
  get stalledFor(): number {
    return this.#isWaiting ? performance.now() - this.#progressAt : 0
  }

  get #isWaiting(): boolean {
    return this.pending > 0 || this.#isSending
  }

  /** True if at least `count` responses have arrived since a time on the clock `performance.now()`. */
  hasResponded(count: number, since: number): boolean {
    return (this.#responseTimes.at(-count) ?? -Infinity) >= since
  }

  /** True if part of a block has arrived since a time on the clock `performance.now()`. */
  hasReceived(since: number): boolean {
    return this.#receivedAt > since
  }

  /**
   * Requests a block.
   *
   * @returns verified bytes, or undefined if the peer lacks the block
   * @throws ProtocolError if the peer sends an invalid response
   * @throws PeerUnavailableError if the stream cannot be opened or fails
   * @throws PeerBusyError if the peer replies that it is busy
   */
  async request(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    signal.throwIfAborted()
    const want: Want = { cid, result: Promise.withResolvers() }
    const onAbort = (): void => {
      want.result.reject(signal.reason)
      this.#unsent = this.#unsent.filter((other) => other !== want)
    }
    signal.addEventListener('abort', onAbort, { once: true })
    if (!this.#isWaiting) this.#progressAt = performance.now()
    this.#unsent.push(want)
    void this.#sendWants()
    try {
      return await want.result.promise
    } finally {
      signal.removeEventListener('abort', onAbort)
    }
  }

  /** Closes the stream and rejects all pending requests. */
  close(): void {
    this.#reset(new PeerUnavailableError('the connection was lost'))
  }

  /** Sends wants while fewer than {@link MAX_PENDING_WANTS} are pending. */
  async #sendWants(): Promise<void> {
    if (this.#isSending) return
    this.#isSending = true
    try {
      // The wait coalesces all wants of the same turn of the event loop.
      await Promise.resolve()
      while (this.#unsent.length > 0 && this.#sent.length < MAX_PENDING_WANTS) {
        const stream = this.#stream ?? (await this.#connect())
        const wants = this.#unsent.splice(0, MAX_PENDING_WANTS - this.#sent.length)
        if (wants.length === 0) break
        // Further wants must not extend the deadline for the next response.
        const wasIdle = this.#sent.length === 0
        this.#sent.push(...wants)
        if (wasIdle) this.#restartTimer()
        await sendAndWait(stream, new Uint8ArrayList(encodeWants(wants.map(({ cid }) => cid))), MAX_UNSENT)
      }
    } catch (err) {
      this.#fail(new PeerUnavailableError('cannot send to the peer', { cause: err }))
    } finally {
      this.#isSending = false
    }
  }

  async #connect(): Promise<Stream> {
    const stream = await this.#open().catch((cause: unknown) => {
      // With pending wants, the caller reports the failure.
      if (this.pending === 0) this.#init.onFailure?.(new PeerUnavailableError('cannot open a stream', { cause }))
      throw cause
    })
    this.#stream = stream
    // All wants may have been aborted meanwhile.
    this.#restartTimer()
    const onInvalid = (err: Error): void => this.#fail(new ProtocolError(err.message, { cause: err }), stream)
    const onMessage = (message: Uint8Array): void => this.#onResponse(message)
    readMessages(stream, { maxSize: MAX_RESPONSE_SIZE, onMessage, onInvalid, memory: this.#init.memory })
    stream.addEventListener('message', ({ data }) => this.#onData(data.byteLength))
    for (const event of ['remoteCloseWrite', 'close'] as const) {
      stream.addEventListener(event, () => this.#fail(new PeerUnavailableError('the peer closed the stream'), stream))
    }
    return stream
  }

  /**
   * Extends the deadline while data arrives. A peer with an upload limit can take longer than the timeout for one
   * block.
   */
  #onData(bytes: number): void {
    this.#received += bytes
    if (this.#received < MIN_SLICE_SIZE) return
    this.#received = 0
    this.#receivedAt = performance.now()
    if (this.#sent.length > 0) this.#timer?.refresh()
  }

  #onResponse(message: Uint8Array): void {
    const want = this.#sent[0]
    if (want === undefined) throw new Error('response without a request')
    const { status, block } = decodeResponse(message)
    const padding = message.length - (status === Status.BLOCK ? block.length : 0)
    if (padding > MAX_RESPONSE_FIELDS) throw new Error(`a response contains ${padding} extra bytes`)
    if (status === Status.NOT_FOUND) want.result.resolve(undefined)
    else if (status !== Status.BLOCK) return this.#fail(new PeerBusyError('the peer is busy'))
    else if (matches(want.cid, block)) want.result.resolve(block)
    else throw new Error('the block does not match the requested CID')
    this.#sent.shift()
    this.#progressAt = performance.now()
    this.#responseTimes.push(this.#progressAt)
    if (this.#responseTimes.length > 2 * MAX_PENDING_WANTS) this.#responseTimes.shift()
    this.#restartTimer()
    if (this.#unsent.length > 0) void this.#sendWants()
  }

  /** Waits for the next response or, without wants, for the time to close the stream. */
  #restartTimer(): void {
    clearTimeout(this.#timer)
    const isIdle = this.#sent.length === 0
    const onTimeout = (): void => {
      if (isIdle) this.#closeStream()
      else this.#fail(new PeerUnavailableError('the peer did not respond in time'))
    }
    this.#timer = setTimeout(onTimeout, isIdle ? IDLE_CLOSE : (this.#init.stepTimeout ?? STEP_TIMEOUT))
    this.#timer.unref()
  }

  #closeStream(): void {
    const stream = this.#stream
    this.#stream = undefined
    stream?.close().catch((err: unknown) => stream.abort(err as Error))
  }

  /** @param from - the stream that failed; nothing happens if it is not the current one */
  #fail(reason: Error, from?: Stream): void {
    if (from !== undefined && from !== this.#stream) return
    if (this.pending > 0 || reason instanceof ProtocolError) this.#init.onFailure?.(reason)
    this.#reset(reason)
  }

  #reset(reason: Error): void {
    clearTimeout(this.#timer)
    const stream = this.#stream
    this.#stream = undefined
    const wants = [...this.#sent.splice(0), ...this.#unsent.splice(0)]
    for (const { result } of wants) result.reject(reason)
    stream?.abort(reason)
  }
}
