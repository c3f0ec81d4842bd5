import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { readIntactBlock } from '../blocks/delta-block.ts'
import { MAX_MERGED_BLOCKS } from '../defaults.ts'
import { applyForeignBlocks } from './apply.ts'
import type { Replica } from './replica.ts'

/**
 * Merges the delta blocks of another store. A block is verified by its hash, so nothing else of that store has to be
 * trusted; links to blocks that it lacks are recorded as missing.
 *
 * @returns number of intact blocks
 */
export async function importBlocks(
  replica: Replica,
  store: Pick<DatastoreReader, 'entries'>,
  options: AbortOptions = {}
): Promise<number> {
  const prefix = replica.keys.blocks
  let count = 0
  for await (const chunk of store.entries({ prefix }, options)) {
    const blocks = chunk.flatMap(({ key, value }) => readIntactBlock(key.slice(prefix.length), value) ?? [])
    for (let i = 0; i < blocks.length; i += MAX_MERGED_BLOCKS) {
      await replica.update((tx) => applyForeignBlocks(tx, blocks.slice(i, i + MAX_MERGED_BLOCKS), replica))
    }
    count += blocks.length
  }
  return count
}
