import { constants, mkdir, open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { replaceFile, syncDirectory } from '@ipfs-cluster/runtime'
import { BUCKET, checksum, ELEMENT, IS_BUCKET, MAGIC, META, PAGE_HEADER, PageType, VERSION } from './format.ts'

/** `O_DSYNC` saves a trip to the thread pool for each write. On macOS, it would not flush the cache of the disk. */
const SYNCS_WRITES = process.platform === 'linux'
const APPEND_FLAGS = constants.O_RDWR | (SYNCS_WRITES ? constants.O_DSYNC : 0)

const PAGE_SIZE = 4096
/** The first pages are two meta pages and the freelist. */
const FIRST_PAGE = 3
/** Maximum size of the elements in a page, unless it would have too few. */
const FILL = PAGE_SIZE - PAGE_HEADER
/** BoltDB requires two children in a branch when it deletes keys. */
const MIN_ELEMENTS = 2
/** The file is rewritten when it has grown by this factor and by this number of pages, 4 MiB. */
const MAX_GROWTH = 3
const SLACK = 1024

export type BucketEntry = readonly [key: Uint8Array, value: Uint8Array]

/** Entries sorted by key. */
export type BucketEntries = readonly BucketEntry[]

/** Buckets sorted by name. */
type Buckets = Readonly<Record<string, BucketEntries>>

/** A written page. */
interface TreeNode {
  /** The entries of a leaf, or the references to the children of a branch. */
  readonly elements: BucketEntries
  /** The first key of the page, and its page ID. */
  readonly reference: BucketEntry
}

/**
 * Writes a BoltDB file. A transaction appends the changed pages, and then switches to them with a meta page. Data pages
 * are never overwritten, so a sequential copy of the file is consistent even during writes. To reclaim space, the
 * file is replaced atomically.
 */
export class BoltFile {
  readonly #path: string
  /** Undefined while the content of the file is unknown: before the first write, and after a failed one. */
  #pages: PageWriter | undefined
  #maxPages = 0

  constructor(path: string) {
    this.#path = path
  }

  /**
   * Replaces the content, atomically and synced. Calls must not overlap. The first entries of a bucket are not written
   * again if they are the same objects as in the previous call.
   */
  async write(buckets: Buckets): Promise<void> {
    const pages = this.#pages
    this.#pages = undefined
    this.#pages =
      pages === undefined || pages.count > this.#maxPages
        ? await this.#replace(buckets)
        : await this.#append(buckets, pages)
  }

  async #append(buckets: Buckets, pages: PageWriter): Promise<PageWriter> {
    const end = pages.count * PAGE_SIZE
    // Opened each time, so that no write to a deleted file is acknowledged.
    await using file = await open(this.#path, APPEND_FLAGS)
    if ((await file.stat()).size !== end) throw new Error(`${this.#path} was changed by another process`)
    await writeSynced(file, pages.update(buckets), end, SYNCS_WRITES)
    const meta = pages.nextMeta()
    await writeSynced(file, meta, Number(meta.readBigUInt64LE()) * PAGE_SIZE, SYNCS_WRITES)
    return pages
  }

  async #replace(buckets: Buckets): Promise<PageWriter> {
    const pages = new PageWriter()
    const data = pages.update(buckets)
    const head = [pages.nextMeta(), pages.nextMeta(), page(2, PageType.freelist, 0, Buffer.alloc(0))]
    const directory = dirname(this.#path)
    if ((await mkdir(directory, { recursive: true, mode: 0o700 })) !== undefined)
      await syncDirectory(dirname(directory))
    const content = Buffer.concat([...head, data])
    await replaceFile(this.#path, (file) => file.writeFile(content), { mode: 0o600, suffix: '.tmp' })
    this.#maxPages = MAX_GROWTH * pages.count + SLACK
    return pages
  }
}

async function writeSynced(file: FileHandle, bytes: Buffer, position: number, syncsWrites: boolean): Promise<void> {
  // A disk that is almost full accepts only part of the bytes, and fails the next call.
  for (let done = 0; done < bytes.length;) {
    done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten
  }
  if (!syncsWrites) await file.datasync()
}

/** Lays out copy-on-write B+ trees. */
class PageWriter {
  /** Pages in the file, including pages that are no longer used. */
  count = FIRST_PAGE
  /** The levels of each bucket, from the leaves up. */
  readonly #trees = new Map<string, TreeNode[][]>()
  readonly #added: Buffer[] = []
  #root = 0
  #transactions = 0

  /** @returns the pages to append */
  update(buckets: Buckets): Buffer {
    const roots = Object.entries(buckets).map(([name, entries]): BucketEntry => [
      Buffer.from(name),
      Buffer.concat(
        this.#tree(name, entries).map(({ reference }) => reference[1]),
        BUCKET
      )
    ])
    this.#root = this.count
    this.#add(PageType.leaf, roots, IS_BUCKET)
    return Buffer.concat(this.#added.splice(0))
  }

  /** The meta page that commits the last update. Transactions alternate between the pages 0 and 1. */
  nextMeta(): Buffer {
    const transaction = this.#transactions++
    const meta = Buffer.alloc(META)
    meta.writeUInt32LE(MAGIC, 0)
    meta.writeUInt32LE(VERSION, 4)
    meta.writeUInt32LE(PAGE_SIZE, 8)
    meta.writeBigUInt64LE(BigInt(this.#root), 16)
    meta.writeBigUInt64LE(2n, 32)
    meta.writeBigUInt64LE(BigInt(this.count), 40)
    meta.writeBigUInt64LE(BigInt(transaction), 48)
    meta.writeBigUInt64LE(checksum(meta.subarray(0, META - 8)), META - 8)
    return page(transaction % 2, PageType.meta, 0, meta)
  }

  /** @returns the top level, which has one node */
  #tree(name: string, entries: BucketEntries): TreeNode[] {
    const before = this.#trees.get(name) ?? []
    let level = this.#level(PageType.leaf, entries, before[0])
    const levels = [level]
    while (level.length > 1) {
      const references = level.map(({ reference }) => reference)
      level = this.#level(PageType.branch, references, before[levels.length])
      levels.push(level)
    }
    this.#trees.set(name, levels)
    return level
  }

  /** Keeps the unchanged nodes at the start, except for the last one, which may have space left. */
  #level(type: number, elements: BucketEntries, before: readonly TreeNode[] = []): TreeNode[] {
    const kept: TreeNode[] = []
    let start = 0
    for (const node of before.slice(0, -1)) {
      const end = start + node.elements.length
      if (end + MIN_ELEMENTS > elements.length || !occursAt(elements, start, node.elements)) break
      kept.push(node)
      start = end
    }
    return kept.concat(groups(elements.slice(start)).map((group) => this.#add(type, group)))
  }

  #add(type: number, elements: BucketEntries, flags = 0): TreeNode {
    const body = type === PageType.leaf ? leafBody(elements, flags) : branchBody(elements)
    const written = page(this.count, type, elements.length, body)
    this.#added.push(written)
    this.count += written.length / PAGE_SIZE
    return { elements, reference: [elements[0]?.[0] ?? new Uint8Array(0), Uint8Array.from(written.subarray(0, 8))] }
  }
}

function occursAt(all: BucketEntries, start: number, some: BucketEntries): boolean {
  // Each write compares the whole log, which takes several times as long with a callback.
  for (let i = 0; i < some.length; i++) if (all[start + i] !== some[i]) return false
  return true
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
function leafBody(elements: BucketEntries, flags: number): Buffer {
  const heads = Buffer.alloc(elements.length * ELEMENT)
  let position = heads.length
  elements.forEach(([key, value], i) => {
    const at = i * ELEMENT
    heads.writeUInt32LE(flags, at)
    heads.writeUInt32LE(position - at, at + 4)
    heads.writeUInt32LE(key.length, at + 8)
    heads.writeUInt32LE(value.length, at + 12)
    position += key.length + value.length
  })
  return Buffer.concat([heads, ...elements.flat()])
}

function branchBody(children: BucketEntries): Buffer {
  const heads = Buffer.alloc(children.length * ELEMENT)
  let position = heads.length
  children.forEach(([key, child], i) => {
    const at = i * ELEMENT
    heads.writeUInt32LE(position - at, at)
    heads.writeUInt32LE(key.length, at + 4)
    heads.set(child, at + 8)
    position += key.length
  })
  return Buffer.concat([heads, ...children.map(([key]) => key)])
}

/** Splits elements into at least one page. */
function groups(elements: BucketEntries): BucketEntries[] {
  const pages: BucketEntries[] = []
  let start = 0
  let size = 0
  for (const [i, [key, value]] of elements.entries()) {
    const added = ELEMENT + key.length + value.length
    if (size + added > FILL && Math.min(i - start, elements.length - i) >= MIN_ELEMENTS) {
      pages.push(elements.slice(start, i))
      start = i
      size = 0
    }
    size += added
  }
  return [...pages, elements.slice(start)]
}
