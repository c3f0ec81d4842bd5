import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { Logger } from '@ipfs-cluster/runtime'
import { cidOfBlockId } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import { readIntactBlock } from '../blocks/delta-block.ts'
import { Heads } from './heads.ts'
import type { Head } from './heads.ts'
import type { CrdtKeys } from './keys.ts'
import { decodeVarint } from './varint.ts'

/**
 * Reads the heads. A damaged one is restored from its block. If all are lost, the highest stored block replaces them: a
 * change on top of a lower one would count as older than the value it replaces.
 */
export async function loadHeads(datastore: DatastoreReader, keys: CrdtKeys, log: Logger): Promise<Heads> {
  const heads: Head[] = []
  for await (const entries of datastore.entries({ prefix: keys.heads })) {
    for (const { key, value } of entries) {
      const id = key.slice(keys.heads.length)
      const head = readHead(id, value) ?? headOfBlock(id, await datastore.get(keys.blocks + id))
      if (head !== undefined) heads.push(head)
      else log.error(`ignored the unreadable head ${id}: the datastore is damaged`)
    }
  }
  if (heads.length > 0) return new Heads(heads)
  const highest = await highestBlock(datastore, keys)
  if (highest === undefined) return new Heads()
  log.error(
    'the datastore has lost its heads (the pointers to the latest changes), probably because of a disk failure. ' +
      'Continuing from the latest stored change'
  )
  return new Heads([highest])
}

function readHead(id: BlockId, value: Uint8Array): Head | undefined {
  try {
    return { id, cid: cidOfBlockId(id), height: decodeVarint(value) }
  } catch {
    return undefined
  }
}

function headOfBlock(id: BlockId, bytes: Uint8Array | undefined): Head | undefined {
  const block = bytes && readIntactBlock(id, bytes)
  return block && { id, cid: block.cid, height: block.delta.priority }
}

async function highestBlock(datastore: DatastoreReader, keys: CrdtKeys): Promise<Head | undefined> {
  let highest: Head | undefined
  for await (const entries of datastore.entries({ prefix: keys.blocks })) {
    for (const { key, value } of entries) {
      const head = headOfBlock(key.slice(keys.blocks.length), value)
      if (head !== undefined && head.height > (highest?.height ?? 0)) highest = head
    }
  }
  return highest
}
