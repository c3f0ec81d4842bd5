import type { Pin } from '@ipfs-cluster/api'
import { abortable } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'
import type { IpfsConnector, IpfsPinOptions } from '../../ipfs/interface.ts'

/** Assumed bytes of a block if the node reports only blocks, as Kubo does before 0.40. It is the default chunk size. */
const ASSUMED_BLOCK_SIZE = 256 << 10

/** Progress of a fetch. */
export interface Fetch {
  bytes: number
  /** False while `bytes` is an estimate. */
  isExact: boolean
}

/** Pins content of unknown size within the available space. */
export class Fetches {
  readonly #ipfs: Pick<IpfsConnector, 'pin'>
  readonly #space: () => number
  readonly #active = new Set<Fetch>()
  readonly #oneByOne = pLimit(1)

  /** @param space - returns the bytes that all running fetches may use together */
  constructor(ipfs: Pick<IpfsConnector, 'pin'>, space: () => number) {
    this.#ipfs = ipfs
    this.#space = space
  }

  /**
   * Fetches that exceed the space together continue one by one, because each of them may fit.
   *
   * @param fetch - receives the progress
   * @returns false if the pin alone exceeds the space. The node may still have pinned it
   */
  async run(pin: Pin, fetch: Fetch, options: IpfsPinOptions): Promise<boolean> {
    const fitsAlone = (): boolean => fetch.bytes <= this.#space()
    const allFit = (): boolean => this.#active.values().reduce((sum, { bytes }) => sum + bytes, 0) <= this.#space()
    this.#active.add(fetch)
    try {
      if (await this.#pinWhile(allFit, pin, fetch, options)) return true
      const alone = async (): Promise<boolean> => fitsAlone() && this.#pinWhile(fitsAlone, pin, fetch, options)
      return fitsAlone() && (await abortable(this.#oneByOne(alone), options))
    } finally {
      this.#active.delete(fetch)
    }
  }

  async #pinWhile(fits: () => boolean, pin: Pin, fetch: Fetch, options: IpfsPinOptions): Promise<boolean> {
    options.signal?.throwIfAborted()
    fetch.isExact = false
    const exceeded = new AbortController()
    const advance = (bytes: number): void => {
      fetch.bytes = bytes
      if (!fits()) exceeded.abort()
    }
    const onBytes = (bytes: number): void => {
      options.onBytes?.(bytes)
      fetch.isExact = true
      advance(bytes)
    }
    const onProgress = (blocks: number): void => {
      options.onProgress?.(blocks)
      if (!fetch.isExact) advance(blocks * ASSUMED_BLOCK_SIZE)
    }
    const signal = options.signal ? AbortSignal.any([options.signal, exceeded.signal]) : exceeded.signal
    try {
      // `pinUpdate` is cleared, because an update reports no progress.
      await this.#ipfs.pin({ ...pin, pinUpdate: null }, { ...options, signal, onBytes, onProgress })
      return true
    } catch (err) {
      if (exceeded.signal.aborted) return false
      throw err
    }
  }
}
