import { Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { decoding } from './codecs.ts'
import type { BlockLink } from './codecs.ts'
import { KuboError } from './errors.ts'
import { HeldBlock, readAheadOf } from './held-block.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import type { UnixfsNode } from './node.ts'
import { parseNode } from './node.ts'
import { FetchWindow, MAX_LEAF_BYTES } from './window.ts'

/**
 * Maximum number of read-ahead blocks that stay in memory while deeper blocks are read first. A file can be of any
 * depth.
 */
const MAX_POSTPONED = 24
/** Maximum bytes of memory for the nodes above the current block, and the approximate overhead of each. */
const MAX_PATH_BYTES = 16 << 20
const FRAME_BYTES = 4096
/** Bytes needed to detect the content type of a file. */
const START_SIZE = 4096

type FileNode = UnixfsNode & { type: 'file' }

export interface RangeOptions extends ReadOptions {
  /**
   * Position of the first byte.
   *
   * @default 0
   */
  offset?: number
  /**
   * Maximum number of bytes.
   *
   * @default the rest of the file
   */
  length?: number
}

/** Child node of a file, with its range in the file. */
interface Piece {
  cid: CID
  start: number
  end: number
}

/**
 * Reads a file or a range of it. The number of bytes always matches the size of the file.
 *
 * @throws KuboError if the size of a node differs from the size that its parent declares
 */
export async function* readFile(
  blocks: BlockReader,
  root: UnixfsNode,
  options: RangeOptions = {}
): AsyncGenerator<Uint8Array> {
  if (root.type === 'directory') throw new KuboError('this dag node is a directory')
  if (root.type === 'symlink') throw new KuboError('this dag node is not a regular file')
  const from = options.offset ?? 0
  const to = Math.min(root.size, from + (options.length ?? root.size))
  yield* dataOf(root, 0, from, to)
  if (root.partSizes.length === 0) return
  using pieces = new PieceStack(blocks, options)
  await pieces.push(new Frame(root, 0, from, to))
  for (let next = await pieces.pop(); next !== undefined; next = await pieces.pop()) {
    const { piece } = next
    using block = next.block
    const bytes = await block.bytes
    const file = await decoding(piece.cid, bytes, () => parsePiece(piece, bytes), options)
    yield* dataOf(file, piece.start, from, to)
    if (file.partSizes.length > 0) await pieces.push(new Frame(file, piece.start, from, to))
  }
}

/** The bytes of the range that are stored in the node itself. @param start - position of the node in the file */
function dataOf({ data }: FileNode, start: number, from: number, to: number): Uint8Array[] {
  const part = data.subarray(Math.max(0, from - start), Math.max(0, to - start))
  return part.length > 0 ? [part] : []
}

/** Reads the first bytes of a file, enough to detect its content type. */
export async function readStart(blocks: BlockReader, file: UnixfsNode, options: ReadOptions = {}): Promise<Uint8Array> {
  for await (const bytes of readFile(blocks, file, { ...options, length: START_SIZE })) return bytes
  return new Uint8Array(0)
}

/**
 * The remaining children of a node that overlap the range. A node can link to 200,000, so they are decoded on demand.
 */
class Frame {
  /** Approximate memory usage, in bytes. */
  readonly cost: number
  /** The next children, in order. */
  readonly next: Piece[] = []
  readonly #links: Iterator<BlockLink>
  readonly #sizes: readonly number[]
  readonly #from: number
  readonly #to: number
  #index = 0
  #start: number

  constructor({ data, links, partSizes, blockSize }: FileNode, start: number, from: number, to: number) {
    this.cost = FRAME_BYTES + blockSize + 8 * partSizes.length
    this.#links = links[Symbol.iterator]()
    this.#sizes = partSizes
    this.#start = start + data.length
    this.#from = from
    this.#to = to
  }

  /** Decodes children until {@link next} contains `count` of them, or none are left. */
  async fill(count: number): Promise<void> {
    while (this.next.length < count && this.#start < this.#to) {
      await yieldIfDue()
      const link = this.#links.next()
      if (link.done === true) return
      const start = this.#start
      const end = start + (this.#sizes[this.#index] ?? 0)
      this.#index++
      this.#start = end
      if (end > start && end > this.#from) this.next.push({ cid: link.value.cid, start, end })
    }
  }
}

/** The pieces that are not read yet, in depth-first order. The blocks of the next ones are read ahead. */
class PieceStack implements Disposable {
  readonly #blocks: BlockReader
  readonly #options: ReadOptions
  /** The frames of the current path. Each contains at least one piece. */
  readonly #frames: Frame[] = []
  /** The blocks that are read ahead, oldest first. */
  readonly #ahead = new Map<Piece, HeldBlock>()
  readonly #hold: Hold
  readonly #window = new FetchWindow()
  #cost = 0
  #widest = 0

  constructor(blocks: BlockReader, options: ReadOptions) {
    this.#blocks = blocks
    this.#options = { ...options, fetching: options.fetching ?? new Set() }
    this.#hold = new Hold(options.memory)
  }

  async push(frame: Frame): Promise<void> {
    if (this.#cost + frame.cost > MAX_PATH_BYTES) throw new KuboError('the file is too deep: request a range of it')
    this.#frames.push(frame)
    this.#cost += frame.cost
    this.#hold.resize(this.#cost)
    await this.#dropIfDone(frame)
  }

  async pop(): Promise<{ piece: Piece; block: HeldBlock } | undefined> {
    await this.#readAhead()
    const frame = this.#frames.at(-1)
    const piece = frame?.next.shift()
    const block = piece && this.#ahead.get(piece)
    if (frame === undefined || piece === undefined || block === undefined) return undefined
    this.#ahead.delete(piece)
    this.#window.onBlock(Math.min(piece.end - piece.start, MAX_LEAF_BYTES))
    // The frame is dropped before the children are pushed, so that a linked list takes constant memory.
    await this.#dropIfDone(frame)
    return { piece, block }
  }

  [Symbol.dispose](): void {
    for (const held of [this.#hold, ...this.#ahead.values()]) held[Symbol.dispose]()
  }

  async #dropIfDone(top: Frame): Promise<void> {
    await top.fill(1)
    if (top.next.length > 0) return
    this.#frames.pop()
    this.#cost -= top.cost
    this.#hold.resize(this.#cost)
  }

  async #readAhead(): Promise<void> {
    const { readAhead, fetching, memory } = this.#options
    // Only the network needs a wide window. A disk is fast enough with a few blocks.
    const isRemote = (fetching?.size ?? 0) > 0
    const count = readAheadOf({ memory, readAhead: readAhead ?? (isRemote ? this.#window.size : undefined) })
    const due = new Set<Piece>()
    for (const frame of this.#frames.slice(-count).reverse()) {
      await frame.fill(count - due.size)
      for (const piece of frame.next.slice(0, count - due.size)) due.add(piece)
    }
    for (const piece of due)
      if (!this.#ahead.has(piece)) this.#ahead.set(piece, new HeldBlock(this.#blocks, piece.cid, this.#options))
    // A window that has become narrower keeps the blocks that it has requested.
    this.#widest = Math.max(this.#widest, count)
    for (const [piece, block] of this.#ahead) {
      if (this.#ahead.size <= this.#widest + MAX_POSTPONED) break
      if (due.has(piece)) continue
      this.#ahead.delete(piece)
      block[Symbol.dispose]()
    }
  }
}

function parsePiece({ cid, start, end }: Piece, bytes: Uint8Array): FileNode {
  const node = parseNode(cid, bytes)
  if (node.type !== 'file') throw new KuboError(`${cid.toString()} is not a file block`)
  if (node.size === end - start) return node
  throw new KuboError(`malformed file: ${cid.toString()} has ${node.size} bytes instead of ${end - start}`)
}
