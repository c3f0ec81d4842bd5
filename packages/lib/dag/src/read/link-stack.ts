import { setMaxListeners } from 'node:events'
import { Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { DEFAULT_CHUNK_SIZE } from '../defaults.ts'
import { canLink, isPlainLeaf } from './codecs.ts'
import { HeldBlock, readAheadOf } from './held-block.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { MAX_LEAF_BYTES, WINDOW } from './window.ts'

/** Approximate overhead of a list of links, in bytes. */
const FRAME_BYTES = 256

/** Limits after a cache miss: the bytes ahead of the reader, the next links that are considered, and the open requests. */
export const PREFETCH = { bytes: 8 << 20, links: 1024, requests: WINDOW.blocks } as const
/** The same limits for stored blocks. Declared sizes are not verified, so the number of requests bounds the memory. */
export const STORED = { bytes: 2 << 20, links: 256, requests: 64 } as const
/** Links after which the prefetch of stored blocks continues, unless the reader has to wait earlier. */
const PREFETCH_INTERVAL = 16
/** Number of levels of a DAG whose next links can each fill {@link ReadOptions.readAhead}. */
const LEVELS_AHEAD = 4
/** Bytes that a block counts for: at least, for its bookkeeping, and until it has arrived. */
const BLOCK_BYTES = { min: 2048, inner: 16 << 10, max: 1 << 20 }

/** A link to visit. Readers add their own context, such as a path. */
export interface Link {
  readonly cid: CID
  /** Declared size of the DAG in bytes; 0 if it is unknown. */
  readonly size: number
  readonly name?: string
}

/** The links of one block. An error of the iterator is thrown when its link is due. */
export interface Links<L> {
  readonly links: Iterator<L, void>
  /** Bytes that the iterator keeps in memory. */
  readonly cost: number
}

/** Selects the blocks of a walk. The functions are also called ahead of the reader, so they must have no side effects. */
export interface Traversal<L> {
  /** The links to visit below a block. Not called for a block that obviously has none. */
  linksOf(link: L, bytes: Uint8Array): Promise<Links<L> | undefined>
  /** False to visit a link without reading its block. @default true */
  reads?(link: L): boolean
  /** True to omit a link. It must then stay true. @default false */
  skips?(link: L): boolean
}

/** A link that the reader has reached. It is valid until the next one. */
export interface Visit<L> {
  readonly link: L
  /** Undefined if the traversal does not read the block. */
  readonly bytes: Promise<Uint8Array> | undefined
}

interface Frame<L> extends Links<L> {
  /** The first link that is not requested yet. */
  next: L | undefined
  failure: { error: unknown } | undefined
  readonly ahead: Read<L>[]
  aheadBytes: number
}

/** A link that is requested, and that the reader has not passed yet. */
interface Read<L> {
  readonly link: L
  readonly frame: Frame<L>
  readonly block: HeldBlock | undefined
  readonly isPrefetched: boolean
  /** An `arrived` block may have links. A `settled` one is a leaf, has failed, or is not read. */
  state: 'requested' | 'arrived' | 'settled' | 'released'
  /** Bytes that it counts for in the limits. */
  size: number
  expansion: Promise<Frame<L> | undefined> | undefined
  children: Frame<L> | undefined
}

/**
 * Visits links in depth-first order, and reads their blocks ahead, bounded by bytes. Requests start together, so that a
 * source can answer them as a batch. The error of a block is thrown only when it is due.
 *
 * Each parent would cost a round trip, so the stack prefetches the next blocks whatever their parents are. The next
 * links of the current parent have a limit of their own, so that distant blocks cannot starve them.
 *
 * @example
 * using stack = new LinkStack(blocks, traversal, options)
 * stack.push({ links: [{ cid: root, size: 0 }].values(), cost: 0 })
 * for (let next = await stack.pop(); next !== undefined; next = await stack.pop()) {
 *   use(next.link, await next.bytes)
 *   await stack.descend()
 * }
 */
export class LinkStack<L extends Link> implements Disposable {
  readonly #blocks: BlockReader
  readonly #traversal: Traversal<L>
  readonly #options: ReadOptions & { signal: AbortSignal }
  readonly #frames: Frame<L>[] = []
  readonly #disposed = new AbortController()
  /** Memory for all links, including those below prefetched blocks. */
  readonly #hold: Hold
  #limits: Record<keyof typeof STORED, number> = STORED
  #current: Read<L> | undefined
  #cost = 0
  /** Bytes ahead of the reader: of all blocks, and of those that are not prefetched. */
  #aheadBytes = 0
  #nearBytes = 0
  #requests = 0
  #visits = 0
  #isDisposed = false

  constructor(blocks: BlockReader, traversal: Traversal<L>, options: ReadOptions) {
    this.#blocks = blocks
    this.#traversal = traversal
    this.#hold = new Hold(options.memory)
    const signal = AbortSignal.any([this.#disposed.signal, options.signal ?? this.#disposed.signal])
    // Each block in flight adds a listener.
    setMaxListeners(0, signal)
    const onCacheMiss = (): void => {
      this.#limits = PREFETCH
      options.onCacheMiss?.()
    }
    this.#options = { ...options, signal, onCacheMiss }
  }

  /** Bytes of memory for the links of the current path. */
  get cost(): number {
    return this.#cost
  }

  /** Adds links, which are visited next. */
  push(links: Links<L>): void {
    this.#push(frameOf(links))
  }

  /** Moves to the next link. @returns undefined at the end */
  async pop(): Promise<Visit<L> | undefined> {
    this.#leave()
    for (let frame = this.#frames.at(-1); frame !== undefined; frame = this.#frames.at(-1)) {
      await yieldIfDue()
      this.#options.signal.throwIfAborted()
      this.#readAhead(frame)
      const isWaiting = frame.ahead[0]?.state === 'requested'
      if (isWaiting || this.#limits === PREFETCH || ++this.#visits % PREFETCH_INTERVAL === 0) this.#prefetch()
      const read = frame.ahead.shift()
      if (read === undefined && frame.failure !== undefined) throw frame.failure.error
      // The frame is dropped before the children are pushed, so that a linked list takes constant memory.
      if (isEmpty(frame)) {
        this.#frames.pop()
        this.#cost -= frame.cost
        this.#hold.grow(-frame.cost)
      }
      if (read === undefined) continue
      this.#current = read
      this.#release(read)
      if (this.#traversal.skips?.(read.link) !== true) return { link: read.link, bytes: read.block?.bytes }
      this.#leave()
    }
    return undefined
  }

  /** Pushes the links below the current one. @throws the errors of its block, and of {@link Traversal.linksOf} */
  async descend(): Promise<void> {
    const read = this.#current
    if (read === undefined) return
    const children = await (read.expansion ?? this.#childrenOf(read))
    read.children = undefined
    if (children !== undefined) this.#push(children)
  }

  /** Aborts all reads. */
  [Symbol.dispose](): void {
    this.#isDisposed = true
    // An abort creates an error, which costs more than the walk of a small DAG.
    if (this.#requests > 0) this.#disposed.abort()
    this.#leave()
    this.#discard(this.#frames.flatMap(({ ahead }) => ahead))
    this.#hold[Symbol.dispose]()
  }

  #push(frame: Frame<L>): void {
    if (isEmpty(frame)) return
    this.#cost += frame.cost
    this.#frames.push(frame)
    this.#hold.grow(frame.cost)
  }

  #leave(): void {
    const read = this.#current
    this.#current = undefined
    read?.block?.[Symbol.dispose]()
    if (read?.children !== undefined) this.#discard(read.children.ahead)
  }

  /** Requests the link that is due, and the next ones of the same parent. */
  #readAhead(frame: Frame<L>): void {
    if (frame.ahead.length === 0) this.#requestNext(frame, false)
    const count = readAheadOf(this.#options)
    const bytes = count === 1 ? 0 : count * DEFAULT_CHUNK_SIZE
    for (let i = frame.ahead.length; i < STORED.requests && frame.next !== undefined; i++) {
      if (frame.aheadBytes >= bytes || this.#nearBytes >= LEVELS_AHEAD * bytes) return
      if (i >= count && this.#requests >= this.#limits.requests) return
      this.#requestNext(frame, false)
    }
  }

  #requestNext(frame: Frame<L>, isPrefetched: boolean): void {
    const link = frame.next
    if (link === undefined) return
    if (this.#traversal.skips?.(link) === true) return advance(frame)
    const isRead = this.#traversal.reads?.(link) ?? true
    const size = isRead ? expectedSize(link) : BLOCK_BYTES.min
    // The link is removed only afterward, because a charge to the memory account can throw.
    const block = isRead ? new HeldBlock(this.#blocks, link.cid, this.#options, size) : undefined
    advance(frame)
    const read: Read<L> = {
      link,
      frame,
      block,
      isPrefetched,
      state: isRead ? 'requested' : 'settled',
      size: 0,
      expansion: undefined,
      children: undefined
    }
    frame.ahead.push(read)
    this.#resize(read, size)
    if (block === undefined) return
    this.#requests++
    void block.bytes.then(
      (bytes) => this.#onSettled(read, isPlainLeaf(link.cid, bytes) ? 'settled' : 'arrived', bytes.length),
      () => this.#onSettled(read, 'settled', 0)
    )
  }

  #onSettled(read: Read<L>, state: 'arrived' | 'settled', bytes: number): void {
    this.#requests--
    if (read.state !== 'released') {
      read.state = state
      this.#resize(read, Math.max(BLOCK_BYTES.min, bytes))
    }
    // Stored blocks arrive soon, so it is enough to continue when the reader does.
    if (this.#limits === PREFETCH) this.#prefetch()
  }

  /** Requests the next blocks in depth-first order, as far as their CIDs are known and the limits allow. */
  #prefetch(): void {
    if (this.#isDisposed || this.#options.signal.aborted || readAheadOf(this.#options) === 1) return
    const { bytes, requests } = this.#limits
    let remaining = this.#limits.links
    const visit = (frame: Frame<L>): void => {
      for (let i = 0; remaining > 0 && this.#aheadBytes < bytes && this.#requests < requests; remaining--) {
        const read = frame.ahead[i]
        if (read === undefined) {
          if (frame.next === undefined) return
          this.#requestNext(frame, true)
          i = frame.ahead.length
          continue
        }
        i++
        if (read.children !== undefined) visit(read.children)
        else if (read.state === 'arrived' && read.expansion === undefined) this.#expand(read)
      }
    }
    try {
      for (const frame of this.#frames.slice(-remaining).reverse()) visit(frame)
    } catch {
      // The memory account is evicted. The reader gets that error from its next read.
    }
  }

  #expand(read: Read<L>): void {
    read.expansion = this.#childrenOf(read)
    read.expansion
      .then((children) => {
        if (read.state === 'released' || children === undefined || isEmpty(children)) return
        read.children = children
        this.#resize(read, read.size + children.cost)
        this.#hold.grow(children.cost)
        this.#prefetch()
      })
      // Errors are handled when the block is due.
      .catch(() => {})
  }

  async #childrenOf({ link, block }: Read<L>): Promise<Frame<L> | undefined> {
    const bytes = await block?.bytes
    if (bytes === undefined || isPlainLeaf(link.cid, bytes)) return undefined
    const links = await this.#traversal.linksOf(link, bytes)
    return links && frameOf(links)
  }

  #resize(read: Read<L>, size: number): void {
    const growth = size - read.size
    read.size = size
    read.frame.aheadBytes += growth
    this.#aheadBytes += growth
    if (!read.isPrefetched) this.#nearBytes += growth
  }

  /** Stops counting a block as ahead of the reader. */
  #release(read: Read<L>): void {
    read.state = 'released'
    this.#resize(read, 0)
    this.#hold.grow(-(read.children?.cost ?? 0))
  }

  /** Drops blocks, and those that are prefetched below them. */
  #discard(roots: readonly Read<L>[]): void {
    const reads = [...roots]
    for (const read of reads) {
      this.#release(read)
      read.block?.[Symbol.dispose]()
      reads.push(...(read.children?.ahead ?? []))
    }
  }
}

/** Estimates the size of a block from the declared size of its DAG. */
function expectedSize({ cid, size, name = '' }: Link): number {
  if (size === 0) return DEFAULT_CHUNK_SIZE
  if (size > MAX_LEAF_BYTES) return BLOCK_BYTES.inner
  // An entry of a directory that is larger than a chunk usually consists of several blocks.
  const max = name !== '' && canLink(cid.code) ? DEFAULT_CHUNK_SIZE : BLOCK_BYTES.max
  return Math.min(max, Math.max(BLOCK_BYTES.min, size))
}

function frameOf<L>({ links, cost }: Links<L>): Frame<L> {
  const frame = { links, cost: cost + FRAME_BYTES, next: undefined, failure: undefined, ahead: [], aheadBytes: 0 }
  advance<L>(frame)
  return frame
}

function advance<L>(frame: Frame<L>): void {
  frame.next = undefined
  try {
    const next = frame.links.next()
    if (next.done !== true) frame.next = next.value
  } catch (error) {
    frame.failure = { error }
  }
}

function isEmpty({ ahead, next, failure }: Frame<unknown>): boolean {
  return ahead.length === 0 && next === undefined && failure === undefined
}
