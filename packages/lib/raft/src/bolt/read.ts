import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { ClusterError } from '@ipfs-cluster/api'
import { BUCKET, checksum, ELEMENT, IS_BUCKET, MAGIC, META, PAGE_HEADER, PageType, VERSION } from './format.ts'

/** Greater than the depth of any valid file. */
const MAX_DEPTH = 32
/** Largest accepted page with its overflow, in bytes. */
const MAX_PAGE = 256 * 1024 * 1024

interface Page {
  readonly type: number
  readonly count: number
  readonly bytes: Buffer
}

/**
 * Reads a bucket of a BoltDB file that no process has open, sorted by key.
 *
 * @returns nothing for an absent bucket
 * @throws ClusterError `ERR_DATASTORE_CORRUPT` if the file is damaged or no BoltDB file
 */
export async function* readBucket(path: string, bucket: string): AsyncGenerator<[key: Buffer, value: Buffer]> {
  await using file = await open(path)
  const reader = new BoltReader(file, path)
  yield* reader.bucket(bucket)
}

class BoltReader {
  readonly #file: FileHandle
  readonly #path: string
  #pageSize = 0

  constructor(file: FileHandle, path: string) {
    this.#file = file
    this.#path = path
  }

  async *bucket(name: string): AsyncGenerator<[Buffer, Buffer]> {
    for await (const { key, value, isBucket } of this.#walk(await this.#root())) {
      if (!isBucket || key.toString() !== name) continue
      if (value.length < BUCKET) throw this.#fault('a bucket is truncated')
      const page = value.readBigUInt64LE(0)
      // A small bucket is stored inline after its header.
      const start = page === 0n ? this.#pageOf(value.subarray(BUCKET)) : page
      for await (const element of this.#walk(start)) if (!element.isBucket) yield [element.key, element.value]
      return
    }
  }

  /** Root page, from the newer of the two meta pages that is intact. */
  async #root(): Promise<bigint> {
    const first = await this.#read(0, 4096)
    this.#pageSize = first.readUInt32LE(PAGE_HEADER + 8) || first.length
    const isSize = this.#pageSize >= 1024 && this.#pageSize <= 65_536 && Number.isInteger(Math.log2(this.#pageSize))
    // The first meta page may be the damaged one, so an invalid page size falls back to 4096.
    if (!isSize) this.#pageSize = 4096
    const metas = [first, await this.#read(this.#pageSize, PAGE_HEADER + META)].filter(isIntactMeta)
    const [newest] = metas.sort((a, b) => Number(transactionOf(b) - transactionOf(a)))
    if (newest === undefined) throw this.#fault('both meta pages are damaged')
    return newest.readBigUInt64LE(PAGE_HEADER + 16)
  }

  async *#walk(
    start: bigint | Page,
    depth: number = 0
  ): AsyncGenerator<{ key: Buffer; value: Buffer; isBucket: boolean }> {
    if (depth > MAX_DEPTH) throw this.#fault('its pages form a cycle')
    const page = typeof start === 'bigint' ? await this.#page(start) : start
    for (let i = 0; i < page.count; i++) {
      const at = i * ELEMENT
      if (page.type === PageType.branch) yield* this.#walk(page.bytes.readBigUInt64LE(at + 8), depth + 1)
      else {
        const flags = page.bytes.readUInt32LE(at)
        const position = page.bytes.readUInt32LE(at + 4)
        const keySize = page.bytes.readUInt32LE(at + 8)
        const valueSize = page.bytes.readUInt32LE(at + 12)
        const start = at + position
        const end = start + keySize
        if (end + valueSize > page.bytes.length) throw this.#fault('an entry is truncated')
        yield {
          key: page.bytes.subarray(start, end),
          value: page.bytes.subarray(end, end + valueSize),
          isBucket: flags === IS_BUCKET
        }
      }
    }
  }

  async #page(id: bigint): Promise<Page> {
    const position = Number(id) * this.#pageSize
    const head = await this.#read(position, PAGE_HEADER)
    const size = (1 + head.readUInt32LE(12)) * this.#pageSize
    if (size > MAX_PAGE) throw this.#fault(`page ${id} is too large`)
    return this.#pageOf(await this.#read(position, size))
  }

  #pageOf(bytes: Buffer): Page {
    if (bytes.length < PAGE_HEADER) throw this.#fault('a page is truncated')
    const page = { type: bytes.readUInt16LE(8), count: bytes.readUInt16LE(10), bytes: bytes.subarray(PAGE_HEADER) }
    const isTree = page.type === PageType.branch || page.type === PageType.leaf
    if (!isTree || page.count * ELEMENT > page.bytes.length) throw this.#fault('a page does not belong to the tree')
    return page
  }

  async #read(position: number, size: number): Promise<Buffer> {
    const { bytesRead, buffer } = await this.#file.read(Buffer.alloc(size), 0, size, position)
    if (bytesRead < size) throw this.#fault('the file is truncated')
    return buffer
  }

  #fault(reason: string): ClusterError {
    return new ClusterError('ERR_DATASTORE_CORRUPT', `${this.#path} is damaged: ${reason}`)
  }
}

function isIntactMeta(page: Buffer): boolean {
  const meta = page.subarray(PAGE_HEADER, PAGE_HEADER + META)
  const isKnown = meta.readUInt32LE(0) === MAGIC && meta.readUInt32LE(4) === VERSION
  return isKnown && meta.readBigUInt64LE(META - 8) === checksum(meta.subarray(0, META - 8))
}

function transactionOf(page: Buffer): bigint {
  return page.readBigUInt64LE(PAGE_HEADER + META - 16)
}
