import type { PinType } from '@ipfs-cluster/api'

/** Pin types, indexed by their protobuf number. */
export const PIN_TYPES: readonly PinType[] = ['bad-type', 'pin', 'meta-pin', 'clusterdag-pin', 'shard-pin']

/** Field numbers of a pin and of its options in protobuf (docs/dev/spec/wire.md#31-protobuf). */
export const PinField = {
  CID: 1,
  TYPE: 2,
  ALLOCATIONS: 3,
  MAX_DEPTH: 4,
  REFERENCE: 5,
  OPTIONS: 6,
  TIMESTAMP: 7
} as const
export const OptionsField = {
  REPLICATION_MIN: 1,
  REPLICATION_MAX: 2,
  NAME: 3,
  SHARD_SIZE: 4,
  METADATA_MAP: 6,
  PIN_UPDATE: 7,
  EXPIRE_AT: 8,
  ORIGINS: 9,
  SORTED_METADATA: 10
} as const
