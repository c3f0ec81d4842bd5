import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf } from '../errors.ts'
import { CAR_HEADER } from './car-section.ts'
import { disk, ignoreMissing } from './files.ts'
import { JoinedReads } from './joined-reads.ts'
import type { RemoteObject, StoreReadOptions } from './remote.ts'
import type { SegmentRow } from './rows.ts'

/** Size of a disk sector, in bytes. A read error affects whole sectors. */
const SECTOR = 4096
/** Size of the section header of a block of a few hundred KiB with a digest of 32 bytes. */
const TYPICAL_HEADER_SIZE = 39

/** The collection of a segment, which keeps running totals, and limits the open files. */
export interface SegmentOwner {
  readonly directory: string
  /** Receives the differences to the previous size and row. */
  onChange(segment: Segment, change: SegmentRow): void
  /** Called before each use of the file. */
  onUse(segment: Segment): void
  /** See `SegmentsInit.checkDirectory`. */
  checkDirectory?(): Promise<void>
}

/** Approximate number of bytes that compaction would free in some segments, given their totals. */
export function wasteOf({ size, live, count }: SegmentRow, segments = 1): number {
  return size - segments * CAR_HEADER.length - live - count * TYPICAL_HEADER_SIZE
}

/**
 * Append-only file of blocks, readable as a CARv1 by other tools.
 *
 * Writes are positioned, so the remains of a failed write are overwritten by the next one.
 */
export class Segment {
  readonly id: number
  readonly path: string
  /** The object that replaces the file once the segment is in a bucket. The segment is then read-only. */
  object: RemoteObject | undefined
  /**
   * True if the file may contain blocks that the index lacks, because it was short or unreadable when it was indexed.
   * The segment is kept until a scan succeeds.
   */
  needsRescan: boolean
  /** Number of ranges that {@link readAround} has replaced by zeros. */
  skippedRanges = 0
  readonly #owner: SegmentOwner
  readonly #createdAt = performance.now()
  readonly #reads = new JoinedReads((offset, length) => this.use((handle) => readFully(handle, offset, length)))
  #size: number
  #row: SegmentRow
  #handle: Promise<FileHandle> | undefined
  #users = 0
  #closing = false
  /**
   * True while writes await a sync. The file stays open, because only that descriptor is sure to report their failure.
   */
  #isDirty = false
  /** End of the data that this process has synced, in bytes. */
  #syncedSize = 0

  constructor(owner: SegmentOwner, id: number, row: SegmentRow = { size: CAR_HEADER.length, live: 0, count: 0 }) {
    this.#owner = owner
    this.id = id
    this.path = join(owner.directory, segmentName(id))
    this.#size = row.size
    this.#row = row
    this.needsRescan = row.needsRescan ?? false
  }

  /** End of the written data, in bytes. It is 0 if the file was missing at the start, and has not been read since. */
  get size(): number {
    return this.#size
  }

  set size(size: number) {
    this.#owner.onChange(this, { size: size - this.#size, live: 0, count: 0 })
    this.#size = size
  }

  /** Totals as stored in the index. */
  get row(): SegmentRow {
    return this.#row
  }

  set row(row: SegmentRow) {
    this.#owner.onChange(this, { size: 0, live: row.live - this.#row.live, count: row.count - this.#row.count })
    this.#row = row
  }

