import { cidToText, parseCid, Time } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { withPin } from '@ipfs-cluster/dag'
import type { Consensus } from '../../consensus/interface.ts'
import type { Block, IpfsConnector } from '../../ipfs/interface.ts'
import { isPinnedAs } from '../../ipfs/pin-status.ts'
import type { PutBlocksOptions } from '../../members/member.ts'
import { operationFor } from '../../tracker/index.ts'
import type { PinState } from '../../state/interface.ts'
import type { ClusterEvents } from '../../members/events.ts'
import { PROVISIONAL_PIN_CHECK_INTERVAL, PROVISIONAL_PIN_TIMEOUT } from '../../operations/pin/defaults.ts'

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
  consensus: Pick<Consensus, 'progress' | 'quorum' | 'leader'>
  /** True if a peer that was last known to be up at that time is offline, and may still return. */
  isDown(peer: PeerId, since: Time): boolean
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

interface ProvisionalPin {
  /** The peers whose adds may have pinned the content. */
  readonly uploaders: ReadonlySet<PeerId>
  readonly since: Time
  /** On the clock `performance.now()`. */
  expiresAt: number
}

/**
 * Stores added blocks in the IPFS node of this peer, and pins their roots there at once, so that garbage collection
 * does not remove them before the cluster pins them. If it never does, because the add failed elsewhere, the
 * provisional pin is removed after a timeout. Provisional pins are recorded on disk,
 * so that they are also removed after a restart.
 *
 * The timeout pauses while the pin could not have arrived, for example in a partition. The add may have succeeded, and
 * this peer may have the only replica.
 */
export class ProvisionalPins implements Startable {
  readonly #components: ProvisionalPinsComponents
  readonly #timeout: number
  readonly #interval: number
  /** By the text of the CID. */
  readonly #pins = new Map<string, ProvisionalPin>()
  readonly #check: RepeatingTask
  #unsubscribe: (() => void) | undefined

  constructor(components: ProvisionalPinsComponents, init: ProvisionalPinsInit = {}) {
    const { timeout = PROVISIONAL_PIN_TIMEOUT, interval = PROVISIONAL_PIN_CHECK_INTERVAL } = init
    this.#components = components
    this.#timeout = timeout
    this.#interval = interval
    this.#check = new RepeatingTask({
      name: 'provisional-pins',
      interval,
      delay: interval,
      run: (signal) => this.#checkAll({ signal }),
      onError: (err) => components.log.warn(`could not check provisional pins: ${messageOf(err)}`)
    })
  }

  async afterStart(): Promise<void> {
    for await (const entries of this.#components.datastore.entries({ prefix: KEY_PREFIX })) {
      for (const { key, value } of entries)
        this.#add(key.slice(KEY_PREFIX.length), Buffer.from(value).toString().split(' '))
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
    return this.#pins.size > 0 && this.#pins.has(cidToText(cid))
  }

  /** Stores blocks, and pins those with `pin` set. */
  async putBlocks(
    blocks: AsyncIterable<Block> | Iterable<Block>,
    { uploader = this.#components.peerId, ...options }: PutBlocksOptions = {}
  ): Promise<void> {
    await this.#components.ipfs.putBlocks(this.#recordPins(blocks, uploader, options), options)
  }

  async *#recordPins(
    blocks: AsyncIterable<Block> | Iterable<Block>,
    uploader: PeerId,
    options: AbortOptions
  ): AsyncGenerator<Block, void, undefined> {
    for await (const block of blocks) {
      if (block.pin !== true) yield block
      else yield withPin(block, await this.#record(block.cid, uploader, options))
    }
  }

  /** @returns false if the IPFS node has pinned the CID already; that pin must not be removed later */
  async #record(cid: CID, uploader: PeerId, options: AbortOptions): Promise<boolean> {
    const text = cidToText(cid)
    const status = await this.#components.ipfs.pinStatus({ cid, maxDepth: RECURSIVE }, options)
    if (isPinnedAs(status, RECURSIVE) && !this.#pins.has(text)) return false
    const { uploaders } = this.#add(text, [...(this.#pins.get(text)?.uploaders ?? []), uploader])
    await this.#components.datastore.put(KEY_PREFIX + text, Buffer.from([...uploaders].join(' ')), { sync: true })
    return true
  }

  #add(text: string, uploaders: readonly PeerId[]): ProvisionalPin {
    const pin = { uploaders: new Set(uploaders), since: Time.now(), expiresAt: performance.now() + this.#timeout }
    this.#pins.set(text, pin)
    return pin
  }

  /** True if an uploader may have committed a pin that this peer cannot receive now. */
  #mayLackPin({ uploaders, since }: ProvisionalPin): boolean {
    const { consensus, peerId } = this.#components
    // A Raft leader has all committed changes, whichever peer made them.
    if (consensus.quorum !== undefined) return consensus.leader === undefined
    const isBehind = (consensus.progress?.missing ?? 0) > 0
    return uploaders.values().some((peer) => peer !== peerId && (isBehind || this.#components.isDown(peer, since)))
  }

  async #checkAll(options: AbortOptions): Promise<void> {
    for (const [text, pin] of this.#pins) {
      options.signal?.throwIfAborted()
      if (await this.#isPinned(parseCid(text), options)) await this.#forget(text)
      else if (this.#mayLackPin(pin)) pin.expiresAt += this.#interval
      else if (pin.expiresAt <= performance.now()) await this.#unpin(text, options)
    }
  }

  /** True as well for a pin that cannot be decoded. */
  async #isPinned(cid: CID, options: AbortOptions): Promise<boolean> {
    const { state } = this.#components
    const pin = await state.get(cid, options)
    return pin === undefined ? state.has(cid, options) : this.#isForThisPeer(pin)
  }

  #onPin(pin: Pin): void {
    const text = this.#pins.size === 0 ? '' : cidToText(pin.cid)
    if (!this.#pins.has(text) || !this.#isForThisPeer(pin)) return
    // After a failed write, the next check after a restart finds the pin.
    this.#forget(text).catch((err: unknown) => this.#components.log.debug(`${text}: ${messageOf(err)}`))
  }

  /** Leaves the pin to the pin tracker. */
  async #forget(text: string): Promise<void> {
    this.#pins.delete(text)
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
