import { identity, integer, list, nullable, parsed, record, refine, text, unsigned } from '../json/codec.ts'
import { cid, multiaddr, peerId, time } from '../json/kinds.ts'
import { field, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Depth of a pin: the root block alone, or the whole DAG under it. */
export type PinMode = 'direct' | 'recursive'

/**
 * Type of a pin. `pin` is ordinary data. The next three types make up sharded content
 * (docs/dev/spec/wire.md#33-pin-types-and-sharding). Unknown types decode to `bad-type`, and `all` exists only in
 * filters.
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

const pinMode = refine(parsed<PinMode>('a pin mode', 'recursive', identity, parsePinMode), {
  enum: ['recursive', 'direct']
})

const pinType = refine(parsed<PinType>('a pin type', 'bad-type', identity, parsePinType), {
  enum: Object.keys(PinTypeBits).filter((type) => type !== 'all')
})

/** Options of a pin. As in the Go release, a list without entries can be either `null` or `[]`. */
export interface PinOptions extends Infer<typeof PinOptions> {}
export const PinOptions = struct('PinOptions', {
  /**
   * Minimum number of replicas. The request fails if fewer peers are available. Use -1 for every peer, or 0 for the
   * configured default.
   */
  replicationFactorMin: field('replication_factor_min', integer),
  /**
   * Desired number of replicas if enough peers are available. Use -1 for every peer, or 0 for the configured default.
   */
  replicationFactorMax: field('replication_factor_max', integer),
  /** Name of the pin. */
  name: field('name', text),
  /** `recursive` pins the entire DAG, and `direct` pins only its root block. */
  mode: field('mode', pinMode),
  /** Maximum size of a shard in bytes. Applies only to sharded content. */
  shardSize: field('shard_size', unsigned),
  /** Peers that the allocator should prefer. This list is not stored in the pinset. */
  userAllocations: field('user_allocations', nullable(list(peerId))),
  /** Time when the pin expires and is removed. The value `0001-01-01T00:00:00Z` means that the pin never expires. */
  expireAt: field('expire_at', time),
  /** User-defined key-value pairs. */
  metadata: field('metadata', nullable(record(text))),
  /** CID of an existing pin whose options and allocations are copied. */
  pinUpdate: field('pin_update', nullable(cid)),
  /** Multiaddresses of IPFS nodes that store the content. Each address must include a `/p2p/` peer ID. */
  origins: field('origins', nullable(list(multiaddr)))
})

/** An entry in the pinset. */
export interface Pin extends Infer<typeof Pin> {}
export const Pin = struct('Pin', {
  ...PinOptions.fields,
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Type of the pin. Ordinary content has the type `pin`. */
  type: field('type', pinType),
  /** IDs of the peers that the pin is allocated to. An empty list means every peer. */
  allocations: field('allocations', nullable(list(peerId))),
  /** Depth to which the DAG is pinned: -1 for a recursive pin, 0 for the root block only, or 1 for a shard. */
  maxDepth: field('max_depth', integer),
  /** CID of a related pin. It links the internal pins that make up sharded content. */
  reference: field('reference', nullable(cid)),
  /** Creation time of the pin. The pinset stores it with a precision of one second. */
  timestamp: field('timestamp', time)
})

/** Parses a pin mode. Any word other than `direct` means `recursive`. */
export function parsePinMode(text: string): PinMode {
  return text === 'direct' ? 'direct' : 'recursive'
}

/** Parses a pin type. An empty text means `all`, and an unknown word means `bad-type`. */
export function parsePinType(text: string): PinType {
  switch (text) {
    case 'pin':
    case 'meta-pin':
    case 'clusterdag-pin':
    case 'shard-pin':
    case 'all':
      return text
    case '':
      return 'all'
    default:
      return 'bad-type'
  }
}
