import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import type { KnownPeer } from './peerstore-file.ts'

/** Options of an {@link AddressBook}. */
export interface AddressBookInit {
  /** Milliseconds for which a discovered address is kept after it was last confirmed. */
  ttl: number
  /** Monotonic clock in milliseconds. */
  now(): number
  /** Returns a random number in [0, 1). */
  random(): number
  /** True for peers that are dropped last, and dialled first. By default, no peer is trusted. */
  isTrusted?(peer: PeerId): boolean
}

interface Entry {
  /** The addresses that the user has configured. They are kept as long as this peer runs. */
  configured: Set<Multiaddr>
  /** The addresses that the peer itself or other peers have reported. */
  discovered: readonly Multiaddr[]
  confirmedAt: number
  /** True if discovered addresses do not expire either. */
  isKept: boolean
  priority: number
}

/** Maximum number of peers; the least recently seen one is dropped first. */
const MAX_PEERS = 10_000

/**
 * The maximum total length of the discovered addresses of one peer, which chooses them itself. About 60 addresses fit.
 */
const MAX_DISCOVERED_LENGTH = 2048

/**
 * Priority of a peer that could not be dialled, so that others come first (docs/dev/spec/wire.md#16-peerstore-file).
 */
export const UNREACHED_PRIORITY = 9999

/** Known peers with their addresses and dial priority: 0 comes before 1. Synchronous, unlike libp2p's peer store. */
export class AddressBook {
  readonly #init: AddressBookInit
  /** The entries, least recently seen peer first. */
  readonly #entries = new Map<PeerId, Entry>()
  #revision = 0

  constructor(init: AddressBookInit) {
    this.#init = init
  }

  /** Incremented with each change of an address or a priority, so that a saved copy can be recognized as current. */
  get revision(): number {
    return this.#revision
  }

  /** Adds configured addresses, which do not expire. */
  addConfigured(peer: PeerId, addresses: readonly Multiaddr[]): void {
    const { configured } = this.#touch(peer)
    const known = configured.size
    for (const address of addresses) configured.add(address)
    if (configured.size > known) this.#revision++
  }

  /** Replaces the discovered addresses of a peer. */
  setDiscovered(peer: PeerId, all: readonly Multiaddr[]): void {
    let length = 0
    const addresses = all.filter((address) => {
      length += address.length
      return length <= MAX_DISCOVERED_LENGTH
    })
    if (addresses.length === 0) return
    const entry = this.#touch(peer)
    const known = new Set(entry.discovered)
    if (known.size !== addresses.length || addresses.some((address) => !known.has(address))) this.#revision++
    entry.discovered = addresses
    entry.confirmedAt = this.#init.now()
  }

  /** Confirms the discovered addresses of a peer. */
  confirm(peer: PeerId): void {
    const entry = this.#entries.get(peer)
    if (entry !== undefined) entry.confirmedAt = this.#init.now()
  }

  /** Keeps the discovered addresses of a peer forever. */
  keep(peer: PeerId): void {
    this.#touch(peer).isKept = true
  }

  setPriority(peer: PeerId, priority: number): void {
    const entry = this.#touch(peer)
    if (entry.priority !== priority) this.#revision++
    entry.priority = priority
  }

  addressesOf(peer: PeerId): Multiaddr[] {
    const entry = this.#entries.get(peer)
    if (entry === undefined) return []
    const isFresh = entry.isKept || this.#init.now() - entry.confirmedAt < this.#init.ttl
    return [...new Set([...entry.configured, ...(isFresh ? entry.discovered : [])])].sort()
  }

  /** All peers with an address, the trusted ones first, then by priority, and in random order among equals. */
  byPriority(): KnownPeer[] {
    const ranked = this.#all().map((known) => {
      const priority = this.#entries.get(known.peer)?.priority ?? 0
      return { known, rank: this.#isTrusted(known.peer) ? 0 : 1, priority, lot: this.#init.random() }
    })
    ranked.sort((a, b) => a.rank - b.rank || a.priority - b.priority || a.lot - b.lot)
    return ranked.map(({ known }) => known)
  }

  /** All peers with an address, in random order. */
  shuffled(): KnownPeer[] {
    const drawn = this.#all().map((known) => ({ known, lot: this.#init.random() }))
    return drawn.sort((a, b) => a.lot - b.lot).map(({ known }) => known)
  }

  #isTrusted(peer: PeerId): boolean {
    return this.#init.isTrusted?.(peer) === true
  }

  #all(): KnownPeer[] {
    return [...this.#entries.keys()]
      .map((peer) => ({ peer, addresses: this.addressesOf(peer) }))
      .filter(({ addresses }) => addresses.length > 0)
  }

  #touch(peer: PeerId): Entry {
    const entry = this.#entries.get(peer) ?? {
      configured: new Set(),
      discovered: [],
      confirmedAt: -Infinity,
      isKept: false,
      priority: 0
    }
    this.#entries.delete(peer)
    this.#entries.set(peer, entry)
    if (this.#entries.size > MAX_PEERS) this.#dropOldest()
    return entry
  }

  #dropOldest(): void {
    let oldest: PeerId | undefined
    for (const [peer, { configured, isKept }] of this.#entries) {
      if (configured.size > 0 || isKept) continue
      oldest ??= peer
      if (this.#isTrusted(peer)) continue
      oldest = peer
      break
    }
    if (oldest !== undefined) this.#entries.delete(oldest)
  }
}
