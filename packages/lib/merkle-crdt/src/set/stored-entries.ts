import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Element } from '../blocks/delta.ts'
import type { CrdtKeys } from './keys.ts'

/** The entries of the set in ascending order of their keys, in batches of bounded size. */
export async function* storedEntries(
  datastore: Pick<DatastoreReader, 'entries'>,
  keys: CrdtKeys,
  options: AbortOptions = {}
): AsyncGenerator<readonly Element[]> {
  for await (const entries of datastore.entries({ prefix: keys.current, suffix: '/v' }, options)) {
    yield entries.map(({ key, value }) => ({ key: keys.keyOfValue(key), value }))
  }
}
