import type { Write } from '@ipfs-cluster/datastore'
import type { Element } from '../blocks/delta.ts'

/** A key whose value changed. `before` or `after` is undefined if the key is absent at that time. */
export interface ValueChange {
  readonly key: string
  readonly before: Uint8Array | undefined
  readonly after: Uint8Array | undefined
}

/**
 * Data derived from the values, such as an index. It is stored in the same datastore and written in the same batches as
 * the set, so that both always agree.
 */
export interface SetIndex {
  /** The version of the index. A stored index of another version is rebuilt. */
  readonly version: number
  /** True if entries with this key are indexed, and count towards the size of the set. */
  includes(key: string): boolean
  /** Writes for the batch of these changes. Must not throw. */
  writesFor(changes: readonly ValueChange[]): Promise<readonly Write[]>
  /** Starts indexing a set that is loaded in bulk. */
  bulk(): BulkIndex
  /**
   * Rebuilds the index, because a program without it has changed the set.
   *
   * @param entries - the whole set
   * @returns number of indexed entries
   */
  rebuild(entries: AsyncIterable<readonly Element[]>): Promise<number>
}

/** Indexes entries that are all new. */
export interface BulkIndex {
  /** Writes for the batch of these entries. */
  add(entries: readonly Element[]): readonly Write[]
  /** True if {@link flush} is due. */
  readonly isFull: boolean
  /** Writes of data that was accumulated in memory, such as counts. Call it when all earlier writes are stored. */
  flush(): Promise<readonly Write[]>
}

/** Only counts the entries. */
export const NO_INDEX: SetIndex = {
  version: 0,
  includes: () => true,
  writesFor: async () => [],
  bulk: () => ({ add: () => [], isFull: false, flush: async () => [] }),
  rebuild: async (entries) => {
    let count = 0
    for await (const batch of entries) count += batch.length
    return count
  }
}
