import { MAX_RECORDS } from '@ipfs-cluster/p2p/libp2p'
import type { AbortOptions, Peer, PeerData, PeerId, PeerInfo, PeerQuery, PeerStore } from '@libp2p/interface'

/** Milliseconds after which a protocol is recorded again, so that libp2p does not expire the peer. */
const REFRESH_INTERVAL = 600_000

/** The record of a protocol of a peer, as libp2p makes it at each stream. */
interface ProtocolRecord {
  /** The peer as it was stored then. */
  peer: Peer
  time: number
}

/**
 * A peer store that skips redundant merges: at each stream, libp2p on both sides records that the peer supports its
 * protocol, for which it reads, decodes, merges, encodes and writes all that is known of the peer.
 */
export class DedupingPeerStore implements PeerStore {
  readonly #store: PeerStore
  readonly #now: () => number
  /** By peer and protocol. */
  readonly #records = new Map<string, Map<string, ProtocolRecord>>()

  /** @param now - monotonic clock in milliseconds */
  constructor(store: PeerStore, now: () => number) {
    this.#store = store
    this.#now = now
  }

  async merge(id: PeerId, data: PeerData, options?: AbortOptions): Promise<Peer> {
    const protocol = onlyProtocol(data)
    if (protocol === undefined) return this.#store.merge(id, data, options)
    const known = this.#records.get(id.toString())?.get(protocol)
    if (known !== undefined && this.#now() - known.time < REFRESH_INTERVAL) return known.peer
    const peer = await this.#store.merge(id, data, options)
    const ofPeer = this.#records.get(id.toString()) ?? new Map<string, ProtocolRecord>()
    if (this.#records.size >= MAX_RECORDS) this.#records.clear()
    this.#records.set(id.toString(), ofPeer.set(protocol, { peer, time: this.#now() }))
    return peer
  }

  async patch(id: PeerId, data: PeerData, options?: AbortOptions): Promise<Peer> {
    return this.#change(id, () => this.#store.patch(id, data, options))
  }

  async save(id: PeerId, data: PeerData, options?: AbortOptions): Promise<Peer> {
    return this.#change(id, () => this.#store.save(id, data, options))
  }

  async delete(id: PeerId, options?: AbortOptions): Promise<void> {
    return this.#change(id, () => this.#store.delete(id, options))
  }

  async forEach(fn: (peer: Peer) => void, query?: PeerQuery): Promise<void> {
    return this.#store.forEach(fn, query)
  }

  async all(query?: PeerQuery): Promise<Peer[]> {
    return this.#store.all(query)
  }

  async has(id: PeerId, options?: AbortOptions): Promise<boolean> {
    return this.#store.has(id, options)
  }

  async get(id: PeerId, options?: AbortOptions): Promise<Peer> {
    return this.#store.get(id, options)
  }

  async getInfo(id: PeerId, options?: AbortOptions): Promise<PeerInfo> {
    return this.#store.getInfo(id, options)
  }

  async consumePeerRecord(record: Uint8Array, options?: AbortOptions & { expectedPeer?: PeerId }): Promise<boolean> {
    return this.#store.consumePeerRecord(record, options)
  }

  /** Makes a change that may remove protocols of a peer. */
  async #change<T>(id: PeerId, change: () => Promise<T>): Promise<T> {
    const result = await change()
    this.#records.delete(id.toString())
    return result
  }
}

function onlyProtocol({ protocols = [], ...others }: PeerData): string | undefined {
  return protocols.length === 1 && Object.keys(others).length === 0 ? protocols[0] : undefined
}