  /** Approximate number of bytes that compaction would free. */
  get wasted(): number {
    return wasteOf({ ...this.#row, size: this.#size })
  }

  /** Milliseconds since this process created or loaded the segment. */
  get age(): number {
    return performance.now() - this.#createdAt
  }

  /** Creates the file and writes the CAR header. */
  async create(): Promise<void> {
    await this.#owner.checkDirectory?.()
    this.#handle = Promise.resolve(await disk.open(this.path, 'wx+'))
    this.#isDirty = true
    try {
      await this.write([CAR_HEADER], 0)
    } catch (err) {
      await this.remove().catch(() => {})
      throw err
    }
    this.size = CAR_HEADER.length
  }

  /** Removes data that was written but not indexed. */
  async truncate(size: number): Promise<void> {
    await this.use((handle) => disk.truncate(handle, size))
    this.size = size
  }

  async write(buffers: Uint8Array[], position: number): Promise<void> {
    if (!this.#isDirty) await this.#owner.checkDirectory?.()
    await this.use(async (handle) => {
      const total = buffers.reduce((sum, buffer) => sum + buffer.length, 0)
      const { bytesWritten } = await disk.writev(handle, buffers, position)
      this.#isDirty = true
      if (bytesWritten !== total) throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
    })
  }

  /** Reads `length` bytes from `offset`; fewer only if the file is truncated. */
  async read(offset: number, length: number, options?: StoreReadOptions): Promise<Buffer> {
    if (this.object !== undefined) return this.object.read(offset, length, options)
    const bytes = await this.#readFile(offset, length, options?.uncached === true).catch(async (err: unknown) => {
      await this.release()
      if (options?.uncached === true) throw err
      // The shared descriptor is stale after a remount, and cannot be opened on a read-only disk.
      return this.#readFile(offset, length, true)
    })
    if (this.#size === 0 && bytes.length > 0) this.size = this.#row.size
    return bytes
  }

  /** @param reopens - uses a new descriptor, because an open one outlives a deleted file and an unmounted disk */
  async #readFile(offset: number, length: number, reopens: boolean): Promise<Buffer> {
    if (!reopens) return this.#reads.read(offset, length)
    const handle = await disk.open(this.path, 'r')
    return readFully(handle, offset, length).finally(() => closeQuietly(handle))
  }

  /** Like {@link read}, with zeros in place of unreadable sectors. */
  async readAround(offset: number, length: number): Promise<Buffer> {
    try {
      return await this.read(offset, length)
    } catch (err) {
      if (codeOf(err) !== 'EIO') throw err
      this.skippedRanges++
      if (length <= SECTOR) return Buffer.alloc(length)
    }
    const pieces: Buffer[] = []
    for (let start = 0; start < length; start += SECTOR) {
      pieces.push(await this.readAround(offset + start, Math.min(SECTOR, length - start)))
    }
    return Buffer.concat(pieces)
  }

  /** Makes the writes durable. Fails if they went to a file that is no longer at {@link path}. */
  async sync(): Promise<void> {
    if (this.object !== undefined) return
    await this.use(async (handle) => {
      const { size } = this
      this.#isDirty = false
      await disk.datasync(handle)
      this.#syncedSize = size
      const [written, current] = await Promise.all([disk.fstat(handle), disk.stat(this.path).catch(ignoreMissing)])
      if (written.dev === current?.dev && written.ino === current.ino) return
      throw new Error(`cannot write ${this.path}: the file was removed or replaced. Check that its disk is mounted`)
    })
  }

  /** Tries to remove the data of a failed sync, which the next start could otherwise index from the page cache. */
  async discardUnsynced(): Promise<void> {
    try {
      await this.#owner.checkDirectory?.()
      await this.truncate(Math.max(this.#row.size, this.#syncedSize))
    } catch {
      // The disk is failing, and the caller reports that.
    }
    await this.close()
  }

  /** Runs `action` with the file handle, which stays open until {@link release}. */
  async use<T>(action: (handle: FileHandle) => Promise<T>): Promise<T> {
    this.#users++
    this.#owner.onUse(this)
    try {
      this.#handle ??= disk.open(this.path, 'r+').catch((err: unknown) => {
        this.#handle = undefined
        throw err
      })
      return await action(await this.#handle)
    } finally {
      this.#users--
      if (this.#closing) await this.release()
    }
  }

  /** Closes the file once it is not in use, and its writes are synced. The next use opens it again. */
  async release(): Promise<void> {
    this.#closing = this.#users > 0 || this.#isDirty
    if (this.#closing || this.#handle === undefined) return
    const handle = this.#handle
    this.#handle = undefined
    await closeQuietly(await handle)
  }

  /** Like {@link release}, but does not wait for a sync. */
  async close(): Promise<void> {
    this.#isDirty = false
    await this.release()
  }

  /** Deletes the file. Reads in progress finish, as the system keeps an open file. */
  async remove(): Promise<void> {
    try {
      await disk.unlink(this.path).catch(ignoreMissing)
    } finally {
      await this.close()
    }
  }
}

/** Reads until the end of the file. A short read does not prove that end, because it also precedes a bad sector. */
async function readFully(handle: FileHandle, offset: number, length: number): Promise<Buffer> {
  const buffer = length < 4096 ? Buffer.allocUnsafe(length) : Buffer.allocUnsafeSlow(length)
  for (let filled = 0; filled < length;) {
    const { bytesRead } = await disk.read(handle, filled === 0 ? buffer : buffer.subarray(filled), offset + filled)
    if (bytesRead === 0) return buffer.subarray(0, filled)
    filled += bytesRead
  }
  return buffer
}

/** Ignores an error, because the descriptor is released anyway, and no acknowledged write depends on it. */
async function closeQuietly(handle: FileHandle): Promise<void> {
  await disk.close(handle).catch(() => {})
}

export function segmentName(id: number): string {
  return `${String(id).padStart(8, '0')}.car`
}

/** Id of the segment with this file name; undefined for other files. */
export function segmentId(name: string): number | undefined {
  const match = /^(\d{8,})\.car$/.exec(name)
  return match === null ? undefined : Number(match[1])
}
