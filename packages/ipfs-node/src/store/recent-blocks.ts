import { FingerprintSet } from '@ipfs-cluster/dag'
import { disk } from './files.ts'
import type { Location } from './rows.ts'
import type { Segment } from './segment.ts'

/** Number of spans into which the period is divided. Blocks count as recent for up to one span longer. */
const SPANS = 60

/**
 * Maximum number of read blocks, and of cached blocks, that are tracked, at about 20 bytes each. Half of the entries
 * are evicted at once.
 */
const MAX_READ = 1_000_000

/** Value of a rewritten block until a new pin includes it. */
const AWAITS_PIN = 2

type Position = Pick<Location, 'segment' | 'offset'>

/** Blocks that were appended from a position on. Times are in Unix milliseconds. */
interface Span extends Position {
  readonly firstWrite: number
  lastWrite: number
}

/**
 * Tracks which blocks were written or read lately. Segments only grow at their end, so the position of a block shows
 * when it was written, without memory for each block.
 */
export class RecentBlocks {
  readonly #period: number
  /** The spans of the current period, oldest first. */
  #spans: Span[] = []
  /** Blocks that were put although they were stored or cached before. */
  readonly #rewritten: Generations
  readonly #read: Generations
  /** Blocks that were appended only because a client read them. No add depends on them. */
  readonly #cached: Generations

  /** @param period - milliseconds for which a block counts as recent */
  constructor(period: number) {
    this.#period = period
    this.#rewritten = new Generations(period, Infinity)
    this.#read = new Generations(period, MAX_READ / 2)
    this.#cached = new Generations(period, MAX_READ / 2)
  }

  /** Recovers the times of writes before a restart from the files. */
  async load(segments: readonly Segment[]): Promise<void> {
    for (const { id, path, object } of segments.toSorted((a, b) => b.id - a.id)) {
      const modified = (await disk.stat(object?.path ?? path).catch(() => undefined))?.mtimeMs
      if (modified === undefined) continue
      if (Date.now() - modified > this.#period) return
      this.#spans.unshift({ segment: id, offset: 0, firstWrite: 0, lastWrite: modified })
    }
  }

  onAppend(position: Position): void {
    const now = Date.now()
    const last = this.#spans.at(-1)
    if (last !== undefined && now - last.firstWrite < this.#period / SPANS) {
      last.lastWrite = now
      return
    }
    this.#spans = this.#spans.filter(({ lastWrite }) => now - lastWrite <= this.#period)
    this.#spans.push({ ...position, firstWrite: now, lastWrite: now })
  }

  onPut(multihash: Uint8Array, isStored: boolean): void {
    if (isStored || this.#cached.has(multihash)) this.#rewritten.add(multihash, AWAITS_PIN)
  }

  onPinned(multihashes: FingerprintSet): void {
    this.#rewritten.resetAll(multihashes)
  }

  /** True if a stored block was put again lately, and not pinned since. An upload may depend on it. */
  awaitsPin(multihash: Uint8Array): boolean {
    return this.#rewritten.get(multihash) === AWAITS_PIN
  }

  onCache(multihash: Uint8Array): void {
    this.#cached.add(multihash)
  }

  onRead(multihash: Uint8Array): void {
    this.#read.add(multihash)
  }

  isWritten(multihash: Uint8Array, location: Position): boolean {
    const oldest = Date.now() - this.#period
    const isAppended = this.#spans.some((span) => span.lastWrite >= oldest && !isBefore(location, span))
    return (isAppended && !this.#cached.has(multihash)) || this.#rewritten.has(multihash)
  }

  isRead(multihash: Uint8Array): boolean {
    return this.#read.has(multihash)
  }
}

function isBefore(a: Position, b: Position): boolean {
  return a.segment === b.segment ? a.offset < b.offset : a.segment < b.segment
}

/** A set whose entries expire after one to two periods. */
class Generations {
  readonly #period: number
  readonly #maxSize: number
  #current = new FingerprintSet()
  #previous = new FingerprintSet()
  #since = Date.now()

  /** @param maxSize - entries after which a generation ends early */
  constructor(period: number, maxSize: number) {
    this.#period = period
    this.#maxSize = maxSize
  }

  add(multihash: Uint8Array, value?: number): void {
    this.#rotate()
    this.#current.add(multihash, value)
  }

  has(multihash: Uint8Array): boolean {
    return this.get(multihash) !== 0
  }

  get(multihash: Uint8Array): number {
    this.#rotate()
    return this.#current.get(multihash) || this.#previous.get(multihash)
  }

  resetAll(multihashes: FingerprintSet): void {
    for (const generation of [this.#current, this.#previous]) generation.resetAll(multihashes)
  }

  #rotate(): void {
    const age = Date.now() - this.#since
    if (age < this.#period && this.#current.size < this.#maxSize) return
    this.#previous = age < 2 * this.#period ? this.#current : new FingerprintSet()
    this.#current = new FingerprintSet()
    this.#since = Date.now()
  }
}
