import { followLowerStream } from '@ipfs-cluster/p2p'
import type { AbortOptions, MessageStream } from '@libp2p/interface'
import { AbstractMessageStream } from '@libp2p/utils'
import type { SendResult } from '@libp2p/utils'

type Bytes = Parameters<MessageStream['send']>[0]

/** Bytes that are sent without waiting for the end of the turn. */
const FLUSH_SIZE = 16 * 1024

/** Frame that enlarges the window of a stream (https://github.com/hashicorp/yamux/blob/master/spec.md#framing). */
const HEADER_SIZE = 12
const WINDOW_UPDATE = 1

/** Minimum window update in bytes: half of the smallest window, so that no stream stalls on a held update. */
const MIN_WINDOW_UPDATE = 128 * 1024

/**
 * The connection below yamux, with write coalescing: frames that are written in one turn of the event loop are sent
 * together. A call between peers consists of some ten small frames, each of which would be encrypted separately, sent in
 * its own packet, and cost both sides a system call.
 *
 * It also coalesces window updates, which js-libp2p sends after every message: one is sent when half of the window is
 * used, as by Go peers.
 */
export class CoalescingConnection extends AbstractMessageStream {
  readonly #connection: MessageStream
  /** Window updates that are held back, in bytes by stream ID. */
  readonly #heldUpdates = new Map<number, number>()
  #turn: NodeJS.Immediate | undefined

  constructor(connection: MessageStream) {
    const { log, direction, inactivityTimeout, maxReadBufferLength } = connection
    super({ log, direction, inactivityTimeout, maxReadBufferLength })
    this.#connection = connection
    connection.addEventListener('message', ({ data }) => this.onData(data))
    followLowerStream(this, connection)
  }

  /** Sends a frame. Frames for a closed connection are dropped, since its streams are closed too. */
  override send(frame: Bytes): boolean {
    if (this.writeStatus !== 'writable') return false
    const due = isWindowUpdate(frame) ? this.#coalesceUpdate(frame) : frame
    if (due === undefined) return !this.writableNeedsDrain
    this.writeBuffer.append(due)
    if (this.writeBuffer.byteLength >= FLUSH_SIZE) this.flush()
    else this.#turn ??= setImmediate(() => this.flush())
    return !this.writableNeedsDrain
  }

  /** Sends the coalesced frames. Call it before the connection is closed. */
  flush(): void {
    clearImmediate(this.#turn)
    this.#turn = undefined
    try {
      this.processSendQueue()
    } catch {
      // The connection is aborted, and reports that by its events.
    }
  }

  /** Drops the window updates of a closed stream. */
  forgetStream(id: number): void {
    this.#heldUpdates.delete(id)
  }

  override sendData(data: Exclude<Bytes, Uint8Array>): SendResult {
    return { sentBytes: data.byteLength, canSendMore: this.#connection.send(data) }
  }

  override async close(options?: AbortOptions): Promise<void> {
    this.flush()
    await this.#connection.close(options)
  }

  override sendReset(err: Error): void {
    this.#connection.abort(err)
  }

  override sendPause(): void {
    this.#connection.pause()
  }

  override sendResume(): void {
    this.#connection.resume()
  }

  /** @returns one update for all that were held back, or undefined if this one is held back too */
  #coalesceUpdate(update: Uint8Array): Uint8Array | undefined {
    const coalesced = Buffer.from(update)
    const id = coalesced.readUInt32BE(4)
    const size = coalesced.readUInt32BE(8) + (this.#heldUpdates.get(id) ?? 0)
    if (size < MIN_WINDOW_UPDATE) {
      this.#heldUpdates.set(id, size)
      return undefined
    }
    this.#heldUpdates.delete(id)
    coalesced.writeUInt32BE(size, 8)
    return coalesced
  }
}

/** True for a frame that only updates a window. A frame with flags also opens, accepts or closes the stream. */
function isWindowUpdate(frame: Bytes): frame is Uint8Array {
  if (frame.byteLength !== HEADER_SIZE || !(frame instanceof Uint8Array)) return false
  return frame[1] === WINDOW_UPDATE && frame[2] === 0 && frame[3] === 0
}
