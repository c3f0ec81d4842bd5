import { join } from 'node:path'
import { DISK_RESERVE } from '../defaults.ts'
import type { Database } from './database.ts'
import { disk, namesIn } from './files.ts'
import type { RemoteStorage } from './remote.ts'
import type { SegmentRow } from './rows.ts'
import { decodeSegmentRow, SEGMENT_PREFIX, segmentOfKey } from './rows.ts'
import { Segment, segmentId, wasteOf } from './segment.ts'
import type { SegmentOwner } from './segment.ts'

/** Segment files that stay open for reading. */
const MAX_OPEN = 64
/** Bytes written between two checks of the free disk space. */
const SPACE_CHECK_BYTES = 8 << 20

export interface SegmentsInit {
  directory: string
  /** Maximum size of a segment, in bytes. */
  segmentSize: number
  /** Free disk space that is never used, in bytes. @default see {@link DISK_RESERVE} */
  reserve?: number | undefined
  /** Maximum size of all segments together, in bytes. @default 0, no limit */
  limit?: number | undefined
  /** Receives the segments, so that `limit` alone is the capacity. @default segments stay in the directory */
  remote?: RemoteStorage | undefined
  /** Rejects if the directory is not the one that the index describes, as after an unmount. @default no check */
  checkDirectory?: (() => Promise<void>) | undefined
}

/** Segments in a directory, one of them open for appending. */
export class Segments {
  /** The segment whose blocks a compaction is moving. */
  compacting: Segment | undefined
  readonly remote: RemoteStorage | undefined
  readonly #init: SegmentsInit
  readonly #segments = new Map<number, Segment>()
  /** Segments that were stored in a local file at the last call of {@link local}, or were added since. */
  readonly #local = new Set<Segment>()
  /** Segments whose file may be open, the least recently used first. */
  readonly #open = new Set<Segment>()
  readonly #totals: SegmentRow = { size: 0, live: 0, count: 0 }
  readonly #owner: SegmentOwner
  #lastId = 0
  #active: Segment | undefined
  #uncheckedBytes = SPACE_CHECK_BYTES
  #directoryChanged = false

  constructor(init: SegmentsInit) {
    this.#init = init
    this.remote = init.remote
    this.#owner = {
      directory: init.directory,
      onChange: (segment, change) => {
        if (this.#segments.get(segment.id) === segment) this.#count(change, 1)
      },
      onUse: (segment) => this.#keepOpen(segment),
      checkDirectory: () => this.checkDirectory()
    }
  }

