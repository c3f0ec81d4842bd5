import { link, mkdir, open, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import pLimit from 'p-limit'
import type { StoreReadOptions } from '../store/remote.ts'
import type { Bucket } from './interface.ts'

/** Bytes per request. The blocks of a file are adjacent, so the rest of a range serves as read-ahead. */
const RANGE = 2 << 20
/**
 * Maximum number of concurrent downloads. The limit bounds memory, and leaves connections for uploads and the lease.
 */
const MAX_DOWNLOADS = 16

/** Reads objects through a cache of files, from which the least recently used are evicted. */
export class RangeCache {
  readonly #bucket: Pick<Bucket, 'get'>
  readonly #directory: string
  /** Paths, by the name of a complete object or by {@link rangeKey}. */
  readonly #files: LRUCache<string, string>
  readonly #downloads = new Map<string, Promise<Buffer>>()
  readonly #limit = pLimit(MAX_DOWNLOADS)
  #lastFile = 0

  /** @param maxSize - in bytes */
  constructor(bucket: Pick<Bucket, 'get'>, directory: string, maxSize: number) {
    this.#bucket = bucket
    this.#directory = directory
    this.#files = new LRUCache({ maxSize, dispose: discard })
  }

  /** Empties the cache directory, or creates it. */
  async open(): Promise<void> {
    await rm(this.#directory, { recursive: true, force: true })
    await mkdir(this.#directory)
  }

  /** Caches a file that was just uploaded, because new content is the most likely to be read. */
  async import(name: string, file: string, size: number): Promise<void> {
    await this.#store(name, size, (path) => link(file, path))
  }

  /** @returns fewer bytes if the object is truncated or missing */
  async read(name: string, offset: number, length: number, options?: StoreReadOptions): Promise<Buffer> {
    if (options?.uncached === true && length > 0) {
      return (await this.#limit(() => this.#bucket.get(name, { offset, length }))) ?? Buffer.alloc(0)
    }
    const imported = await this.#readFile(name, offset, length)
    if (imported !== undefined) return imported
    const pieces = rangeStarts(offset, length).map(async (start) => {
      const from = Math.max(0, offset - start)
      const to = Math.min(RANGE, offset + length - start)
      const cached = await this.#readFile(rangeKey(name, start), from, to - from)
      return cached ?? (await this.#download(name, start)).subarray(from, to)
    })
    return Buffer.concat(await Promise.all(pieces))
  }

  invalidate(name: string, offset: number, length: number): void {
    this.#files.delete(name)
    for (const start of rangeStarts(offset, length)) this.#files.delete(rangeKey(name, start))
  }

  /** Evicts at least this many bytes, or everything if the cache is smaller. */
  evict(bytes: number): void {
    const target = Math.max(0, this.#files.calculatedSize - bytes)
    while (this.#files.calculatedSize > target) this.#files.pop()
  }

  #download(name: string, offset: number): Promise<Buffer> {
    const key = rangeKey(name, offset)
    const download =
      this.#downloads.get(key) ??
      this.#limit(async () => {
        const bytes = (await this.#bucket.get(name, { offset, length: RANGE })) ?? Buffer.alloc(0)
        await this.#store(key, bytes.length, (path) => writeFile(path, bytes))
        return bytes
      }).finally(() => this.#downloads.delete(key))
    this.#downloads.set(key, download)
    return download
  }

  async #store(key: string, size: number, create: (path: string) => Promise<void>): Promise<void> {
    if (size === 0 || size > this.#files.maxSize) return
    const path = join(this.#directory, String(++this.#lastFile))
    try {
      await create(path)
      this.#files.set(key, path, { size })
    } catch {
      // Reads must work on a full disk, so a range that cannot be cached is discarded.
      discard(path)
    }
  }

  async #readFile(key: string, offset: number, length: number): Promise<Buffer | undefined> {
    const path = this.#files.get(key)
    if (path === undefined) return undefined
    try {
      await using handle = await open(path)
      const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, offset)
      return buffer.subarray(0, bytesRead)
    } catch {
      // The file was evicted meanwhile, or is unreadable.
      return undefined
    }
  }
}

function discard(path: string): void {
  rm(path, { force: true }).catch(() => {})
}

function rangeKey(name: string, start: number): string {
  return `${name}@${start}`
}

function rangeStarts(offset: number, length: number): number[] {
  const starts: number[] = []
  for (let start = offset - (offset % RANGE); start < offset + length; start += RANGE) starts.push(start)
  return starts
}
