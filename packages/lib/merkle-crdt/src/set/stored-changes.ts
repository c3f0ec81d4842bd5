import type { CID } from 'multiformats/cid'
import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { cidOfBlockId } from '../blocks/block-id.ts'
import { readIntactBlock } from '../blocks/delta-block.ts'
import type { CrdtKeys } from './keys.ts'

/** Position and size of a change in the DAG of all changes. */
export interface StoredChange {
  readonly cid: CID
  /** The height of the change; 1 for the first change. */
  readonly height: number
  /** Heads when the change was made. */
  readonly links: readonly CID[]
  /** Number of entries that were added or replaced, and of additions that were revoked. */
  readonly added: number
  readonly removed: number
}

/** The stored changes in key order, with one block in memory at a time. */
export async function* storedChanges(
  datastore: DatastoreReader,
  keys: CrdtKeys,
  options: AbortOptions
): AsyncGenerator<StoredChange> {
  for await (const entries of datastore.entries({ prefix: keys.blocks }, options)) {
    for (const { key, value } of entries) {
      const block = readIntactBlock(key.slice(keys.blocks.length), value)
      if (block === undefined) continue
      const { cid, links, delta } = block
      yield {
        cid,
        height: delta.priority,
        links: links.map(cidOfBlockId),
        added: delta.elements.length,
        removed: delta.tombstones.length
      }
    }
  }
}
