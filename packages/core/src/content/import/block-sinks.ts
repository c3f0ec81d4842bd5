import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { WaitBudget } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { sizeOf } from '@ipfs-cluster/dag'
import type { Block } from '../../ipfs/interface.ts'
import type { BlockSink } from './interface.ts'

/** Bytes per millisecond at which optional sinks may slow down the others: 10 MB/s. */
const MIN_OPTIONAL_RATE = 10_000

/** Sinks whose success does not count, and that are dropped if they are slow. */
export interface OptionalSinks {
  sinks: readonly BlockSink[]
  /**
   * Milliseconds to wait for all optional sinks together, beyond the time that the content takes at the minimum rate.
   */
  timeout: number
}

/**
 * Writes every block to several sinks, at the speed of the slowest. Sinks that fail are dropped; the write fails when
 * the last required sink fails.
 */
export class BlockSinks implements BlockSink {
  readonly allocations: readonly PeerId[]
  readonly #failed = new AbortController()
  readonly #budget: WaitBudget
  #open: BlockSink[]
  #optional: BlockSink[]
  partialFailure: Error | undefined

  constructor(sinks: readonly BlockSink[], allocations: readonly PeerId[], optional?: OptionalSinks) {
    this.allocations = allocations
    this.#open = [...sinks]
    this.#optional = [...(optional?.sinks ?? [])]
    this.#budget = new WaitBudget(optional?.timeout ?? 0)
    for (const sink of [...sinks, ...this.#optional])
      sink.failed.addEventListener('abort', () => this.#drop(sink), { once: true })
  }

  get failed(): AbortSignal {
    return this.#failed.signal
  }

  put(block: Block): Promise<void> | undefined {
    const waits = this.#open.map((sink) => sink.put(block)).filter((wait) => wait !== undefined)
    this.#budget.add(sizeOf(block) / MIN_OPTIONAL_RATE)
    const optional = this.#callOptional((sink) => sink.put(block))
    if (waits.length + optional.size === 0) return undefined
    // A sink that failed meanwhile has been dropped.
    return Promise.allSettled(waits)
      .then(() => this.#waitForOptional(optional))
      .then(() => this.#failed.signal.throwIfAborted())
  }

  async close(options: AbortOptions = {}): Promise<void> {
    const optional = this.#callOptional((sink) => sink.close(options))
    const results = await Promise.allSettled(this.#open.map((sink) => sink.close(options)))
    await this.#waitForOptional(optional)
    options.signal?.throwIfAborted()
    if (results.some((result) => result.status === 'fulfilled')) return
    this.#failed.signal.throwIfAborted()
  }

  abort(reason: unknown): void {
    for (const sink of [...this.#optional, ...this.#open]) sink.abort(reason)
  }

  #callOptional(call: (sink: BlockSink) => Promise<void> | undefined): Map<BlockSink, Promise<void>> {
    const waits = new Map<BlockSink, Promise<void>>()
    for (const sink of this.#optional) {
      const wait = call(sink)?.catch(() => {})
      if (wait !== undefined) waits.set(sink, wait)
    }
    return waits
  }

  async #waitForOptional(waits: ReadonlyMap<BlockSink, Promise<void>>): Promise<void> {
    for (const sink of await this.#budget.wait(waits)) {
      const cause = new Error('the peer receives blocks too slowly, so it must fetch the content over IPFS instead')
      sink.abort(new ClusterError('ERR_BLOCK_PUT', cause.message, { cause }))
    }
  }

  #drop(failed: BlockSink): void {
    this.#optional = this.#optional.filter((sink) => sink !== failed)
    if (!this.#open.includes(failed)) return
    this.#open = this.#open.filter((sink) => sink !== failed)
    this.partialFailure ??= failed.failed.reason as Error
    if (this.#open.length > 0) return
    this.#failed.abort(failed.failed.reason)
    for (const sink of this.#optional) sink.abort(new Error('the add has failed'))
  }
}
