import { identity, integer, list, nullable, parsed, record, refine, text, unsigned } from '../json/codec.ts'
import { cid, multiaddr, peerId, time } from '../json/kinds.ts'
import { field, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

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

const pinMode = refine(parsed<PinMode>('a pin mode', 'recursive', identity, parsePinMode), {
  enum: ['recursive', 'direct']
})

const pinType = refine(parsed<PinType>('a pin type', 'bad-type', identity, parsePinType), {
  enum: Object.keys(PinTypeBits).filter((type) => type !== 'all')
})

/** Options of a pin. `null` and an empty list differ in JSON, and clients see it, so both exist. */
export interface PinOptions extends Infer<typeof PinOptions> {}
export const PinOptions = struct('PinOptions', {
  /** Fewest replicas, without which pinning fails; -1: every peer, 0: the peer's configured default. */
  replicationFactorMin: field('replication_factor_min', integer),
  /** Number of replicas if there are enough peers; -1: every peer, 0: the peer's configured default. */
  replicationFactorMax: field('replication_factor_max', integer),
  name: field('name', text),
  mode: field('mode', pinMode),
  /** Bytes per shard of a sharded add; 0 if not sharded. */
  shardSize: field('shard_size', unsigned),
  /** Preferred peers. Not stored in the state. */
  userAllocations: field('user_allocations', nullable(list(peerId))),
  /** When the pin is removed; the zero time: never. */
  expireAt: field('expire_at', time),
  metadata: field('metadata', nullable(record(text))),
  /** Pin to copy options and allocations from. */
  pinUpdate: field('pin_update', nullable(cid)),
  /** Providers of the content, each address with `/p2p/`. */
  origins: field('origins', nullable(list(multiaddr)))
})

/** An item of the pinset. */
export interface Pin extends Infer<typeof Pin> {}
export const Pin = struct('Pin', {
  ...PinOptions.fields,
  cid: field('cid', cid),
  type: field('type', pinType),
  /** Peers that hold the pin; empty: all. */
  allocations: field('allocations', nullable(list(peerId))),
  /** -1: recursive, 0: the root block alone, 1: a shard. */
  maxDepth: field('max_depth', integer),
  /** Link between the parts of a sharded add. */
  reference: field('reference', nullable(cid)),
  /** Creation time, in whole seconds once read back from the state. */
  timestamp: field('timestamp', time)
})

/** The mode of that name; any other word means recursive. */
export function parsePinMode(text: string): PinMode {
  return text === 'direct' ? 'direct' : 'recursive'
}

/** The type of that name; empty means all, any other word `bad-type`. */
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
