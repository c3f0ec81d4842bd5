import { open, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncFolder } from '@ipfs-cluster/config'
import { BUCKET, checksum, ELEMENT, IS_BUCKET, MAGIC, META, PAGE_HEADER, PageType, VERSION } from './format.ts'

const PAGE_SIZE = 4096
/** The first pages are two meta pages and the freelist. */
const FIRST_PAGE = 3
/** Maximum size of the elements in a page, unless a single one is larger. */
const FILL = PAGE_SIZE - PAGE_HEADER

/** Entries sorted by key. */
export type BucketEntries = readonly (readonly [key: Uint8Array, value: Uint8Array])[]

interface Element {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly flags: number
}

/** A written page and its first key. */
interface Placed {
  readonly key: Uint8Array
  readonly page: bigint
}

/** Writes a BoltDB file with these buckets, which must be sorted by name. The file is replaced atomically. */
export async function writeBuckets(path: string, buckets: Readonly<Record<string, BucketEntries>>): Promise<void> {
  const writer = new BoltWriter()
  const elements = Object.entries(buckets).map(([name, entries]): Element => {
    const value = Buffer.alloc(BUCKET)
    value.writeBigUInt64LE(writer.tree(entries.map(([key, each]) => ({ key, value: each, flags: 0 }))))
    return { key: Buffer.from(name), value, flags: IS_BUCKET }
  })
  const bytes = writer.finish(writer.tree(elements))
  const draft = `${path}.tmp`
  {
    await using file = await open(draft, 'w', 0o600)
    await file.writeFile(bytes)
    await file.sync()
  }
  await rename(draft, path)
  await syncFolder(dirname(path))
}

class BoltWriter {
  readonly #pages: Buffer[] = []
  #next = FIRST_PAGE

  /**
   * Writes a B+ tree from the leaves up.
   *
   * @returns its root page
   */
  tree(elements: readonly Element[]): bigint {
    let level = groups(elements, ({ key, value }) => ELEMENT + key.length + value.length).map((group): Placed => ({
      key: group[0]?.key ?? new Uint8Array(0),
      page: this.#write(PageType.leaf, group.length, leafBody(group))
    }))
    while (level.length > 1) {
      level = groups(level, ({ key }) => ELEMENT + key.length).map((group): Placed => ({
        key: group[0]?.key ?? new Uint8Array(0),
        page: this.#write(PageType.branch, group.length, branchBody(group))
      }))
    }
    return level[0]?.page ?? 0n
  }

  finish(root: bigint): Buffer {
    const heads = [0, 1].map((id) => page(id, PageType.meta, 0, this.#meta(root, BigInt(id))))
    return Buffer.concat([...heads, page(2, PageType.freelist, 0, Buffer.alloc(0)), ...this.#pages])
  }

  #write(type: number, count: number, body: Buffer): bigint {
    const written = page(this.#next, type, count, body)
    const id = BigInt(this.#next)
    this.#pages.push(written)
    this.#next += written.length / PAGE_SIZE
    return id
  }

  #meta(root: bigint, transaction: bigint): Buffer {
    const meta = Buffer.alloc(META)
    meta.writeUInt32LE(MAGIC, 0)
    meta.writeUInt32LE(VERSION, 4)
    meta.writeUInt32LE(PAGE_SIZE, 8)
    meta.writeBigUInt64LE(root, 16)
    meta.writeBigUInt64LE(2n, 32)
    meta.writeBigUInt64LE(BigInt(this.#next), 40)
    meta.writeBigUInt64LE(transaction, 48)
    meta.writeBigUInt64LE(checksum(meta.subarray(0, META - 8)), META - 8)
    return meta
  }
}

/** A page with as much overflow as its body needs. */
function page(id: number, type: number, count: number, body: Buffer): Buffer {
  const pages = Math.max(1, Math.ceil((PAGE_HEADER + body.length) / PAGE_SIZE))
  const bytes = Buffer.alloc(pages * PAGE_SIZE)
  bytes.writeBigUInt64LE(BigInt(id), 0)
  bytes.writeUInt16LE(type, 8)
  bytes.writeUInt16LE(count, 10)
  bytes.writeUInt32LE(pages - 1, 12)
  body.copy(bytes, PAGE_HEADER)
  return bytes
}

/** Element headers, followed by keys and values. Positions are relative to the element header. */
function leafBody(elements: readonly Element[]): Buffer {
  const heads = Buffer.alloc(elements.length * ELEMENT)
  let position = heads.length
  elements.forEach(({ key, value, flags }, i) => {
    const at = i * ELEMENT
    heads.writeUInt32LE(flags, at)
    heads.writeUInt32LE(position - at, at + 4)
    heads.writeUInt32LE(key.length, at + 8)
    heads.writeUInt32LE(value.length, at + 12)
    position += key.length + value.length
  })
  return Buffer.concat([heads, ...elements.flatMap(({ key, value }) => [key, value])])
}

function branchBody(children: readonly Placed[]): Buffer {
  const heads = Buffer.alloc(children.length * ELEMENT)
  let position = heads.length
  children.forEach(({ key, page: child }, i) => {
    const at = i * ELEMENT
    heads.writeUInt32LE(position - at, at)
    heads.writeUInt32LE(key.length, at + 4)
    heads.writeBigUInt64LE(child, at + 8)
    position += key.length
  })
  return Buffer.concat([heads, ...children.map(({ key }) => key)])
}

/** Splits a list into at least one part, so that each fits into a page unless it is a single large item. */
function groups<T>(items: readonly T[], sizeOf: (item: T) => number): T[][] {
  const parts: T[][] = [[]]
  let size = 0
  for (const item of items) {
    const added = sizeOf(item)
    if (size + added > FILL && size > 0) {
      parts.push([])
      size = 0
    }
    parts.at(-1)?.push(item)
    size += added
  }
  return parts
}
