import type { Libp2p, PeerId, Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import { isKnownHash } from '../../dag/hashes.ts'
import { BlockClient, ProtocolError } from './block-client.ts'
import { BlockServer } from './block-server.ts'
import type { ServedStore } from './block-server.ts'
import {
  BLOCKS_PROTOCOL,
  FAILURE_BACKOFF,
  MAX_DIGEST_SIZE,
  MAX_STREAMS_PER_CONNECTION,
  STEP_TIMEOUT,
  VIOLATION_BACKOFF
} from './defaults.ts'

export interface DirectComponents {
  libp2p: Pick<Libp2p, 'handle' | 'unhandle' | 'register' | 'unregister' | 'dialProtocol'>
  store: ServedStore
}

/** Connected peer that supports the protocol. */
interface Peer {
  id: string
  client: BlockClient
  /** True if it lacked the last block requested from it. Such peers are asked last. */
  missedLast: boolean
  /** End of the backoff, in terms of `performance.now()`. */
  backoffUntil: number
}

/** Fetches blocks from connected embedded nodes, and serves them. */
export class DirectExchange {
  readonly #libp2p: DirectComponents['libp2p']
  readonly #server: BlockServer
  readonly #peers = new Map<string, Peer>()
  /** Ends of the backoffs of peers that violated the protocol, which a new connection must not reset. */
  readonly #violations = new Map<string, number>()
  #topology: string | undefined

  constructor({ libp2p, store }: DirectComponents) {
    this.#libp2p = libp2p
    this.#server = new BlockServer(store)
  }

  async start(): Promise<void> {
    const limits = { maxInboundStreams: MAX_STREAMS_PER_CONNECTION, maxOutboundStreams: MAX_STREAMS_PER_CONNECTION }
    await this.#libp2p.handle(BLOCKS_PROTOCOL, (stream) => void this.#server.serve(stream), limits)
    this.#topology = await this.#libp2p.register(BLOCKS_PROTOCOL, {
      onConnect: (peer) => this.#add(peer),
      onDisconnect: (peer) => this.#remove(peer)
    })
  }

  async stop(): Promise<void> {
    if (this.#topology !== undefined) this.#libp2p.unregister(this.#topology)
    await this.#libp2p.unhandle(BLOCKS_PROTOCOL)
    for (const { client } of this.#peers.values()) client.close()
    this.#peers.clear()
  }

  /**
   * Requests a block from connected peers, one after the other, starting with the least busy one.
   *
   * @returns verified bytes, or undefined if no peer has the block now
   */
  async fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    if (!isKnownHash(cid) || cid.multihash.digest.length > MAX_DIGEST_SIZE) return undefined
    const asked = new Set<Peer>()
    for (let peer = this.#choose(asked); peer !== undefined; peer = this.#choose(asked)) {
      asked.add(peer)
      try {
        const bytes = await peer.client.request(cid, signal)
        peer.missedLast = bytes === undefined
        if (bytes !== undefined) return bytes
      } catch (err) {
        signal.throwIfAborted()
        if (err instanceof ProtocolError) this.#onViolation(peer)
        else peer.backoffUntil = Math.max(peer.backoffUntil, performance.now() + FAILURE_BACKOFF)
      }
    }
    return undefined
  }

  #onViolation(peer: Peer): void {
    const now = performance.now()
    for (const [id, until] of this.#violations) if (until <= now) this.#violations.delete(id)
    peer.backoffUntil = now + VIOLATION_BACKOFF
    this.#violations.set(peer.id, peer.backoffUntil)
  }

  #choose(asked: ReadonlySet<Peer>): Peer | undefined {
    const now = performance.now()
    let best: Peer | undefined
    for (const peer of this.#peers.values()) {
      if (asked.has(peer) || peer.backoffUntil > now) continue
      if (best === undefined || isBetter(peer, best)) best = peer
    }
    return best
  }

  #add(peer: PeerId): void {
    // libp2p reports a peer again for each further connection, and when its addresses change.
    if (this.#peers.has(peer.toString())) return
    const open = (): Promise<Stream> =>
      this.#libp2p.dialProtocol(peer, BLOCKS_PROTOCOL, { signal: AbortSignal.timeout(STEP_TIMEOUT) })
    const id = peer.toString()
    const backoffUntil = this.#violations.get(id) ?? 0
    this.#peers.set(id, { id, client: new BlockClient(open), missedLast: false, backoffUntil })
  }

  #remove(peer: PeerId): void {
    this.#peers.get(peer.toString())?.client.close()
    this.#peers.delete(peer.toString())
  }
}

function isBetter(one: Peer, other: Peer): boolean {
  return one.missedLast === other.missedLast ? one.client.pending < other.client.pending : other.missedLast
}
