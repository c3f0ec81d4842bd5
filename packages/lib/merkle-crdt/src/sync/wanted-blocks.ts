import type { PeerId } from '@ipfs-cluster/api'
import { LRUCache } from 'lru-cache'
import type { BlockId } from '../blocks/block-id.ts'
import { CONTENDED_FETCH_TIMEOUT, MAX_WAITING_HEADS } from '../defaults.ts'

/** Reason of a fetch: a peer announced the block as a head, another block links it, or an earlier fetch failed. */
export type WantKind = 'head' | 'link' | 'retry'

/** A block to be fetched. */
export interface WantedBlock {
  readonly id: BlockId
  /** The peer that announced the head above it; undefined for blocks that were missing at startup. */
  readonly from: PeerId | undefined
}

/**
 * Queue of blocks to fetch. Blocks that no peer stores, lost or invented, must not delay the others: a link whose fetch
 * failed, or that waited for {@link CONTENDED_FETCH_TIMEOUT}, is unavailable and moves to a separate queue. Times are
 * parameters, in milliseconds.
 */
export class WantedBlocks {
  readonly #heads = new LRUCache<BlockId, WantedBlock>({ max: MAX_WAITING_HEADS })
  /** The links that wait to be fetched, oldest first. */
  readonly #links = new Map<BlockId, WantedBlock & { readonly foundAt: number }>()
  /** Links that are part of the range being received. */
  readonly #expected = new Map<BlockId, WantedBlock>()
  /** The unavailable blocks, least recently fetched first. */
  readonly #unavailable = new Set<BlockId>()
  /** Unavailable or skipped blocks that may be fetched again. */
  #due = new Set<BlockId>()

  /** Missing blocks that no peer has delivered. */
  get unavailable(): ReadonlySet<BlockId> {
    return this.#unavailable
  }

  /** All blocks in the queue. */
  get ids(): BlockId[] {
    return [...this.#heads.keys(), ...this.#links.keys(), ...this.#expected.keys(), ...this.#unavailable]
  }

  /** True if more wanted blocks are expected from the range being received. */
  get isRangeExpected(): boolean {
    return this.#expected.size > 0
  }

  isExpected(id: BlockId): boolean {
    return this.#expected.has(id)
  }

  get(id: BlockId): WantedBlock | undefined {
    const isUnavailable = this.#unavailable.has(id)
    return (
      this.#expected.get(id) ??
      this.#links.get(id) ??
      this.#heads.peek(id) ??
      (isUnavailable ? { id, from: undefined } : undefined)
    )
  }

  /** Drops the oldest heads beyond {@link MAX_WAITING_HEADS}: peers announce their heads again. */
  addHead(head: WantedBlock): void {
    this.#heads.set(head.id, head)
  }

  /** Adds a missing block that another one links. */
  addLink(link: WantedBlock, now: number): void {
    if (this.#unavailable.has(link.id) || this.#links.has(link.id) || this.#expected.has(link.id)) return
    this.#links.set(link.id, { ...link, foundAt: now })
  }

  /** Adds a missing block whose fetch failed. */
  addUnavailable(id: BlockId): void {
    this.#unavailable.add(id)
  }

  /**
   * Starts a range from the waiting links: they are not to be fetched one by one.
   *
   * @param max - maximum number of links
   */
  startRange(max: number): BlockId[] {
    const ids = [...this.#links.keys()].slice(0, max)
    for (const id of ids) this.expect(this.#links.get(id) ?? { id, from: undefined })
    return ids
  }

  /** Adds a missing block that the range being received links. */
  expect(link: WantedBlock): void {
    this.#links.delete(link.id)
    this.#expected.set(link.id, link)
  }

  /** Ends the range, and queues its remaining blocks as links again. */
  endRange(now: number): void {
    for (const { id, from } of this.#expected.values()) {
      this.#expected.delete(id)
      this.addLink({ id, from }, now)
    }
  }

  /** Makes all unavailable blocks, and the given ones, due for another fetch. */
  retry(others: Iterable<BlockId> = []): void {
    this.#due = new Set([...this.#unavailable, ...this.#due, ...others])
  }

  /** Removes a block that has arrived or is given up. */
  delete(id: BlockId): void {
    this.#heads.delete(id)
    this.#links.delete(id)
    this.#expected.delete(id)
    this.#unavailable.delete(id)
    this.#due.delete(id)
  }

  isWaiting(kind: WantKind): boolean {
    return { head: this.#heads, link: this.#links, retry: this.#due }[kind].size > 0
  }

  /** Blocks in the order in which to fetch them. The caller removes the blocks that it fetches with {@link dequeue}. */
  waiting(kind: WantKind, now: number): Iterable<WantedBlock> {
    // The newest heads come first: the older a head, the likelier that no peer stores it.
    if (kind === 'head') return [...this.#heads.values()]
    if (kind === 'retry') return fromNobody(this.#due)
    this.#moveToUnavailable(now - CONTENDED_FETCH_TIMEOUT)
    return this.#links.values()
  }

  /** Dequeues a block whose fetch starts. */
  dequeue(kind: WantKind, id: BlockId): void {
    if (kind === 'head') this.#heads.delete(id)
    else if (kind === 'link') this.#links.delete(id)
    else {
      this.#due.delete(id)
      if (this.#unavailable.delete(id)) this.#unavailable.add(id)
    }
  }

  #moveToUnavailable(latest: number): void {
    for (const [id, { foundAt }] of this.#links) {
      if (foundAt > latest) return
      this.#links.delete(id)
      this.#unavailable.add(id)
      this.#due.add(id)
    }
  }
}

function* fromNobody(ids: Iterable<BlockId>): Generator<WantedBlock> {
  for (const id of ids) yield { id, from: undefined }
}
