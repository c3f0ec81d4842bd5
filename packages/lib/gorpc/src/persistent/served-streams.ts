import type { PeerId } from '@ipfs-cluster/api'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { MAX_SERVED_PER_PEER, SERVED_IDLE_TIMEOUT } from './defaults.ts'
import { PersistentStream } from './persistent-stream.ts'

/** Persistent streams that other peers have opened. */
export class ServedStreams {
  readonly #handler: (exchange: ByteStream, peer: PeerId) => void
  readonly #streams = new Map<PeerId, Set<PersistentStream>>()
  #isClosed = false

  /** @param handler - called with each exchange */
  constructor(handler: (exchange: ByteStream, peer: PeerId) => void) {
    this.#handler = handler
  }

  add(stream: ByteStream, peer: PeerId): void {
    const ofPeer = this.#streams.get(peer) ?? new Set()
    if (this.#isClosed || ofPeer.size >= MAX_SERVED_PER_PEER) {
      stream.abort(new Error('too many persistent streams'))
      return
    }
    const persistent = new PersistentStream(stream, {
      idleTimeout: SERVED_IDLE_TIMEOUT,
      onExchange: (exchange) => {
        if (this.#isClosed) exchange.abort(new Error('the peer is shutting down'))
        else this.#handler(exchange, peer)
      },
      onClosed: () => {
        ofPeer.delete(persistent)
        if (ofPeer.size === 0 && this.#streams.get(peer) === ofPeer) this.#streams.delete(peer)
      }
    })
    this.#streams.set(peer, ofPeer.add(persistent))
  }

  /** Accepts no further exchanges. Running ones continue. */
  close(): void {
    this.#isClosed = true
    for (const stream of [...this.#streams.values()].flatMap((ofPeer) => [...ofPeer])) stream.closeIfIdle()
  }
}
