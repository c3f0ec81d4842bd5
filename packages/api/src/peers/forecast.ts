import { absentable, boolean, float, integer, word } from '../json/codec.ts'
import { peerId } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** The disk space that the trusted peers have left, and how long it will last. */
export interface StorageForecast extends Infer<typeof StorageForecast> {}
export const StorageForecast = struct('StorageForecast', {
  /** Replicas, or shards of an erasure code, that a pin gets by default. -1 means every peer. */
  replicas: field('replicas', integer),
  /** True if the default policy uses erasure coding. */
  isCoded: optional('coded', boolean),
  /**
   * Bytes of new content that fit at the default replication. Omitted if no peer has reported its storage, or if the
   * storage has no limit.
   */
  usableBytes: optional('usable_bytes', absentable(float)),
  /** Change of the bytes that all IPFS nodes store, including replicas. Omitted until there is a sample of another day. */
  growthBytes: optional('growth_bytes', absentable(float)),
  /** Number of days that `growth_bytes` covers, up to 30. */
  growthDays: optional('growth_days', absentable(integer)),
  /**
   * `filling` if a peer is full or grows toward its limit, and `steady` if none does. `unknown` if no peer is filling,
   * but some lack the daily samples of a week or have not reported their storage.
   */
  state: field('state', word('filling', 'steady', 'unknown')),
  /** Days until the first peer is full. Set only if the state is `filling`. */
  daysUntilFull: optional('days_until_full', absentable(float)),
  /** ID of that peer. */
  firstFull: optional('first_full', absentable(peerId)),
  /** Number of peers without a forecast. They can be full earlier. */
  unknownPeers: field('unknown_peers', integer)
})
