import { followLowerStream } from '@ipfs-cluster/p2p'
import type { AbortOptions, MessageStream } from '@libp2p/interface'
import { AbstractMessageStream } from '@libp2p/utils'
import type { SendResult } from '@libp2p/utils'

type Bytes = Parameters<MessageStream['send']>[0]

/** Bytes that are sent without waiting for the end of the turn. */
const FLUSH_SIZE = 16 * 1024

/**
 * The connection below yamux, with write coalescing: frames that are written in one turn of the event loop are sent
 * together. A call between peers consists of some ten small frames, each of which would be encrypted separately, sent in
 * its own packet, and cost both sides a system call.
 */
export class CoalescingConnection extends AbstractMessageStream {
  readonly #connection: MessageStream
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
    this.writeBuffer.append(frame)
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
}
