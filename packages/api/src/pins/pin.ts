import type { CID } from 'multiformats/cid'
import type { Multiaddr, PeerId } from '../identifiers/peer.ts'
import type { Time } from '../time.ts'

/** Depth of a pin: the root block alone, or the whole DAG under it. */
export type PinMode = 'direct' | 'recursive'

/**
 * Type of a pin. `pin` is ordinary data; the next three are parts of a sharded add
 * (docs/spec/wire.md#33-pin-types-and-sharding). Unknown types decode to `bad-type`; `all` exists in filters only.
 */
export type PinType = 'bad-type' | 'pin' | 'meta-pin' | 'clusterdag-pin' | 'shard-pin' | 'all'

/** The number of each pin type on the wire: bits, so that a filter is their sum. */
export const PinTypeBits: Readonly<Record<PinType, number>> = {
  'bad-type': 1,
  pin: 2,
  'meta-pin': 4,
  'clusterdag-pin': 8,
  'shard-pin': 16,
  all: 30
}

/** Options of a pin. `null` and an empty list differ in JSON, and clients see it, so both exist. */
export interface PinOptions {
  /** Fewest copies, without which pinning fails; -1: every peer, 0: the peer's configured default. */
  replicationFactorMin: number
  /** Number of copies if there are enough peers; -1: every peer, 0: the peer's configured default. */
  replicationFactorMax: number
  name: string
  mode: PinMode
  /** Bytes per shard of a sharded add; 0 if not sharded. */
  shardSize: number
  /** Preferred peers. Not stored in the state. */
  userAllocations: PeerId[] | null
  /** When the pin is removed; the zero time: never. */
  expireAt: Time
  metadata: Record<string, string> | null
  /** Pin to copy options and allocations from. */
  pinUpdate: CID | null
  /** Providers of the content, each address with `/p2p/`. */
  origins: Multiaddr[] | null
}

/** An item of the pinset. */
export interface Pin extends PinOptions {
  cid: CID
  type: PinType
  /** Peers that hold the pin; empty: all. */
  allocations: PeerId[] | null
  /** -1: recursive, 0: the root block alone, 1: a shard. */
  maxDepth: number
  /** Link between the parts of a sharded add. */
  reference: CID | null
  /** Creation time, in whole seconds once read back from the state. */
  timestamp: Time
}
