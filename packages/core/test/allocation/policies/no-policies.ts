import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { Policies } from '../../../src/allocation/policies/index.ts'
import { Records } from '../../../src/consensus/records/index.ts'
import { Placements } from '../../../src/operations/pin/placements.ts'

const RECORDS = new Records({ datastore: memoryDatastore(), logger: nullLogger })

/** The policies of a cluster that has none. */
export const NO_POLICIES = new Policies(RECORDS, () => new Map())

/** For a cluster that has no pin requests either. */
export const NO_PLACEMENTS = new Placements(
  { records: RECORDS, policies: NO_POLICIES },
  { replicationFactorMin: 1, replicationFactorMax: 1 }
)
