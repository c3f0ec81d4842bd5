import type { HighWaterMark } from '@ipfs-cluster/datastore'
import { blockIdOf } from '@ipfs-cluster/merkle-crdt'
import type { BlockId, MerkleCrdt } from '@ipfs-cluster/merkle-crdt'
import type { Logger } from '@ipfs-cluster/runtime'

/** Bytes of the mark, and the number of heads that fit into it. */
export const MARK_SIZE = 4096
const MAX_HEADS = 64

/** The fix for lost records, for the log and the health check. */
export const LOSS_ADVICE: string =
  'start the peers that are down. If no peer has the records, restore a backup, repeat later revocations, ' +
  'and accept the loss with "ipfs-cluster-ctl state accept-loss --force"'

type WatchedSet = Pick<MerkleCrdt, 'heads' | 'isComplete' | 'isJoining' | 'filterMerged'>

/**
 * Detects lost records by keeping their heads outside the database directory. A database that was truncated, deleted or
 * replaced by an older copy is consistent, but it can lack a revocation.
 */
export class LossWatch {
  readonly #set: WatchedSet
  readonly #mark: HighWaterMark | undefined
  readonly #log: Logger
  #lost: readonly BlockId[] = []

  constructor(set: WatchedSet, mark: HighWaterMark | undefined, log: Logger) {
    this.#set = set
    this.#mark = mark
    this.#log = log
  }

  /** Compares the open set with the mark. @returns true if changes are lost */
  async detect(): Promise<boolean> {
    // The heads of a base count as merged only at the end of its join, which resumes from the store.
    const staged = new Set(this.#set.isJoining ? this.#set.heads.map(blockIdOf) : [])
    const marked = this.#mark?.read()?.split(' ') ?? []
    this.#lost = await this.#unmerged(marked.filter((id) => !staged.has(id)))
    if (this.#lost.length === 0) return false
    this.#log.error(`this peer has lost records, and rejects all tokens until it has fetched them: ${LOSS_ADVICE}`)
    return true
  }

  /** Writes the current heads. The lost heads stay in the mark, so that a restart does not hide the loss. */
  record(): void {
    this.#mark?.write([...this.#lost, ...this.#set.heads.map(blockIdOf)].slice(0, MAX_HEADS).join(' '))
  }

  /** True until other peers have supplied the lost changes, or until {@link accept}. */
  async hasLoss(): Promise<boolean> {
    if (this.#lost.length > 0 && (await this.#unmerged(this.#lost)).length === 0 && this.#set.isComplete) {
      this.#end('info', 'fetched the lost records from other peers')
    }
    return this.#lost.length > 0
  }

  /** The result of the last check. */
  get hadLoss(): boolean {
    return this.#lost.length > 0
  }

  accept(): void {
    this.#end('warn', 'an administrator has accepted the loss of records')
  }

  #end(level: keyof Logger, cause: string): void {
    if (this.#lost.length === 0) return
    this.#lost = []
    this.record()
    this.#log[level](`${cause}, so tokens work again`)
  }

  async #unmerged(ids: readonly BlockId[]): Promise<BlockId[]> {
    const merged = await this.#set.filterMerged(ids)
    return ids.filter((id) => !merged.has(id))
  }
}
