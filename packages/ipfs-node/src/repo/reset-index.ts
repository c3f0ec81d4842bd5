import { join } from 'node:path'
import type { Database } from '../store/database.ts'
import { disk, namesIn } from '../store/files.ts'
import { BLOCK_PREFIX, SEGMENT_PREFIX, UNKNOWN_LOST_KEY } from '../store/rows.ts'
import { segmentName } from '../store/segment.ts'
import { lastSegmentId, segmentRows, segmentSizes } from '../store/segments.ts'
import type { RestoreMarker, UnknownBlocks } from './restore-marker.ts'

export interface ResetIndexComponents {
  database: Database
  restored: Pick<RestoreMarker, 'add'>
  blocksPath: string
  objectsPath: string
}

/** Deletes the block locations, so that the store indexes all segments again when it opens. Keeps the pins. */
export async function resetIndex({ database, restored, blocksPath, objectsPath }: ResetIndexComponents): Promise<void> {
  const objects = await objectSizes(objectsPath)
  // A file with the ID of an object is renamed. The store would take it for the remains of an upload, and delete it.
  let lastId = await lastSegmentId(database, blocksPath, objects.keys())
  for (const id of (await segmentSizes(blocksPath)).keys()) {
    if (objects.has(id)) await disk.rename(join(blocksPath, segmentName(id)), join(blocksPath, segmentName(++lastId)))
  }
  // Pending deletions are canceled, because the new location of their blocks may be lost.
  for (const name of await namesIn(objectsPath)) if (name.endsWith('.loose')) await disk.unlink(join(objectsPath, name))

  const rows = await segmentRows(database)
  const sizes = [...(await segmentSizes(blocksPath)), ...objects]
  const unknown: UnknownBlocks = new Map()
  for (const [id, size] of sizes) {
    const indexed = rows.get(id)?.size ?? 0
    if (size > indexed) unknown.set(id, indexed)
  }
  // Without new blocks, there may still be new pins of old blocks, so all blocks then count as unknown.
  await restored.add(unknown.size > 0 ? unknown : new Map(sizes.map(([id]) => [id, 0])))
  if (rows.size > 0) await database.write([{ type: 'put', key: UNKNOWN_LOST_KEY, value: Buffer.alloc(0) }])
  await database.clear(SEGMENT_PREFIX)
  await database.clear(BLOCK_PREFIX)
}

/**
 * Returns the sizes of the segments in a bucket, in bytes, by ID. The sizes are read from the names of the local
 * manifests.
 */
export async function objectSizes(directory: string): Promise<Map<number, number>> {
  const sizes = new Map<number, number>()
  for (const name of await namesIn(directory)) {
    const [, id, size] = /^(\d+)\.\d+-(\d+)-\w+\.live$/.exec(name) ?? []
    if (id !== undefined) sizes.set(Number(id), Number(size))
  }
  return sizes
}
