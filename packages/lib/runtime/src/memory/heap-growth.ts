import { setFlagsFromString } from 'node:v8'
import { collectYoungGarbage } from './collect-garbage.ts'

/**
 * Percent by which the heap may grow before V8 collects all of it. By itself V8 would allow several hundred: a list of a
 * million pins takes 20 MiB more instead of 100, and about 15 % longer.
 */
const GROWTH = 50

/** Percent by which the heap may grow while content flows quickly. */
const GROWTH_WHILE_RECEIVING = 200

/**
 * Bytes of content between two collections of young objects. It must exceed the bytes in flight: a buffer that survives
 * two collections is freed only with the whole heap.
 */
const COLLECT_INTERVAL = 8 * 1024 * 1024

/** Bytes of input from other peers between two such collections. Decryption and framing copy it about four times. */
const INPUT_COLLECT_INTERVAL = COLLECT_INTERVAL / 4

/** Content flows quickly if this many bytes arrive within {@link FLOW_TIME}. */
const FLOW_BYTES = 2 * 1024 * 1024

/** In milliseconds. */
const FLOW_TIME = 500

/** Access of {@link HeapGrowth} to V8. */
export interface HeapGrowthComponents {
  readonly setGrowth: (percent: number) => void
  readonly collectYoung: () => void
}

/**
 * Limits the growth of the heap, and loosens the limit while content flows quickly. Each read of a socket creates a
 * buffer of 64 KiB, which V8 counts as growth of the heap. With the usual limit it would collect the whole heap after
 * every 20 MiB of an upload, which takes a third of the CPU time. Collecting the young objects frees the same buffers.
 *
 * The limit follows the rate of content, and ignores whether a request is open. V8 applies it at the end of a full
 * collection, so one small request at that moment would cost 80 MiB, which malloc then keeps.
 */
export class HeapGrowth {
  readonly #components: HeapGrowthComponents
  #isLimited = false
  #growth: number | undefined
  #received = 0
  #input = 0
  #flowed = 0
  #flowMeasuredAt = 0
  /** Set while content flows quickly. */
  #flowEnd: NodeJS.Timeout | undefined

  constructor(components: HeapGrowthComponents = ofThisProcess) {
    this.#components = components
  }

  /** Limits the growth from now on. Without this call, the settings of the process are left alone. */
  limit(): void {
    this.#isLimited = true
    this.#update()
  }

  /** Passes on content that is received, and counts its bytes. */
  async *receiving<T extends Uint8Array | readonly Uint8Array[]>(
    source: AsyncIterable<T>
  ): AsyncGenerator<T, void, undefined> {
    for await (const pieces of source) {
      const list: readonly Uint8Array[] = pieces instanceof Uint8Array ? [pieces] : pieces
      this.#onContent(list.reduce((sum, { length }) => sum + length, 0))
      yield pieces
    }
  }

  /**
   * Counts bytes from another peer. Input that is discarded creates few objects, so V8 alone would let hundreds of MiB of
   * its buffers accumulate before a collection. Does nothing unless the growth is limited.
   */
  onInput(bytes: number): void {
    this.#input += bytes
    if (this.#isLimited && this.#input >= INPUT_COLLECT_INTERVAL) this.#collect()
  }

  /** Like {@link onInput}, for the bytes of blocks, which count as content. */
  onBlocks(bytes: number): void {
    if (this.#isLimited) this.#onContent(bytes)
  }

  #onContent(bytes: number): void {
    this.#received += bytes
    if (this.#received >= COLLECT_INTERVAL) this.#collect()
    this.#flowed += bytes
    if (!this.#isLimited || this.#flowed < FLOW_BYTES) return
    this.#flowed = 0
    const elapsed = performance.now() - this.#flowMeasuredAt
    this.#flowMeasuredAt += elapsed
    if (elapsed > FLOW_TIME) return
    clearTimeout(this.#flowEnd)
    this.#flowEnd = setTimeout(() => {
      this.#flowEnd = undefined
      this.#update()
    }, 2 * FLOW_TIME).unref()
    this.#update()
  }

  #collect(): void {
    this.#received = 0
    this.#input = 0
    this.#components.collectYoung()
  }

  #update(): void {
    const growth = this.#flowEnd === undefined ? GROWTH : GROWTH_WHILE_RECEIVING
    // V8 hashes all its flags again after each change, so the growth is set only if it differs.
    if (this.#isLimited && growth !== this.#growth) {
      this.#growth = growth
      this.#components.setGrowth(growth)
    }
  }
}

const ofThisProcess: HeapGrowthComponents = {
  setGrowth: (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
  collectYoung: collectYoungGarbage
}

/** The heap of this process. */
export const heapGrowth: HeapGrowth = new HeapGrowth()
