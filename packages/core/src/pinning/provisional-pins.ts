import { cidToText, parseCid } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { withPin } from '@ipfs-cluster/dag'
import type { Block, IpfsConnector } from '../ipfs/interface.ts'
import { isPinnedAs } from '../ipfs/pin-status.ts'
import { operationFor } from '../pintracker/index.ts'
import type { PinState } from '../state/interface.ts'
import type { ClusterEvents } from '../events/index.ts'
import { PROVISIONAL_PIN_CHECK_INTERVAL, PROVISIONAL_PIN_TIMEOUT } from './defaults.ts'

const KEY_PREFIX = `${OWN_PREFIX}/added/`

/** Depth of a recursive pin. */
const RECURSIVE = -1

export interface ProvisionalPinsComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'get' | 'has'>
  ipfs: Pick<IpfsConnector, 'putBlocks' | 'pinStatus' | 'unpin'>
  datastore: Pick<Datastore, 'entries' | 'put' | 'delete'>
  events: EventSource<ClusterEvents>
  /** Hands a pin of the cluster that is allocated to other peers to the pin tracker, which releases it safely. */
  release(pin: Pin): void
}

export interface ProvisionalPinsInit {
  /**
   * Milliseconds until a provisional pin without a pin of the cluster is removed.
   *
   * @default 600,000
   */
  timeout?: number
  /**
   * Milliseconds between two checks.
   *
   * @default 60,000
   */
  interval?: number
}

/**
 * Stores added blocks in the IPFS node of this peer, and pins their roots there at once, so that garbage collection
 * does not remove them before the cluster pins them. If it never does, because the add failed elsewhere, the
 * provisional pin is removed after a timeout. Provisional pins are recorded on disk,
 * so that they are also removed after a restart.
 */
export class ProvisionalPins implements Startable {
  readonly #components: ProvisionalPinsComponents
  readonly #timeout: number
  /** Time of each provisional pin by CID, as of `performance.now()`. */
  readonly #pinnedAt = new Map<string, number>()
  readonly #check: RepeatingTask
  #unsubscribe: (() => void) | undefined

  constructor(components: ProvisionalPinsComponents, init: ProvisionalPinsInit = {}) {
    const { timeout = PROVISIONAL_PIN_TIMEOUT, interval = PROVISIONAL_PIN_CHECK_INTERVAL } = init
    this.#components = components
    this.#timeout = timeout
    this.#check = new RepeatingTask({
      interval,
      delay: interval,
      run: (signal) => this.#checkAll({ signal }),
      onError: (err) => components.log.warn(`could not check provisional pins: ${messageOf(err)}`)
    })
  }

  async afterStart(): Promise<void> {
    for await (const entries of this.#components.datastore.entries({ prefix: KEY_PREFIX })) {
      for (const { key } of entries) this.#pinnedAt.set(key.slice(KEY_PREFIX.length), performance.now())
    }
    this.#check.start()
    this.#unsubscribe = this.#components.events.on('pin:put', ({ pin }) => this.#onPin(pin))
  }

  async beforeStop(): Promise<void> {
    this.#unsubscribe?.()
    await this.#check.stop()
  }

  /** True if a CID has a provisional pin. */
  has(cid: CID): boolean {
    return this.#pinnedAt.size > 0 && this.#pinnedAt.has(cidToText(cid))
  }

  /** Stores blocks, and pins those with `pin` set. */
  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options: AbortOptions = {}): Promise<void> {
    await this.#components.ipfs.putBlocks(this.#recordPins(blocks, options), options)
  }

  async *#recordPins(
    blocks: AsyncIterable<Block> | Iterable<Block>,
    options: AbortOptions
  ): AsyncGenerator<Block, void, undefined> {
    for await (const block of blocks) {
      if (block.pin !== true) yield block
      else yield withPin(block, await this.#record(block.cid, options))
    }
  }

  /** @returns false if the IPFS node has pinned the CID already; that pin must not be removed later */
  async #record(cid: CID, options: AbortOptions): Promise<boolean> {
    const text = cidToText(cid)
    const status = await this.#components.ipfs.pinStatus({ cid, maxDepth: RECURSIVE }, options)
    if (isPinnedAs(status, RECURSIVE) && !this.#pinnedAt.has(text)) return false
    await this.#components.datastore.put(KEY_PREFIX + text, new Uint8Array(0), { sync: true })
    this.#pinnedAt.set(text, performance.now())
    return true
  }

  async #checkAll(options: AbortOptions): Promise<void> {
    const expired = performance.now() - this.#timeout
    for (const [text, pinnedAt] of this.#pinnedAt) {
      options.signal?.throwIfAborted()
      if (await this.#isPinned(parseCid(text), options)) await this.#forget(text)
      else if (pinnedAt <= expired) await this.#unpin(text, options)
    }
  }

  /** True as well for a pin that cannot be decoded. */
  async #isPinned(cid: CID, options: AbortOptions): Promise<boolean> {
    const { state } = this.#components
    const pin = await state.get(cid, options)
    return pin === undefined ? state.has(cid, options) : this.#isForThisPeer(pin)
  }

  #onPin(pin: Pin): void {
    const text = this.#pinnedAt.size === 0 ? '' : cidToText(pin.cid)
    if (!this.#pinnedAt.has(text) || !this.#isForThisPeer(pin)) return
    // After a failed write, the next check after a restart finds the pin.
    this.#forget(text).catch((err: unknown) => this.#components.log.debug(`${text}: ${messageOf(err)}`))
  }

  /** Leaves the pin to the pin tracker. */
  async #forget(text: string): Promise<void> {
    this.#pinnedAt.delete(text)
    await this.#components.datastore.delete(KEY_PREFIX + text)
  }

  async #unpin(text: string, options: AbortOptions): Promise<void> {
    const { state, ipfs } = this.#components
    const cid = parseCid(text)
    const pin = await state.get(cid, options)
    if (pin !== undefined) {
      // This may be the only replica. The record stays until the tracker has unpinned it.
      if (isPinnedAs(await ipfs.pinStatus({ cid, maxDepth: RECURSIVE }, options), RECURSIVE))
        this.#components.release(pin)
      else await this.#forget(text)
      return
    }
    await ipfs.unpin(cid, options)
    this.#components.log.info(`${text} was added but never pinned here: releasing its blocks for garbage collection`)
    await this.#forget(text)
  }

  #isForThisPeer(pin: Pin): boolean {
    return operationFor(pin, this.#components.peerId) === 'pin'
  }
}
