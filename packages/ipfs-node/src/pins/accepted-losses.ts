import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import type { Blocks } from '../dag/blocks.ts'
import { keyOf } from '../store/block-store.ts'
import type { Change, Database } from '../store/database.ts'
import { ACCEPTED_LOSS_PREFIX, acceptedLossKey, multihashOfKey } from '../store/rows.ts'

/** Milliseconds for which a pin requests a lost block from other nodes, in case it has returned. */
const FETCH_TIMEOUT = 2000

/** A signal that aborts when the accepted losses change after the watch was created. */
export interface LossWatch extends Disposable {
  readonly signal: AbortSignal
}

/**
 * The blocks whose loss the administrator of the cluster has accepted. Pins omit them on request, and garbage
 * collection continues without those that are missing. The peer supplies the list, and the node stores it, because a
 * collection can run before the peer has started.
 */
export class AcceptedLosses {
  readonly #database: Database
  readonly #blocks: Blocks
  /** The multihashes, by `keyOf`. */
  #keys = new Set<string>()
  readonly #watches = new Set<AbortController>()

  constructor(database: Database, blocks: Blocks) {
    this.#database = database
    this.#blocks = blocks
  }

  async load(): Promise<void> {
    for await (const [key] of this.#database.entries(ACCEPTED_LOSS_PREFIX)) this.#keys.add(keyOf(multihashOfKey(key)))
  }

  get isEmpty(): boolean {
    return this.#keys.size === 0
  }

  has(cid: CID): boolean {
    return !this.isEmpty && this.#keys.has(keyOf(cid.multihash.bytes))
  }

  /**
   * True if the loss of a block is accepted, and the node cannot read it.
   *
   * @throws BucketError if a request to the bucket fails
   */
  async isLost(cid: CID): Promise<boolean> {
    if (!this.has(cid)) return false
    return !(await this.#blocks.has(cid)) || this.#blocks.store.isDamaged(cid.multihash.bytes)
  }

  /**
   * Returns a variant of {@link isLost} for one pin, which first tries to fetch each lost block, until one fetch fails.
   */
  skipper(options: AbortOptions & { offline?: boolean | undefined }): (cid: CID) => Promise<boolean> {
    let fetches = true
    return async (cid) => {
      if (!(await this.isLost(cid))) return false
      const fetch = (signal: AbortSignal, renew: () => void): Promise<number> =>
        this.#blocks.ensure(cid, { signal, onBacklogProgress: renew, offline: options.offline })
      if (fetches) await withDeadline(FETCH_TIMEOUT, options.signal, fetch).catch(() => (fetches = false))
      return this.isLost(cid)
    }
  }

  /** Replaces the list. Must not run concurrently with itself. */
  async replace(cids: readonly CID[]): Promise<void> {
    const keys = new Set(cids.map(({ multihash }) => keyOf(multihash.bytes)))
    const rowOf = (key: string): Buffer => acceptedLossKey(Buffer.from(key, 'latin1'))
    const added = Array.from(keys.difference(this.#keys), rowOf)
    const removed = Array.from(this.#keys.difference(keys), rowOf)
    if (added.length + removed.length === 0) return this.#dropDamaged(cids)
    const previous = this.#keys
    // The list changes before the write, because the search for incomplete pins must already see it.
    this.#keys = keys
    try {
      if (removed.length > 0) await this.#blocks.store.markUnknownLoss()
      await this.#database.write([
        ...added.map((key): Change => ({ type: 'put', key, value: Buffer.alloc(0) })),
        ...removed.map((key): Change => ({ type: 'del', key }))
      ])
    } catch (err) {
      this.#keys = previous
      throw err
    }
    for (const watch of this.#watches) watch.abort()
    await this.#dropDamaged(cids)
  }

  /**
   * Drops the damaged blocks among the accepted losses. The index otherwise keeps the damaged blocks of a bucket,
   * because they might become readable again, and the bucket would stay faulty. A failed read or request drops nothing.
   */
  async #dropDamaged(cids: readonly CID[]): Promise<void> {
    const { store } = this.#blocks
    for (const { multihash } of cids) await store.dropIfDamaged(multihash.bytes)
  }

  watch(): LossWatch {
    const controller = new AbortController()
    this.#watches.add(controller)
    return { signal: controller.signal, [Symbol.dispose]: () => void this.#watches.delete(controller) }
  }
}
