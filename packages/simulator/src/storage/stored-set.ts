import { merkleCrdt } from '@ipfs-cluster/merkle-crdt'
import type { MerkleCrdt } from '@ipfs-cluster/merkle-crdt'
import { nullLogger } from '@ipfs-cluster/runtime'
import { Database, VirtualDatastore } from './datastore.ts'
import type { Disk } from './disk.ts'

const INSTANT: Disk = { isFull: false, now: () => 0, wait: async () => {} }

/** Opens a copy of the CRDT pinset in a database, without affecting its peer. */
export async function storedSet({
  tree
}: Database): Promise<Pick<MerkleCrdt, 'heads' | 'filterMerged' | 'historyStatus'>> {
  const copy = new Database(INSTANT)
  copy.tree.setPairs(tree.toArray())
  const datastore = new VirtualDatastore(copy, INSTANT)
  const set = merkleCrdt()({ datastore, logger: nullLogger })
  await datastore.open()
  await set.start()
  return set
}
