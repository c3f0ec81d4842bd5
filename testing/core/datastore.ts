import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'

/** A datastore in memory for constructors. It opens within this turn of the event loop. */
export function scratchDatastore(): Datastore {
  const datastore = memoryDatastore()
  void datastore.open()
  return datastore
}
