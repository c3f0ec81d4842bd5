import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { withDeadline, WorkerStats } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Blocks } from '../dag/blocks.ts'
import { rawCid } from '../store/hashes.ts'
import { messageOf } from '../errors.ts'
import type { Pins } from './pins.ts'

/** Pause after a search for incomplete pins, as a multiple of its duration. */
const PAUSE_FACTOR = 4
/** Maximum number of CIDs in a log line. */
const LOGGED_CIDS = 5

export interface BlockRepairInit {
  /**
   * Milliseconds without a block from other nodes, after which the pins of the lost blocks are marked as incomplete.
   *
   * @default 5000
   */
  fetchTimeout?: number
}

export interface BlockRepairComponents {
  blocks: Blocks
  pins: Pick<Pins, 'markIncomplete'>
  log: (message: string) => void
}

/**
 * Fetches lost and unreadable blocks from other nodes. If that fails, marks their pins as incomplete, so that they
 * are not listed any more and the cluster pins them again.
 */
export class BlockRepair {
  readonly #components: BlockRepairComponents
  readonly #fetchTimeout: number
  readonly #stopping = new AbortController()
  readonly #stats = new WorkerStats('block-repair')
  #running: Promise<void> | undefined
  #isPending = false

  constructor(components: BlockRepairComponents, init: BlockRepairInit = {}) {
    this.#components = components
    this.#fetchTimeout = init.fetchTimeout ?? 5000
  }

  /** Starts to repair lost blocks, including the ones that were lost earlier. */
  start(): void {
    this.#stats.start()
    this.#components.blocks.store.onLost(() => this.#wake())
    this.#wake()
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#stats.stop()
    await this.#running
  }

  #wake(): void {
    this.#isPending = true
    if (!this.#stopping.signal.aborted) this.#running ??= this.#run()
  }

  async #run(): Promise<void> {
    try {
      while (this.#isPending) {
        this.#isPending = false
        const searchTime = await this.#stats.record(async () => {
          await this.#fetchLost()
          const began = performance.now()
          await this.#markPins()
          return performance.now() - began
        }, this.#stopping.signal)
        // Each search reads all pins, and a failing disk loses blocks all the time, so a pause limits the time spent
        // searching.
        await sleep(searchTime * PAUSE_FACTOR, undefined, {
          signal: this.#stopping.signal,
          ref: false
        })
      }
    } catch (err) {
      // The store keeps the list of lost blocks, so the next loss or start retries.
      if (!this.#stopping.signal.aborted) this.#components.log(`repair of lost blocks failed: ${messageOf(err)}`)
    } finally {
      this.#running = undefined
    }
  }

  async #fetchLost(): Promise<void> {
    const { blocks, log } = this.#components
    for await (const lost of blocks.store.lost()) {
      // An empty multihash stands for unknown blocks.
      const cids = lost.filter(({ length }) => length > 0).map(rawCid)
      const fetched = await this.#fetch(cids)
      if (cids.length > 0) {
        log(`blocks lost on disk: ${cids.length}, fetched from other nodes: ${fetched.length} (${summarize(cids)})`)
      }
      await blocks.store.clearLost(fetched.map(({ multihash }) => multihash.bytes))
      // If no block of this batch was fetched, peers are unlikely to store the remaining ones.
      if (fetched.length === 0) return
    }
  }

  /** @returns the CIDs of the blocks that are stored again */
  async #fetch(cids: readonly CID[]): Promise<CID[]> {
    const { blocks } = this.#components
    const stopped = this.#stopping.signal
    await withDeadline(this.#fetchTimeout, stopped, (signal, renew) => {
      // Each block adds a listener.
      setMaxListeners(0, signal)
      return Promise.allSettled(cids.map((cid) => blocks.ensure(cid, { signal, onBacklogProgress: renew })))
    })
    stopped.throwIfAborted()
    await blocks.store.flush()
    const isStored = await Promise.all(cids.map((cid) => blocks.has(cid)))
    return cids.filter((_, i) => isStored[i])
  }

  async #markPins(): Promise<void> {
    const { store } = this.#components.blocks
    let isMarked = false
    // The list is a snapshot: blocks lost from now on are handled in the next round.
    for await (const lost of store.lost()) {
      if (!isMarked) await this.#markIncomplete()
      isMarked = true
      await store.clearLost(lost)
    }
  }

  async #markIncomplete(): Promise<void> {
    const { pins, log } = this.#components
    const first: CID[] = []
    let count = 0
    for await (const cid of pins.markIncomplete({ signal: this.#stopping.signal })) {
      if (count++ < LOGGED_CIDS) first.push(cid)
    }
    if (count > 0)
      log(
        `pins with missing blocks are treated as unpinned until they are pinned again: ${count} (${summarize(first)})`
      )
  }
}

function summarize(cids: readonly CID[]): string {
  return cids.slice(0, LOGGED_CIDS).join(' ')
}
