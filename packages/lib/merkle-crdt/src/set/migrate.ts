import { ClusterError } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { CrdtKeys } from './keys.ts'
import { bestOf, liveIds } from './merge.ts'
import type { Transaction } from './transaction.ts'
import { decodeVarint } from './varint.ts'
import { isPrunedVersion, VERSION, versionWrite } from './version.ts'

/** Keys that are corrected in one transaction. */
const BATCH_SIZE = 500

/**
 * Migrates a store of an older Go release to the current layout. Version 0 chose wrong values for keys whose tombstones
 * arrived in a certain order, so their values are chosen again.
 *
 * @throws ClusterError `ERR_DATASTORE_VERSION` if the store was written by a newer release
 */
export async function migrate(
  datastore: Datastore,
  keys: CrdtKeys,
  update: (work: (tx: Transaction) => Promise<void>) => Promise<void>
): Promise<void> {
  const stored = await datastore.get(keys.version)
  if (isPrunedVersion(stored)) return
  const version = stored === undefined ? 0 : decodeVarint(stored) - 1
  if (version > VERSION) {
    throw new ClusterError(
      'ERR_DATASTORE_VERSION',
      `the datastore has version ${version}, but this program supports version ${VERSION}`
    )
  }
  if (version === VERSION) return
  for await (const tombstoned of tombstonedKeys(datastore, keys)) {
    await update((tx) => recomputeWinners(tx, tombstoned))
  }
  await datastore.batch([versionWrite(keys, false)], { sync: true })
}

async function* tombstonedKeys(datastore: Datastore, keys: CrdtKeys): AsyncGenerator<string[]> {
  let last: string | undefined
  let batch: string[] = []
  for await (const chunk of datastore.keys({ prefix: keys.tombstones })) {
    for (const full of chunk) {
      const key = full.slice(keys.tombstones.length, full.lastIndexOf('/'))
      if (key !== last) batch.push(key)
      last = key
    }
    if (batch.length >= BATCH_SIZE) {
      yield batch
      batch = []
    }
  }
  yield batch
}

async function recomputeWinners(tx: Transaction, keys: readonly string[]): Promise<void> {
  const priorities = await tx.priorities(keys)
  const histories = await tx.histories(keys)
  for (const [i, key] of keys.entries()) {
    tx.setCurrent(key, await bestOf(key, liveIds(histories[i]), tx), priorities[i] !== undefined)
  }
}
