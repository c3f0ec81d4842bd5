import type { Pin } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { messageOf, RepeatingTask, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { SIZES } from '../../consensus/records/index.ts'
import { isPinKey, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isRequested } from '../../state/index.ts'
import type { SizesComponents } from './interface.ts'

/** Milliseconds between two writes. */
const WRITE_INTERVAL = 1000

/** Milliseconds for which a peer waits for each peer before it. */
const TAKEOVER_AFTER = 3000

/** Milliseconds until the first search for sizes without a pin, and between searches. A crash leaves such sizes. */
const SWEEP = { delay: 10 * 60_000, interval: 6 * 3_600_000, isScan: true }

/** Maximum number of updates that wait in memory. Further updates are dropped. */
const MAX_PENDING = 100_000

const BATCH_SIZE = 5000

interface Update {
  /** Undefined if the size is only to be removed. */
  readonly bytes?: number | undefined
  /** True if the pin may no longer exist. */
  readonly isInDoubt?: boolean
  /** True to drop the size if the CID has no request. A request that arrives later would escape the quota check. */
  readonly needsOwner?: boolean
  /** The due time, on the clock of `performance.now`. */
  readonly dueAt: number
}

/**
 * Writes sizes in batches, and removes them with their pins. Of the peers with the same update, the coordinator writes
 * it first.
 */
export class SizeRecorder {
  readonly #components: SizesComponents
  /** The pending updates, keyed by pin key. */
  readonly #pending = new Map<string, Update>()
  readonly #inOrder = pLimit(1)
  readonly #tasks: readonly RepeatingTask[]
  readonly #onError = (err: unknown): void => {
    const { log, records } = this.#components
    log[records.tracksRequests ? 'warn' : 'debug'](`could not record the sizes of pins: ${messageOf(err)}`)
  }
  #subscriptions: (() => void)[] = []

  constructor(components: SizesComponents) {
    this.#components = components
    this.#tasks = [
      new RepeatingTask({
        name: 'size-writes',
        queue: () => ({ queued: this.#pending.size }),
        interval: WRITE_INTERVAL,
        run: () => this.flush(),
        onError: this.#onError
      }),
      new RepeatingTask({
        name: 'size-sweep',
        ...SWEEP,
        run: (signal) => this.#sweep({ signal }),
        onError: this.#onError
      })
    ]
  }

  start(): void {
    const { events, records } = this.#components
    this.#subscriptions = [
      events.on('pin:delete', ({ cid }) => this.#verify(pinKey(cid))),
      // Another peer can remove a size before it receives a new pin for the CID, so the size is restored if it is
      // needed.
      records.events.on('change', ({ key, before, after }) => {
        const removed = after === undefined ? SIZES.idOf(key) : undefined
        if (removed !== undefined) this.#verify(removed, SIZES.decode(key, before)?.bytes)
      })
    ]
    void startAll(this.#tasks)
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#subscriptions.splice(0)) unsubscribe()
    await stopAll(this.#tasks)
    await this.flush().catch(this.#onError)
  }

  /**
   * Queues a size to be written.
   *
   * @param key - a pin key
   * @param fetched - the pin whose fetch or measurement supplied the size. Its other allocated peers get the size too
   */
  record(key: string, bytes: number, fetched?: Pin): void {
    const dueAt = fetched === undefined ? 0 : this.#dueAt(fetched.cid, fetched.allocations)
    // A pin can be removed just before its fetch ends.
    const isInDoubt = fetched !== undefined
    this.#queue(key, { bytes, isInDoubt, needsOwner: isInDoubt && isRequested(fetched), dueAt })
  }

  /** The number of recorded sizes and their sum, without the sizes that wait for their removal. */
  async total(): Promise<{ count: number; bytes: number }> {
    const { records } = this.#components
    const total = await records.index.sizes()
    const removed = await this.#filterUnpinned(
      [...this.#pending].flatMap(([key, { isInDoubt }]) => (isInDoubt ? key : []))
    )
    const sizes = removed.size === 0 ? [] : await records.getMany(SIZES, [...removed])
    for (const { bytes } of sizes.filter((size) => size !== undefined)) {
      total.count--
      total.bytes -= bytes
    }
    return total
  }

  /** True if a size waits to be written. */
  has(key: string): boolean {
    return this.#pending.get(key)?.bytes !== undefined
  }

  /** Writes the updates that are due. They stay queued if that fails. */
  async flush(): Promise<void> {
    if (this.#pending.size === 0 || this.#components.records.isFrozen) return
    await this.#inOrder(async () => {
      const now = performance.now()
      const due = [...this.#pending].filter(([, { dueAt }]) => dueAt <= now)
      while (due.length > 0) {
        const batch = due.splice(0, BATCH_SIZE)
        await this.#write(batch)
        for (const [key, update] of batch) if (this.#pending.get(key) === update) this.#pending.delete(key)
      }
    })
  }

  /** Removes the size if the CID has neither a pin nor a request. Otherwise, restores the size. */
  #verify(key: string, bytes: number | undefined = this.#pending.get(key)?.bytes): void {
    this.#queue(key, { bytes, isInDoubt: true, dueAt: isPinKey(key) ? this.#dueAt(pinKeyToCid(key), null) : 0 })
  }

  /** @param peers - the peers with the same update. Null or empty for all peers */
  #dueAt(cid: CID, peers: Pin['allocations']): number {
    return performance.now() + TAKEOVER_AFTER * this.#components.coordination.rank(cid, peers)
  }

  #queue(key: string, update: Update): void {
    if (this.#pending.size < MAX_PENDING || this.#pending.has(key)) this.#pending.set(key, update)
  }

  async #write(batch: readonly (readonly [string, Update])[]): Promise<void> {
    const { records, requests } = this.#components
    const keys = batch.map(([key]) => key)
    const [recorded, requested, unpinned] = await Promise.all([
      records.getMany(SIZES, keys),
      records.tracksRequests ? records.index.filterRequested(keys) : new Set(),
      this.#filterUnpinned(batch.filter(([, { isInDoubt }]) => isInDoubt).map(([key]) => key))
    ])
    const changes: Change[] = []
    const charges: Promise<void>[] = []
    for (const [i, [key, { bytes, needsOwner = false }]] of batch.entries()) {
      if (unpinned.has(key) && !requested.has(key)) {
        if (recorded[i] !== undefined) changes.push(SIZES.delete(key))
      } else if (bytes !== undefined && recorded[i] === undefined) {
        if (requested.has(key)) charges.push(requests.charge(key, bytes))
        else if (!needsOwner) changes.push(SIZES.put(key, { bytes }))
      }
    }
    await Promise.all([...charges, changes.length > 0 && records.change(changes)])
  }

  async #sweep(options: AbortOptions): Promise<void> {
    const { records, freshness } = this.#components
    if (freshness.whyStale('pinset', 'records') !== undefined) return
    for await (const batch of records.list(SIZES, options)) {
      for (const key of await this.#filterUnpinned(batch.map(([id]) => id))) this.#verify(key)
    }
  }

  async #filterUnpinned(keys: readonly string[]): Promise<Set<string>> {
    const pins = keys.length === 0 ? [] : await this.#components.consensus.state.getStored(keys)
    return new Set(keys).difference(new Set(pins.map(({ key }) => key)))
  }
}
