import { ClusterError } from '@ipfs-cluster/api'
import { blockIdOf } from '@ipfs-cluster/merkle-crdt'
import type { BlockId, MerkleCrdt } from '@ipfs-cluster/merkle-crdt'
import { abortable, messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { FIRST_SYNC_REMINDER } from './defaults.ts'

/** Options of a {@link FirstSync}. */
export interface FirstSyncInit {
  set: Pick<MerkleCrdt, 'isComplete' | 'filterMerged'>
  /** The cause of the loss and its fix, for logs and errors. */
  reason: string
  log: Logger
}

/**
 * Blocks a replica that has lost its pinset until it has synced the pinset of another replica. Until then the pinset
 * looks empty, and nothing may rely or build on it: replicas that have all lost their pinsets would otherwise accept
 * each other's few new pins as the pinset.
 */
export class FirstSync {
  readonly #init: FirstSyncInit
  readonly #done = Promise.withResolvers<void>()
  readonly #reminder: RepeatingTask
  /** Heads last announced by another replica. */
  #heads: readonly BlockId[] = []
  #isDone = false

  constructor(init: FirstSyncInit) {
    const { log, reason } = init
    this.#init = init
    this.#reminder = new RepeatingTask({
      name: 'first-sync',
      interval: FIRST_SYNC_REMINDER,
      run: async () => log.error(`NOT READY, waiting to sync the pinset from another peer: ${reason}`),
      onError: (err) => log.error(messageOf(err))
    })
  }

  start(): void {
    this.#reminder.start()
  }

  async stop(): Promise<void> {
    await this.#reminder.stop()
  }

  /** Called when a trusted replica announces its heads. */
  onHeads(heads: readonly CID[]): void {
    this.#heads = heads.map(blockIdOf)
    this.onMerge()
  }

  /** Called after each merge. */
  onMerge(): void {
    if (this.#isDone || this.#heads.length === 0 || !this.#init.set.isComplete) return
    const { log } = this.#init
    this.#check(this.#heads).catch((err: unknown) =>
      log.error(`could not check whether the pinset is complete: ${messageOf(err)}`)
    )
  }

  async #check(heads: readonly BlockId[]): Promise<void> {
    const { set } = this.#init
    const merged = await set.filterMerged(heads)
    // A head that was merged meanwhile may link blocks that are missing.
    if (!set.isComplete || !heads.every((id) => merged.has(id))) return
    this.#isDone = true
    this.#done.resolve()
    await this.#reminder.stop()
  }

  /** @throws ClusterError `ERR_DATASTORE_UNREADABLE` while the pinset is missing */
  requireDone(): void {
    if (this.#isDone) return
    const { reason } = this.#init
    throw new ClusterError(
      'ERR_DATASTORE_UNREADABLE',
      `this peer is waiting to sync the pinset from another peer: ${reason}`
    )
  }

  /** Resolves when the pinset is complete. */
  async done(options: AbortOptions): Promise<void> {
    await abortable(this.#done.promise, options)
  }
}