  /**
   * Loads the segments in the directory.
   *
   * @returns segments with data that is not indexed, as after a crash or the loss of the index; segments that are
   *   shorter than their row; and segments whose file is missing or inaccessible
   */
  async open(database: Database): Promise<Record<'unindexed' | 'truncated' | 'missing', Segment[]>> {
    const { directory, segmentSize } = this.#init
    const rows = await segmentRows(database)
    if (rows.size === 0) await disk.mkdir(directory)
    const files = new Set((await disk.readdir(directory)).flatMap((name) => segmentId(name) ?? []))
    const newest = [...rows.keys()].at(-1)
    const unindexed: Segment[] = []
    const truncated: Segment[] = []
    const missing: Segment[] = []
    for (const id of [...new Set([...rows.keys(), ...files, ...(this.remote?.objects.keys() ?? [])])].sort(
      (a, b) => a - b
    )) {
      this.#lastId = id
      const segment = new Segment(this.#owner, id, rows.get(id))
      this.#add(segment)
      segment.object = this.remote?.objects.get(id)
      // A segment has both an object and a file if the last process ended right after the upload, so the file is
      // removed.
      if (segment.object !== undefined && files.has(id)) await segment.remove()
      const size = segment.object?.size ?? (await disk.size(segment.path).catch(() => undefined))
      const isFile = segment.object === undefined
      if (!rows.has(id)) unindexed.push(segment)
      else if (size === undefined) missing.push(segment)
      else if (size < segment.size) truncated.push(segment)
      else if (segment.needsRescan) unindexed.push(segment)
      else if (isFile) {
        if (id === newest && segment.size < segmentSize && this.remote === undefined) this.#active = segment
        if (size > segment.size) unindexed.push(segment)
      }
      segment.size = size ?? 0
    }
    return { unindexed, truncated, missing }
  }

  /** See {@link SegmentsInit.checkDirectory}. */
  async checkDirectory(): Promise<void> {
    await this.#init.checkDirectory?.()
  }

  async close(): Promise<void> {
    await Promise.all([...this.#segments.values()].map((segment) => segment.close()))
  }

  get(id: number): Segment | undefined {
    return this.#segments.get(id)
  }

  /** The oldest segment with a higher ID. */
  after(id: number): Segment | undefined {
    for (let next = id + 1; next <= this.#lastId; next++) {
      if (this.#segments.has(next)) return this.#segments.get(next)
    }
    return undefined
  }

  all(): Segment[] {
    return [...this.#segments.values()]
  }

  /** Segments that are stored in a local file, oldest first. */
  local(): Segment[] {
    for (const segment of this.#local) if (segment.object !== undefined) this.#local.delete(segment)
    return [...this.#local].filter(({ size }) => size > 0)
  }

  /** Segments that may contain blocks that the index lacks. */
  unscanned(): Segment[] {
    return this.all().filter(({ needsRescan }) => needsRescan)
  }

  /** Segments in a bucket that are worth merging. */
  undersized(): Segment[] {
    return this.all().filter(({ object, size }) => object !== undefined && size < this.#init.segmentSize / 4)
  }

  isActive(segment: Segment): boolean {
    return this.#active === segment
  }

  /**
   * Segment to append `bytes` to, a new one if they do not fit.
   *
   * @param isMove - whether the bytes are moved to free disk space, and so may use the reserve
   * @throws Error with code `ENOSPC` if the disk has too little space
   */
  async forAppend(bytes: number, isMove: boolean): Promise<Segment> {
    if (!isMove) await this.#checkSpace(bytes)
    const active = this.#active
    if (active !== undefined && active.size + bytes <= this.#init.segmentSize) return active
    return this.#begin()
  }

  /** Stops appending to a segment. */
  seal(segment: Segment): void {
    if (this.#active === segment) this.#active = undefined
  }

  /** Syncs the directory if it contains new files, so that they survive a power failure. */
  async syncDirectory(): Promise<void> {
    if (!this.#directoryChanged) return
    this.#directoryChanged = false
    try {
      await disk.syncDirectory(this.#init.directory)
    } catch (err) {
      this.#directoryChanged = true
      throw err
    }
  }

  async remove(segment: Segment): Promise<void> {
    this.seal(segment)
    if (this.#segments.delete(segment.id)) this.#count({ ...segment.row, size: segment.size }, -1)
    this.#local.delete(segment)
    await segment.remove()
    await segment.object?.release()
  }

  totals(): SegmentRow {
    return { ...this.#totals }
  }

  /** Size of all segments after the running step of a compaction, during which the moved blocks exist twice. */
  get settledSize(): number {
    const { compacting } = this
    return this.#totals.size - (compacting !== undefined && this.#segments.has(compacting.id) ? compacting.wasted : 0)
  }

  /** Approximate number of bytes that compaction would free. */
  get wasted(): number {
    return wasteOf(this.#totals, this.#segments.size)
  }

  /**
   * Bytes that the segments can take: their current size plus the available disk space, or the limit if that is lower.
   */
  async capacity(): Promise<number> {
    if (this.remote !== undefined) return this.#init.limit || Infinity
    return Math.min(this.totals().size + (await this.available()), this.#init.limit || Infinity)
  }

  /** Free bytes of the file system, less the reserve. */
  async available(): Promise<number> {
    const { free, total } = await disk.space(this.#init.directory)
    const { share, min, max } = DISK_RESERVE
    const reserve = this.#init.reserve ?? Math.min(max, Math.max(min, Math.ceil(total * share)))
    return Math.max(0, free - reserve)
  }

  async #begin(): Promise<Segment> {
    // IDs are not reused: the object of a removed segment may await its deletion, and a lost file may come back.
    const id = ++this.#lastId
    const segment = new Segment(this.#owner, id)
    await segment.create()
    this.#directoryChanged = true
    this.#add(segment)
    this.#active = segment
    return segment
  }

  #add(segment: Segment): void {
    this.#segments.set(segment.id, segment)
    this.#local.add(segment)
    this.#count({ ...segment.row, size: segment.size }, 1)
  }

  #count({ size, live, count }: SegmentRow, sign: 1 | -1): void {
    this.#totals.size += sign * size
    this.#totals.live += sign * live
    this.#totals.count += sign * count
  }

  #keepOpen(segment: Segment): void {
    this.#open.delete(segment)
    this.#open.add(segment)
    for (const oldest of this.#open) {
      if (this.#open.size <= MAX_OPEN) return
      if (oldest === this.#active) continue
      this.#open.delete(oldest)
      void oldest.release()
    }
  }

  async #checkSpace(bytes: number): Promise<void> {
    const { directory, limit = 0 } = this.#init
    if (limit > 0 && this.totals().size + bytes > limit) throw noSpace(`storage limit of ${limit} bytes`, bytes)
    this.#uncheckedBytes += bytes
    if (this.#uncheckedBytes < SPACE_CHECK_BYTES) return
    const available = await this.available()
    if (available < bytes) throw noSpace(`write ${directory}`, bytes)
    // Close to the reserve, every write is checked.
    this.#uncheckedBytes = Math.max(0, SPACE_CHECK_BYTES - (available - bytes))
  }
}

/** The error of a full disk, by which clients of Kubo recognize one. @param bytes - size of the refused write */
export function noSpace(what: string, bytes?: number): Error {
  return Object.assign(new Error(`${what}: no space left on device`), { code: 'ENOSPC', bytes })
}

/** Highest segment ID in the index, in the directory, or among `others`. */
export async function lastSegmentId(database: Database, directory: string, others: Iterable<number>): Promise<number> {
  const ids = [...(await segmentSizes(directory)).keys(), ...(await segmentRows(database)).keys(), ...others]
  return ids.reduce((last, id) => Math.max(last, id), 0)
}

/** Totals of the segments in the index, by ID. */
export async function segmentRows(database: Database): Promise<Map<number, SegmentRow>> {
  const rows = new Map<number, SegmentRow>()
  for await (const [key, row] of database.entries(SEGMENT_PREFIX)) rows.set(segmentOfKey(key), decodeSegmentRow(row))
  return rows
}

/** Sizes of the segment files in a directory, in bytes, by id. */
export async function segmentSizes(directory: string): Promise<Map<number, number>> {
  const sizes = new Map<number, number>()
  for (const name of await namesIn(directory)) {
    const id = segmentId(name)
    if (id !== undefined) sizes.set(id, await disk.size(join(directory, name)))
  }
  return sizes
}
