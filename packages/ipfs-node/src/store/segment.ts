import { access, open, unlink } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf } from '../errors.ts'
import { CAR_HEADER } from './car-section.ts'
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
   * True if the file was missing, short or unreadable. That may be temporary, so the segment is kept, and the next
   * start scans it.
   */
  needsRescan: boolean
  readonly #owner: SegmentOwner
  readonly #createdAt = performance.now()
  #size: number
  #row: SegmentRow
  #handle: Promise<FileHandle> | undefined
  #users = 0
  #closing = false

  constructor(owner: SegmentOwner, id: number, row: SegmentRow = { size: CAR_HEADER.length, live: 0, count: 0 }) {
    this.#owner = owner
    this.id = id
    this.path = join(owner.directory, segmentName(id))
    this.#size = row.size
    this.#row = row
    this.needsRescan = row.needsRescan ?? false
  }

  /** End of the written data, in bytes. */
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
    this.#handle = open(this.path, 'w+')
    await this.write([CAR_HEADER], 0)
    this.size = CAR_HEADER.length
  }

  /** Removes data that was written but not indexed. */
  async truncate(size: number): Promise<void> {
    await this.use((handle) => handle.truncate(size))
    this.size = size
  }

  async write(buffers: Uint8Array[], position: number): Promise<void> {
    await this.use(async (handle) => {
      const total = buffers.reduce((sum, buffer) => sum + buffer.length, 0)
      const { bytesWritten } = await handle.writev(buffers, position)
      if (bytesWritten !== total) throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
    })
  }

  /** Reads `length` bytes from `offset`; fewer only if the file is truncated. */
  async read(offset: number, length: number, options?: StoreReadOptions): Promise<Buffer> {
    if (this.object !== undefined) return this.object.read(offset, length, options)
    // An open handle outlives a deleted file, so an uncached read checks that the path still exists.
    if (options?.uncached === true) await access(this.path)
    const buffer = length < 4096 ? Buffer.allocUnsafe(length) : Buffer.allocUnsafeSlow(length)
    const { bytesRead } = await this.use((handle) => handle.read(buffer, 0, length, offset))
    return bytesRead === length ? buffer : buffer.subarray(0, bytesRead)
  }

  /** Like {@link read}, with zeros in place of unreadable sectors. */
  async readAround(offset: number, length: number): Promise<Buffer> {
    try {
      return await this.read(offset, length)
    } catch (err) {
      if (codeOf(err) !== 'EIO') throw err
      this.needsRescan = true
      if (length <= SECTOR) return Buffer.alloc(length)
    }
    const pieces: Buffer[] = []
    for (let start = 0; start < length; start += SECTOR) {
      pieces.push(await this.readAround(offset + start, Math.min(SECTOR, length - start)))
    }
    return Buffer.concat(pieces)
  }

  async sync(): Promise<void> {
    if (this.object === undefined) await this.use((handle) => handle.datasync())
  }

  /** Runs `action` with the file handle, which stays open until {@link close}. */
  async use<T>(action: (handle: FileHandle) => Promise<T>): Promise<T> {
    this.#users++
    this.#owner.onUse(this)
    try {
      this.#handle ??= open(this.path, 'r+').catch((err: unknown) => {
        this.#handle = undefined
        throw err
      })
      return await action(await this.#handle)
    } finally {
      this.#users--
      if (this.#closing) await this.close()
    }
  }

  /** Closes the file once it is not in use; the next use opens it again. */
  async close(): Promise<void> {
    this.#closing = this.#users > 0
    if (this.#closing || this.#handle === undefined) return
    const handle = this.#handle
    this.#handle = undefined
    await (await handle).close()
  }

  /** Deletes the file. Reads in progress finish, as the system keeps an open file. */
  async remove(): Promise<void> {
    await unlink(this.path).catch((err: unknown) => {
      if (codeOf(err) !== 'ENOENT') throw err
    })
    await this.close()
  }
}

export function segmentName(id: number): string {
  return `${String(id).padStart(8, '0')}.car`
}

/** Id of the segment with this file name; undefined for other files. */
export function segmentId(name: string): number | undefined {
  const match = /^(\d{8,})\.car$/.exec(name)
  return match === null ? undefined : Number(match[1])
}
