import { setMaxListeners } from 'node:events'
import { BytesBuilder, Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { DEFAULT_CHUNK_SIZE } from '../defaults.ts'
import type { FingerprintSet } from '../fingerprint-set.ts'
import { canLink, decoding, linksOf } from './codecs.ts'
import type { BlockLink } from './codecs.ts'
import { KuboError } from './errors.ts'
import { HeldBlock, readAheadOf } from './held-block.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { WINDOW } from './window.ts'

/** Maximum bytes of memory for links that are not visited yet, and the approximate overhead of each list of them. */
const MAX_QUEUED_BYTES = 16 << 20
const FRAME_BYTES = 256
/**
 * Number of links that are packed in one step, more than an ordinary block contains. A client that stops reading must
 * not cost the time to pack 200,000.
 */
const PACKED_AT_ONCE = 2048

/** Limits of the prefetch: the bytes ahead of the reader, and the number of next blocks that it considers. */
export const PREFETCH = { bytes: 8 << 20, blocks: 1024 } as const
/** Bytes that a block counts for at least, for its bookkeeping, and at most until it has arrived. */
const BLOCK_BYTES = { min: 2048, max: 1 << 20 }

/** Positions of the first and the last byte of a part of a file. Negative ones count from its end. */
export interface EntityRange {
  from: number
  to: number
}

/** Consecutive links of a block. */
export interface Links {
  /** Concatenated CIDs: as objects, they would take twenty times the memory. */
  cids: Uint8Array
  /** The declared size of each link, last link first. */
  sizes?: number[]
  /** Further links of a wide block, which are packed when they are due, and the bytes of that block. */
  rest?: { links: Iterator<BlockLink>; bytes: number } | undefined
  /** The selected byte range; absent if all blocks below the links are selected. */
  range?: EntityRange | undefined
}

interface Frame extends Links {
  cost: number
  ahead: Read[]
}

/** A block that is requested, and that the reader has not reached yet. */
interface Read {
  cid: CID
  block: HeldBlock
  isPrefetched: boolean
  state: 'requested' | 'arrived' | 'failed' | 'released'
  /** Bytes that it counts for in the limit of the prefetch. */
  size: number
  /** Resolves to the links of the block, if the prefetch decodes them. */
  expansion?: Promise<Frame>
  children?: Frame
}

interface NextBlock {
  cid: CID
  block: HeldBlock
  range: EntityRange | undefined
  /** Pushes all links of the block. @throws KuboError if it cannot be decoded, and like `push` */
  descend(): Promise<void>
}

/**
 * Links that are not visited yet. The next blocks of the current parent are read ahead. That is enough for a disk, but
 * over a network each parent would cost a round trip. After a cache miss, the stack therefore also prefetches the next
 * blocks in depth-first order, whatever their parents are. The error of a block is thrown only when it is due.
 */
export class LinkStack implements Disposable {
  readonly #blocks: BlockReader
  readonly #skipped: FingerprintSet
  readonly #options: ReadOptions & { signal: AbortSignal }
  readonly #frames: Frame[] = []
  readonly #disposed = new AbortController()
  /** Memory for the links of the blocks that the reader has not reached yet. */
  readonly #hold: Hold
  /** The block that the reader has reached, until its links are pushed. */
  #current: Read | undefined
  #cost = 0
  /** Number of blocks that are read ahead. Prefetched ones do not count, so that distant blocks cannot starve near ones. */
  #ahead = 0
  #aheadBytes = 0
  #inFlight = 0
  #isPrefetching = false

  /** @param isWhole - true if all blocks below the links will be visited, which allows the prefetch */
  constructor(blocks: BlockReader, skipped: FingerprintSet, isWhole: boolean, options: ReadOptions) {
    this.#blocks = blocks
    this.#skipped = skipped
    this.#hold = new Hold(options.memory)
    const signal = AbortSignal.any([this.#disposed.signal, options.signal ?? this.#disposed.signal])
    // Each block in flight adds a listener.
    setMaxListeners(0, signal)
    this.#options = { ...options, signal, onCacheMiss: () => (this.#isPrefetching = isWhole) }
  }

  /** Bytes of memory for the links. */
  get cost(): number {
    return this.#cost
  }

  /** @throws KuboError if the links take too much memory */
  push(links: Links): void {
    this.#push(frameOf(links))
  }

  async pop(): Promise<NextBlock | undefined> {
    for (let frame = this.#frames.at(-1); frame !== undefined; frame = this.#frames.at(-1)) {
      await this.#readAhead(frame)
      this.#prefetch()
      const read = frame.ahead.shift()
      // The frame is dropped before the children are pushed, so that a linked list takes constant memory.
      if (isEmpty(frame)) {
        this.#frames.pop()
        this.#cost -= frame.cost
      }
      if (read === undefined) continue
      const { cid, block } = read
      if (this.#skipped.has(cid.bytes)) {
        this.#discard(read)
        continue
      }
      this.#release(read)
      this.#current = read
      const descend = async (): Promise<void> => {
        const children = await (read.expansion ?? this.#childrenOf(read))
        this.#current = undefined
        this.#push(children)
      }
      return { cid, block, range: frame.range, descend }
    }
    return undefined
  }

  /** Aborts all reads. */
  [Symbol.dispose](): void {
    this.#disposed.abort()
    for (const read of [...this.#frames, this.#current?.children].flatMap((frame) => frame?.ahead ?? []))
      this.#discard(read)
    this.#hold[Symbol.dispose]()
  }

  #push(frame: Frame): void {
    if (isEmpty(frame)) return
    this.#cost += frame.cost
    this.#frames.push(frame)
    if (this.#cost > MAX_QUEUED_BYTES) throw new KuboError('the DAG is too deep: request a part of it')
  }

  async #readAhead(frame: Frame): Promise<void> {
    const readAhead = readAheadOf(this.#options)
    this.#options.signal.throwIfAborted()
    while (frame.cids.length > 0 && frame.ahead.length < (this.#ahead < 4 * readAhead ? readAhead : 1)) {
      this.#requestNext(frame, false)
      if (frame.cids.length === 0 && frame.rest !== undefined)
        Object.assign(frame, await pack(frame.rest.links, frame.rest.bytes))
      await yieldIfDue()
      this.#options.signal.throwIfAborted()
    }
  }

  #requestNext(frame: Frame, isPrefetched: boolean): void {
    const [cid, rest] = CID.decodeFirst(frame.cids)
    const size = Math.min(BLOCK_BYTES.max, Math.max(BLOCK_BYTES.min, frame.sizes?.at(-1) || DEFAULT_CHUNK_SIZE))
    const isSkipped = this.#skipped.has(cid.bytes)
    // The link is removed only afterward, because a charge to the memory account can throw.
    const block = isSkipped
      ? undefined
      : new HeldBlock(this.#blocks, cid, this.#options, isPrefetched ? size : undefined)
    frame.cids = rest
    frame.sizes?.pop()
    if (block === undefined) return
    const read: Read = { cid, block, isPrefetched, state: 'requested', size }
    frame.ahead.push(read)
    if (!isPrefetched) this.#ahead++
    this.#aheadBytes += size
    this.#inFlight++
    void block.bytes.then(
      ({ length }) => this.#onSettled(read, 'arrived', length),
      () => this.#onSettled(read, 'failed', 0)
    )
  }

  #onSettled(read: Read, state: 'arrived' | 'failed', bytes: number): void {
    this.#inFlight--
    if (read.state !== 'released') {
      read.state = state
      this.#resize(read, Math.max(BLOCK_BYTES.min, bytes))
    }
    this.#prefetch()
  }

  /** Requests the next blocks in depth-first order, as far as their CIDs are known and the limits allow. */
  #prefetch(): void {
    if (!this.#isPrefetching || this.#options.signal.aborted) return
    let remaining: number = PREFETCH.blocks
    const visit = (frame: Frame): void => {
      for (let i = 0; remaining > 0 && this.#canPrefetch; remaining--) {
        const read = frame.ahead[i]
        if (read === undefined) {
          // The last packed link of a wide block is left to the reader, which then packs the next ones.
          if (frame.cids.length === 0 || (frame.rest !== undefined && frame.sizes?.length === 1)) return
          this.#requestNext(frame, true)
          i = frame.ahead.length
          continue
        }
        i++
        if (read.children !== undefined) visit(read.children)
        else if (read.state === 'arrived' && read.expansion === undefined && canLink(read.cid.code)) this.#expand(read)
      }
    }
    try {
      for (const frame of this.#frames.slice(-remaining).reverse()) visit(frame)
    } catch {
      // The memory account is evicted. The reader gets that error from its next read.
      this.#isPrefetching = false
    }
  }

  get #canPrefetch(): boolean {
    return (
      this.#aheadBytes < PREFETCH.bytes && this.#inFlight < WINDOW.blocks && this.#options.memory?.isScarce !== true
    )
  }

  #expand(read: Read): void {
    read.expansion = this.#childrenOf(read)
    read.expansion
      .then((children) => {
        if (read.state === 'released') return
        read.children = children
        this.#resize(read, read.size + children.cost)
        this.#hold.grow(children.cost)
        if (!isEmpty(children)) this.#prefetch()
      })
      // Errors are handled when the block is due.
      .catch(() => {})
  }

  async #childrenOf({ cid, block }: Read): Promise<Frame> {
    const bytes = await block.bytes
    return frameOf(await pack(await decoding(cid, bytes, linksOf, this.#options), bytes.length))
  }

  #resize(read: Read, size: number): void {
    this.#aheadBytes += size - read.size
    read.size = size
  }

  /** Stops counting a block as ahead of the reader. */
  #release(read: Read): void {
    read.state = 'released'
    if (!read.isPrefetched) this.#ahead--
    this.#resize(read, 0)
    this.#hold.grow(-(read.children?.cost ?? 0))
  }

  /** Drops a block, and those that are prefetched below it. */
  #discard(root: Read): void {
    const reads = [root]
    for (const read of reads) {
      this.#release(read)
      read.block[Symbol.dispose]()
      reads.push(...(read.children?.ahead ?? []))
    }
  }
}

function frameOf(links: Links): Frame {
  const cost = links.cids.length + 8 * (links.sizes?.length ?? 0) + (links.rest?.bytes ?? 0) + FRAME_BYTES
  return { ...links, cost, ahead: [] }
}

function isEmpty({ ahead, cids }: Frame): boolean {
  return ahead.length === 0 && cids.length === 0
}

/** Packs the next links of a block. @param bytes - size of the block */
export async function pack(links: Iterator<BlockLink>, bytes: number): Promise<Links> {
  const cids = new BytesBuilder()
  const sizes: number[] = []
  while (sizes.length < PACKED_AT_ONCE) {
    await yieldIfDue()
    const next = links.next()
    if (next.done === true) break
    cids.bytes(next.value.cid.bytes)
    sizes.push(next.value.size)
  }
  const rest = sizes.length < PACKED_AT_ONCE ? undefined : { links, bytes }
  return { cids: cids.finish(), sizes: sizes.toReversed(), rest }
}
