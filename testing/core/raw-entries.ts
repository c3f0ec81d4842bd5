import type { Datastore } from '@ipfs-cluster/datastore'
import type { Element } from '@ipfs-cluster/merkle-crdt'
import { nullLogger } from '@ipfs-cluster/runtime'
import { applyChanges } from '../../packages/lib/merkle-crdt/src/set/changes.ts'
import { Replica } from '../../packages/lib/merkle-crdt/src/set/replica.ts'

/** Adds entries to the set in a store that no peer uses, whatever they are: a member that is trusted may send any. */
export async function addRawEntries(datastore: Datastore, entries: readonly Element[]): Promise<void> {
  const replica = new Replica({
    datastore,
    namespace: '/c',
    fetchBlock: (id) => Promise.reject(new Error(`the block ${id} is damaged`)),
    onCommit: () => {},
    log: nullLogger.forComponent('crdt')
  })
  await replica.open()
  await replica.update((tx) =>
    applyChanges(
      tx,
      entries.map((entry) => ({ type: 'put', ...entry }))
    )
  )
}
