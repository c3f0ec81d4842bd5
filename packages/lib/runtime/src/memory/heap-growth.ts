import { setFlagsFromString } from 'node:v8'
import { collectYoungGarbage } from './collect-garbage.ts'

/**
 * Percent by which the heap may grow before V8 collects all of it. By itself V8 would allow several hundred: a list of a
 * million pins takes 20 MiB more instead of 100, and about 15 % longer.
 */
const GROWTH = 50

/** Percent by which the heap may grow while content is received. */
const GROWTH_WHILE_RECEIVING = 200

/** Bytes of received content between two collections of young objects. */
const COLLECT_INTERVAL = 8 * 1024 * 1024

/** Bytes of input from other peers between two such collections. Decryption and framing copy it about four times. */
const INPUT_COLLECT_INTERVAL = COLLECT_INTERVAL / 4

/** Milliseconds between two collections below which blocks count as a stream of content. */
const STREAM_GAP = 500

/** Access of {@link HeapGrowth} to V8. */
export interface HeapGrowthComponents {
  readonly setGrowth: (percent: number) => void
  readonly collectYoung: () => void
}

/**
 * Limits the growth of the heap, and loosens the limit while content is received. Each read of a socket creates a buffer
 * of 64 KiB, which V8 counts as growth of the heap. With the usual limit it would collect the whole heap after every
 * 20 MiB of an upload, which takes a third of the CPU time. Collecting the young objects frees the same buffers.
 */
export class HeapGrowth {
  readonly #components: HeapGrowthComponents
  #isLimited = false
  #growth: number | undefined
  #streams = 0
  #received = 0
  #input = 0
  #blocksCollectedAt = 0
  /** Set while blocks count as a stream. */
  #blocksEnd: NodeJS.Timeout | undefined

  constructor(components: HeapGrowthComponents = ofThisProcess) {
    this.#components = components
  }

  /** Limits the growth from now on. Without this call, the settings of the process are left alone. */
  limit(): void {
    this.#isLimited = true
    this.#update()
  }

  /** Passes on content that is received, and loosens the limit until the iteration ends. */
  async *receiving<T extends Uint8Array | readonly Uint8Array[]>(
    source: AsyncIterable<T>
  ): AsyncGenerator<T, void, undefined> {
    this.#streams++
    this.#update()
    try {
      for await (const pieces of source) {
        const list: readonly Uint8Array[] = pieces instanceof Uint8Array ? [pieces] : pieces
        for (const { length } of list) this.#received += length
        if (this.#received >= COLLECT_INTERVAL) this.#collect()
        yield pieces
      }
    } finally {
      this.#streams--
      this.#update()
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

  /** Like {@link onInput}, for the bytes of blocks. While they flow quickly, the limit is loosened as for a stream. */
  onBlocks(bytes: number): void {
    this.#input += bytes
    if (!this.#isLimited || this.#input < INPUT_COLLECT_INTERVAL) return
    this.#collect()
    const gap = performance.now() - this.#blocksCollectedAt
    this.#blocksCollectedAt += gap
    if (gap > STREAM_GAP) return
    clearTimeout(this.#blocksEnd)
    this.#blocksEnd = setTimeout(() => {
      this.#blocksEnd = undefined
      this.#update()
    }, 2 * STREAM_GAP).unref()
    this.#update()
  }

  #collect(): void {
    this.#received = 0
    this.#input = 0
    this.#components.collectYoung()
  }

  #update(): void {
    const isReceiving = this.#streams > 0 || this.#blocksEnd !== undefined
    const growth = isReceiving ? GROWTH_WHILE_RECEIVING : GROWTH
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
