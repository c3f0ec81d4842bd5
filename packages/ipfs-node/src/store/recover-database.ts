import { existsSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { checkDirectory, copyIntact } from '@ipfs-cluster/leveldb-verify'
import { lockFile } from '@ipfs-cluster/runtime'
import { ClassicLevel } from 'classic-level'
import { messageOf, StartError } from '../errors.ts'
import type { Change } from './database.ts'
import { CAR_HEADER } from './car-section.ts'
import { Database, openError } from './database.ts'
import {
  BLOCK_PREFIX,
  decodeLocation,
  decodeSegmentRow,
  encodeSegmentRow,
  segmentKey,
  SEGMENT_PREFIX,
  segmentOfKey,
  UNKNOWN_LOST_KEY
} from './rows.ts'
import { segmentSizes } from './segments.ts'

const BATCH = 1024

export interface RecoverDatabaseInit {
  /** Directory of the database. */
  path: string
  /** New path of the directory if it is damaged. */
  aside: string
  /** Directory of the segments. */
  blocks: string
  /** Called before a damaged database is replaced. */
  onDamage: () => Promise<void>
  log: (message: string) => void
}

/**
 * Verifies the files of the database, which must not be open yet. A damaged database is moved aside and replaced by a
 * copy of its intact entries. Missing blocks are indexed again when the store opens; missing pins must be added by the
 * cluster.
 *
 * @throws StartError if another process holds the lock of the database, or it cannot be read at all
 */
export async function recoverDatabase({ path, aside, blocks, onDamage, log }: RecoverDatabaseInit): Promise<void> {
  const intact = `${path}.intact`
  // This state means that the last process ended between the two renames below.
  if (!existsSync(path) && existsSync(intact)) await rename(intact, path)
  const damage = await damageIn(path)
  if (damage === '') return
  log(`the database at ${path} is damaged, recovering the intact data (${damage})`)
  await using _lock = await lock(path)
  try {
    await copyDatabase(path, intact, blocks)
    await onDamage()
    await rename(path, aside)
    await rename(intact, path)
  } catch (err) {
    throw new StartError(
      `cannot recover the database at ${path}: ${messageOf(err)}. Move the database to another location and ` +
        'restart the peer. The node then rebuilds its block index, and the cluster restores the pins',
      { cause: err }
    )
  }
  log(
    'recovered the database. Some pins may be missing until the cluster restores them. The damaged ' +
      `database was moved to ${aside}`
  )
}

async function damageIn(path: string): Promise<string> {
  const found: string[] = []
  for await (const { name, damage } of checkDirectory(path)) if (damage !== undefined) found.push(`${name}: ${damage}`)
  return found.join(', ')
}

async function copyDatabase(from: string, to: string, blocks: string): Promise<void> {
  await rm(to, { recursive: true, force: true })
  await copyIntact(from, to)
  await ClassicLevel.repair(to)
  const database = new Database(to)
  await database.open()
  try {
    await database.compact()
    await invalidateSegments(database, blocks)
  } finally {
    await database.close()
  }
}

/** Corrects the totals of segments that may contain blocks without a location, and makes the store scan them again. */
async function invalidateSegments(database: Database, directory: string): Promise<void> {
  const sizes = await segmentSizes(directory)
  const sums = new Map([...sizes.keys()].map((id) => [id, { size: CAR_HEADER.length, live: 0, count: 0 }]))
  let changes: Change[] = []
  for await (const [key, row] of database.entries(BLOCK_PREFIX)) {
    const { segment, offset, length } = decodeLocation(row)
    const sum = sums.get(segment)
    if (sum === undefined) changes.push({ type: 'del', key })
    else {
      sum.size = Math.max(sum.size, offset + length)
      sum.live += length
      sum.count++
    }
    if (changes.length < BATCH) continue
    await database.write(changes)
    changes = []
  }
  for await (const [key, row] of database.entries(SEGMENT_PREFIX)) {
    const id = segmentOfKey(key)
    const { size, live, count } = decodeSegmentRow(row)
    const sum = sums.get(id)
    if (sum === undefined) changes.push({ type: 'del', key })
    else if (size === sizes.get(id) && live === sum.live && count === sum.count) sums.delete(id)
  }
  for (const [id, sum] of sums) {
    changes.push({ type: 'put', key: segmentKey(id), value: encodeSegmentRow({ ...sum, needsRescan: true }) })
  }
  await database.write([...changes, { type: 'put', key: UNKNOWN_LOST_KEY, value: Buffer.alloc(0) }])
}

/** Acquires the lock of a database without opening it. */
async function lock(path: string): Promise<AsyncDisposable> {
  try {
    const holder = await lockFile(join(path, 'LOCK'), {
      scratch: dirname(path),
      createDatabase: (location) => new ClassicLevel(location)
    })
    return { [Symbol.asyncDispose]: () => holder.close() }
  } catch (err) {
    throw openError(path, err)
  }
}
