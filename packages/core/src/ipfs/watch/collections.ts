/**
 * Runs the garbage collections of this peer, and reports their state.
 *
 * Kubo starts a collection only after its running pins and uploads have ended, and blocks all new ones until then. That wait
 * cannot be canceled, so one long download would stall the node even after the client has left. A collection therefore
 * waits for those calls here, where it blocks nothing.
 */
import type { IpfsRepoGc } from '@ipfs-cluster/api'
import { abortable, WorkerStats } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { LONG_COLLECTION } from '../defaults.ts'
import type { IpfsConnector } from '../interface.ts'

export interface CollectionsComponents {
  log: Logger
  ipfs: Pick<IpfsConnector, 'repoGc'>
  /** Returns a promise for the end of each running call that a collection has to wait for. */
  blockers(): Promise<void>[]
  /** Called when the node has ended a collection. */
  onEnd(): void
}

interface Collection {
  /** The time of the request, from `performance.now`. */
  readonly requestedAt: number
  isWaiting: boolean
}

/**
 * The maximum number of times that a collection waits for the calls that have started meanwhile. A busy node always has
 * such calls.
 */
const MAX_WAITS = 5

const WAITING = 'waiting for running pins and uploads'

export class Collections {
  readonly #components: CollectionsComponents
  readonly #active = new Set<Collection>()
  readonly #stats = new WorkerStats('ipfs-gc', () => ({
    queued: this.#active.size,
    reason: this.#active.size > 0 && !this.isRunning ? WAITING : ''
  }))

  /** The time at which a client last abandoned a collection that the node had already received. */
  #abandonedAt = -Infinity

  constructor(components: CollectionsComponents) {
    this.#components = components
  }

  start(): void {
    this.#stats.start()
  }

  stop(): void {
    this.#stats.stop()
  }

  /** True while the node works on a collection. */
  get isRunning(): boolean {
    return this.#active.values().some(({ isWaiting }) => !isWaiting)
  }

  /** True if Kubo may still block pins for a collection whose client has left. */
  get mayBeQueued(): boolean {
    return performance.now() - this.#abandonedAt < LONG_COLLECTION.check
  }

  /** Called when the node has shown that nothing blocks its pins. */
  onNodeFree(): void {
    this.#abandonedAt = -Infinity
  }

  /** True if a collection has waited or run for long enough to fail a health check. */
  get isOverdue(): boolean {
    return this.#active.values().some(({ requestedAt }) => performance.now() - requestedAt >= LONG_COLLECTION.check)
  }

  async *run(options: AbortOptions = {}): AsyncGenerator<IpfsRepoGc, void, undefined> {
    const { log, ipfs } = this.#components
    const collection = { requestedAt: performance.now(), isWaiting: true }
    const result = Promise.withResolvers<void>()
    this.#stats.record(() => result.promise, options.signal).catch(() => {})
    const logState = (): void => {
      const minutes = Math.round((performance.now() - collection.requestedAt) / 60_000)
      log.info(`the garbage collection is still ${collection.isWaiting ? WAITING : 'running'} after ${minutes} min`)
    }
    const timer = setInterval(logState, LONG_COLLECTION.log).unref()
    this.#active.add(collection)
    try {
      for (let round = 0; round < MAX_WAITS; round++) await abortable(Promise.all(this.#components.blockers()), options)
      collection.isWaiting = false
      yield* ipfs.repoGc(options)
    } catch (err) {
      if (!collection.isWaiting && options.signal?.aborted === true) this.#abandonedAt = performance.now()
      result.reject(err)
      throw err
    } finally {
      result.resolve()
      clearInterval(timer)
      this.#active.delete(collection)
      if (!collection.isWaiting && !this.mayBeQueued) this.#components.onEnd()
    }
  }
}
