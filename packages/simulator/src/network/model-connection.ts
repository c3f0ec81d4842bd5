import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { ChunkQueue } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { Endpoint, Receiver } from './fabric.ts'

/** The information that libp2p would exchange through identify and pubsub subscriptions. */
export interface Greeting {
  readonly peer: PeerId
  readonly protocols: readonly string[]
  readonly topics: readonly string[]
}

/**
 * Frames are passed as objects. A stream has a positive ID on the side that opened it, and the negative on the other.
 */
export type Frame =
  | { type: 'greeting'; greeting: Greeting }
  | { type: 'publish'; topic: string; data: Uint8Array }
  | { type: 'open'; stream: number; protocol: string }
  | { type: 'data'; stream: number; data: Uint8Array }
  | { type: 'end' | 'reset'; stream: number }

export interface ConnectionListeners {
  onGreeting(connection: ModelConnection, previous: Greeting): void
  onPublish(from: PeerId, topic: string, data: Uint8Array): void
  onStream(stream: ByteStream, from: PeerId, protocol: string): void
  onClose(connection: ModelConnection): void
}

/** The remote side of a connection that has not received a greeting. */
export const UNIDENTIFIED: Greeting = { peer: '', protocols: [], topics: [] }

/** A multiplexed connection without handshake, encryption or flow control. */
export class ModelConnection implements Receiver<Frame> {
  readonly id: number
  readonly endpoint: Endpoint<Frame>
  readonly streams = new Map<number, ModelStream>()
  remote = UNIDENTIFIED
  missedPings = 0
  readonly #listeners: ConnectionListeners
  #lastStream = 0

  constructor(id: number, endpoint: Endpoint<Frame>, listeners: ConnectionListeners) {
    this.id = id
    this.endpoint = endpoint
    this.#listeners = listeners
    endpoint.receiver = this
  }

  send(frame: Frame): void {
    this.endpoint.send(frame, 'data' in frame ? frame.data.length : 0)
  }

  open(protocol: string): ByteStream {
    const stream = ++this.#lastStream
    this.send({ type: 'open', stream, protocol })
    return new ModelStream(this, stream)
  }

  close(): void {
    this.endpoint.close()
    this.onClose()
  }

  onData(frame: Frame): void {
    const { remote } = this
    switch (frame.type) {
      case 'greeting':
        this.remote = frame.greeting
        return this.#listeners.onGreeting(this, remote)
      case 'publish':
        return this.#listeners.onPublish(remote.peer, frame.topic, frame.data)
      case 'open':
        return this.#listeners.onStream(new ModelStream(this, -frame.stream), remote.peer, frame.protocol)
      case 'data':
        return this.streams.get(-frame.stream)?.incoming.push(frame.data)
      case 'end':
        return this.streams.get(-frame.stream)?.onEnd()
      case 'reset':
        return this.streams.get(-frame.stream)?.fail(new ClusterError('ERR_STREAM', 'The stream has been reset'))
    }
  }

  onClose(): void {
    this.#listeners.onClose(this)
    for (const stream of this.streams.values()) stream.fail(new ClusterError('ERR_STREAM', 'the connection was lost'))
  }
}

function ignore(): void {}

class ModelStream implements ByteStream {
  readonly incoming = new ChunkQueue(ignore)
  readonly #connection: ModelConnection
  readonly #id: number
  #hasLocalEnded = false
  #hasRemoteEnded = false

  constructor(connection: ModelConnection, id: number) {
    this.#connection = connection
    this.#id = id
    connection.streams.set(id, this)
  }

  get broken(): AbortSignal {
    return this.incoming.broken
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array, void, undefined> {
    return this.incoming.read()
  }

  async write(data: Uint8Array): Promise<void> {
    this.broken.throwIfAborted()
    if (this.#hasLocalEnded) throw new ClusterError('ERR_STREAM', 'Cannot write to a stream that is closed')
    this.#connection.endpoint.host.fabric.scheduler.history.addData(data)
    this.#connection.send({ type: 'data', stream: this.#id, data })
  }

  async closeWrite(): Promise<void> {
    this.broken.throwIfAborted()
    if (!this.#hasLocalEnded) this.#connection.send({ type: 'end', stream: this.#id })
    this.#hasLocalEnded = true
    if (this.#hasRemoteEnded) this.#connection.streams.delete(this.#id)
  }

  async close(): Promise<void> {
    if (this.broken.aborted) return
    this.incoming.end()
    this.incoming.clear()
    await this.closeWrite()
  }

  abort(reason: Error): void {
    if (this.#connection.streams.has(this.#id)) this.#connection.send({ type: 'reset', stream: this.#id })
    this.fail(reason)
    this.incoming.clear()
  }

  onEnd(): void {
    this.incoming.end()
    this.#hasRemoteEnded = true
    if (this.#hasLocalEnded) this.#connection.streams.delete(this.#id)
  }

  fail(reason: Error): void {
    this.#connection.streams.delete(this.#id)
    this.incoming.fail(reason)
  }
}
