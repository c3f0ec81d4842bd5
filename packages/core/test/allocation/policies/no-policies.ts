import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { Policies } from '../../../src/allocation/policies/index.ts'
import { Records } from '../../../src/consensus/records/index.ts'

/** The policies of a cluster that has none. */
export const NO_POLICIES = new Policies(
  new Records({ datastore: memoryDatastore(), logger: nullLogger }),
  () => new Map()
)
