import { ClusterError } from '@ipfs-cluster/api'
import type { Write } from '@ipfs-cluster/datastore'
import { GroupCommit } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { MAX_COALESCE_TIME, MAX_GROUP_SIZE, MAX_WAITING_CHANGES } from '../defaults.ts'
import type { ChangeOptions } from '../interface.ts'
import { applyChanges, changeSize } from './changes.ts'
import type { Change } from './changes.ts'
import type { SetView } from './merge.ts'
import type { Replica } from './replica.ts'

/** The set within a commit. */
export interface CommitView extends SetView {
  /** Adds writes to the batch of the commit. Their keys must lie outside of the set. */
  addWrites(writes: readonly Write[]): void
}

/** Options of a {@link Writer}. */
export interface WriterInit {
  replica: Replica
  /** Called for each new head, with all blocks that were made, the head last. Must not throw. */
  onHead(head: CID, blocks: readonly Uint8Array[]): void
}

interface Requested {
  readonly change: Change
  readonly sync: boolean
}

/** Accepts changes made on this replica, and acknowledges each when it is stored as safely as its caller requires. */
export class Writer {
  readonly #init: WriterInit
  readonly #group = new GroupCommit<Requested>({
    commit: (requested) => {
      const isSynced = requested.some(({ sync }) => sync)
      return this.commit(async () => requested.map(({ change }) => change), isSynced)
    },
    sizeOf: ({ change }) => changeSize(change),
    maxSize: MAX_GROUP_SIZE,
    maxWaiting: MAX_WAITING_CHANGES,
    maxCoalesceTime: MAX_COALESCE_TIME
  })
  #isOpen = false

  constructor(init: WriterInit) {
    this.#init = init
  }

  /** Starts accepting changes. The replica must be open. */
  start(): void {
    this.#isOpen = true
  }

  /** Refuses further changes, and commits the accepted ones. */
  async stop(): Promise<void> {
    this.#isOpen = false
    await this.#group.idle()
  }

  /**
   * Resolves when the change is on disk. Changes that arrive during a commit share the next delta, and the sync that one
   * of them requires.
   *
   * @throws ClusterError `ERR_NOT_RUNNING` before the start and after the stop
   */
  async add(change: Change, { sync = true, ...options }: ChangeOptions = {}): Promise<void> {
    if (!this.#isOpen) {
      throw new ClusterError('ERR_NOT_RUNNING', 'cannot accept changes while the peer is starting or shutting down')
    }
    await this.#group.add({ change, sync }, options)
  }

  /**
   * Commits changes that depend on the state of the set.
   *
   * @param changesFor - computes them within the transaction; if it throws, nothing is changed
   * @param sync - see {@link ChangeOptions.sync}
   */
  async commit(changesFor: (set: CommitView) => Promise<readonly Change[]>, sync: boolean = true): Promise<void> {
    const { head, blocks } = await this.#init.replica.update(
      async (tx) => ({ head: await applyChanges(tx, await changesFor(tx)), blocks: tx.blocks }),
      { sync, isLocal: true }
    )
    if (head === undefined) return
    const bytes = Array.from(blocks.values(), (block) => block.bytes)
    this.#init.onHead(head, bytes)
  }
}
