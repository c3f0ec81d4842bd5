import { integer, text } from '../json/codec.ts'
import { optional, storedStruct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** The redundancy that one owner of a CID requests: a policy, or else replication factors. */
export interface Placement extends Infer<typeof Placement> {}
export const Placement = storedStruct('Placement', {
  /** Name of the placement policy. */
  policy: optional('policy', text),
  /** Minimum number of replicas, or -1 for every peer. */
  replicationFactorMin: optional('replication_factor_min', integer),
  /** Maximum number of replicas, or -1 for every peer. */
  replicationFactorMax: optional('replication_factor_max', integer)
})
