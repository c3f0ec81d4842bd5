import type { AbortOptions } from '@ipfs-cluster/runtime'
import { CHUNK_ENTRIES } from './defaults.ts'
import type { DatastoreReader, ForwardRange } from './interface.ts'

/**
 * Lists keys in ascending order for a caller that deletes them. Unlike {@link DatastoreReader.keys}, it reads each chunk
 * from the current state and holds no snapshot between chunks. LevelDB keeps every entry that an open snapshot can see,
 * and once such an entry has reached the last level, even `reclaim` does not free its disk space.
 */
export async function* liveKeys(
  store: DatastoreReader,
  { suffix = '', ...range }: ForwardRange,
  options: AbortOptions = {}
): AsyncGenerator<readonly string[]> {
  for (let rest: ForwardRange = range; ;) {
    const chunk = (await Array.fromAsync(store.keys({ ...rest, limit: CHUNK_ENTRIES }, options))).flat()
    const keys = chunk.filter((key) => key.endsWith(suffix))
    if (keys.length > 0) yield keys
    const last = chunk.at(CHUNK_ENTRIES - 1)
    if (last === undefined) return
    rest = { ...range, gt: last }
  }
}
