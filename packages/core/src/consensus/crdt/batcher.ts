import { ClusterError } from '@ipfs-cluster/api'
import { changeSize } from '@ipfs-cluster/merkle-crdt'
import type { MerkleCrdt } from '@ipfs-cluster/merkle-crdt'
import { GroupCommit, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'
import { MAX_APPENDED_SIZE, MAX_WAITING_CHANGES } from './defaults.ts'
import type { Journal, LoggedChange } from './journal.ts'
import { isDeferrable, setChange } from './local-changes.ts'
import type { DeferrableChange, LocalChange } from './local-changes.ts'

/** Limits on how many changes are held back to share a delta, and for how long. */
export interface BatchingOptions {
  /** Number of pending changes that triggers a commit. */
  maxBatchSize: number
  /** Milliseconds after which a change is committed in any case. */
  maxBatchAge: number
  /**
   * Maximum number of changes that are held back. Further changes wait for a commit.
   *
   * @default 50_000
   */
  maxQueueSize?: number
}

/** Options of a {@link Batcher}. */
export interface BatcherInit {
  journal: Journal
  set: Pick<MerkleCrdt, 'commit'>
  options: Required<BatchingOptions>
  log: Logger
}

/**
 * The `batching` option of the Go release: a change is acknowledged once it is in the journal on disk, and becomes part
 * of the set when the batch is large enough or its first change is old enough.
 */
export class Batcher {
  readonly #init: BatcherInit
  readonly #group = new GroupCommit<LocalChange>({
    commit: (changes) => this.#acknowledge(changes),
    sizeOf: (change) => changeSize(setChange(change)),
    maxSize: MAX_APPENDED_SIZE,
    maxWaiting: MAX_WAITING_CHANGES
  })
  #isOpen = false
  #logged: LoggedChange[] = []
  #timer: NodeJS.Timeout | undefined
  readonly #exclusively = pLimit(1)

  constructor(init: BatcherInit) {
    this.#init = init
  }

  start(): void {
    this.#isOpen = true
  }

  /** Refuses further changes, and commits the accepted ones. */
  async stop(): Promise<void> {
    if (!this.#isOpen) return
    this.#isOpen = false
    await this.#group.idle()
    await this.#flush()
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  /**
   * Resolves when the change is on disk.
   *
   * @throws ClusterError `ERR_NOT_RUNNING` before the start and after the stop
   */
  async add(change: LocalChange, options: AbortOptions): Promise<void> {
    if (!this.#isOpen) {
      throw new ClusterError('ERR_NOT_RUNNING', 'cannot change the pinset while the peer is starting or shutting down')
    }
    await this.#group.add(change, options)
  }

  /**
   * A swap must report at once whether the pin is unchanged, so it is committed immediately, after the logged changes.
   */
  async #acknowledge(changes: readonly LocalChange[]): Promise<void> {
    if (changes.every(isDeferrable)) return this.#append(changes)
    await this.#commitLogged()
    return this.#init.set.commit(async () => changes.map(setChange))
  }

  async #append(changes: readonly DeferrableChange[]): Promise<void> {
    const { journal, options } = this.#init
    while (this.#logged.length >= options.maxQueueSize) await this.#commitLogged()
    this.#logged.push(...(await journal.append(changes)))
    if (this.#logged.length >= options.maxBatchSize) void this.#flush()
    else this.#timer ??= setTimeout(() => void this.#flush(), options.maxBatchAge)
  }

  /** Commits all logged changes. On failure they stay in the journal and are retried. */
  async #flush(): Promise<void> {
    const { options, log } = this.#init
    clearTimeout(this.#timer)
    this.#timer = undefined
    try {
      await this.#commitLogged()
    } catch (err) {
      log.error(`could not commit a batch of pinset changes, retrying later: ${messageOf(err)}`)
      this.#timer ??= setTimeout(() => void this.#flush(), options.maxBatchAge)
    }
  }

  /** Commits all logged changes, after earlier calls; throws on failure. */
  #commitLogged(): Promise<void> {
    return this.#exclusively(() => this.#commitBatches())
  }

  async #commitBatches(): Promise<void> {
    const { journal, set, options } = this.#init
    while (this.#logged.length > 0) {
      const batch = this.#logged.slice(0, options.maxBatchSize)
      await journal.commit(batch, set)
      this.#logged.splice(0, batch.length)
    }
  }
}
