/**
 * Protects added blocks from garbage collection until the cluster pins them, with a provisional pin in the IPFS node of
 * this peer.
 *
 * States: a provisional pin passes to the pin tracker when the pin of the cluster arrives. If it never does, because
 * the add failed elsewhere, it is removed after a timeout.
 *
 * Invariant: the timeout pauses while the pin could not have arrived, for example in a partition. The add may have
 * succeeded, and this peer may store the only replica.
 *
 * Restart: provisional pins are in a ledger, and their timeout starts again.
 */
import { cidToText, emptyPin, parseCid, Time } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { pinKey } from '../../state/codec/index.ts'
import { withPin } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import type { Freshness } from '../../consensus/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { Block, IpfsConnector } from '../../ipfs/interface.ts'
import { isPinnedAs } from '../../ipfs/pin-status.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { PutBlocksOptions } from '../../members/member.ts'
import { PROVISIONAL_PIN_CHECK_INTERVAL, PROVISIONAL_PIN_TIMEOUT } from '../../operations/pin/defaults.ts'
import { Ledger } from '../../state/index.ts'
import type { LedgerStore } from '../../state/index.ts'
import type { PinState } from '../../state/interface.ts'
import { operationFor } from '../../tracker/index.ts'
import type { LocalTrash } from '../../tracker/trash/local-trash.ts'
import type { Controller } from '../runtime/index.ts'

/** Depth of a recursive pin. */
const RECURSIVE = -1

/** Maximum number of provisional pins that one report of the holdings examines. */
const MAX_LISTED = 200

/** Maximum number of uploads that need no provisional pin, and are remembered until the pin of the cluster arrives. */
const MAX_REPEATED = 10_000

export interface ProvisionalPinsComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'get' | 'lookup'>
  ipfs: Pick<IpfsConnector, 'putBlocks' | 'pinStatus' | 'findPins'>
  localTrash: Pick<LocalTrash, 'get' | 'beforePin' | 'discard'>
  datastore: LedgerStore
  events: EventSource<ClusterEvents>
  consensus: Pick<Consensus, 'quorum'>
  freshness: Pick<Freshness, 'whyStale'>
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
  /** Time of the last check, on the clock `performance.now()`. */
  checkedAt: number
  /** Milliseconds left until the timeout. */
  timeLeft: number
}

export class ProvisionalPins implements Controller, Startable {
  readonly name = 'provisional-pins'
  readonly isLocal = true
  readonly resyncInterval: number
  readonly #components: ProvisionalPinsComponents
  readonly #ledger: Ledger
  readonly #timeout: number
  /** The provisional pins, keyed by CID text. */
  readonly #pins = new Map<string, ProvisionalPin>()
  /** The uploaded roots that the IPFS node had pinned already, as CID text. */
  readonly #repeated = new LRUCache<string, true>({ maxSize: MAX_REPEATED, sizeCalculation: () => 1 })
  #unsubscribe: (() => void) | undefined

  constructor(components: ProvisionalPinsComponents, init: ProvisionalPinsInit = {}) {
    const { timeout = PROVISIONAL_PIN_TIMEOUT, interval = PROVISIONAL_PIN_CHECK_INTERVAL } = init
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'added')
    this.#timeout = timeout
    this.resyncInterval = interval
  }

  async afterStart(): Promise<void> {
    for await (const [text, uploaders] of this.#ledger.entries()) this.#add(text, uploaders.split(' '))
    this.#unsubscribe = this.#components.events.on('pin:put', ({ pin }) => this.#onPin(pin))
  }

  beforeStop(): void {
    this.#unsubscribe?.()
  }

  keys(): string[] {
    return [...this.#pins.keys()]
  }

  async reconcile(text: string, { signal }: AbortOptions): Promise<void> {
    const isPinned = await this.#isPinned(parseCid(text), { signal })
    const pin = this.#pins.get(text)
    if (pin === undefined) return
    const now = performance.now()
    // The checks begin only when the peer is ready, which can take long, so one check counts two intervals at most.
    const elapsed = Math.min(now - pin.checkedAt, 2 * this.resyncInterval)
    pin.checkedAt = now
    if (isPinned) return this.#forget(text)
    if (this.#mayLackPin(pin)) return
    pin.timeLeft -= elapsed
    if (pin.timeLeft <= 0) await this.#discard(text, { signal })
  }

  /** True if a CID has a provisional pin. */
  has(cid: CID): boolean {
    return this.#pins.size > 0 && this.#pins.has(cidToText(cid))
  }

  /** True if an upload has sent a CID as its root, and the pin of the cluster has not arrived since. */
  isUploaded(cid: CID): boolean {
    return this.has(cid) || (this.#repeated.size > 0 && this.#repeated.has(cidToText(cid)))
  }

  /** Returns the keys of the pins of other peers that the IPFS node holds provisionally. These are replicas too. */
  async listReplicas(options: AbortOptions): Promise<string[]> {
    const { state, ipfs } = this.#components
    const cids: string[] = []
    for (const text of [...this.#pins.keys().take(MAX_LISTED)]) {
      const pin = await state.lookup(parseCid(text), options)
      if (typeof pin === 'object' && !this.#isForThisPeer(pin)) cids.push(text)
    }
    const pinned = cids.length === 0 ? [] : await ipfs.findPins('recursive', cids, { ...options, onRefused: () => {} })
    return Array.from(pinned, (text) => pinKey(parseCid(text)))
  }

  /** Stores blocks, and pins the blocks with `pin` set. */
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

  /**
   * Records a provisional pin.
   *
   * @returns false if the IPFS node has pinned the CID already; that pin must not be removed later
   */
  async #record(cid: CID, uploader: PeerId, options: AbortOptions): Promise<boolean> {
    const text = cidToText(cid)
    const { ipfs, localTrash } = this.#components
    // The pin of trashed content does not protect the blocks, because it can be purged during the upload.
    const isTrash = (await localTrash.get(pinKey(cid))) !== undefined
    const status = await ipfs.pinStatus({ cid, maxDepth: RECURSIVE }, options)
    if (isPinnedAs(status, RECURSIVE) && !isTrash && !this.#pins.has(text)) {
      this.#repeated.set(text, true)
      return false
    }
    const { uploaders } = this.#add(text, [...(this.#pins.get(text)?.uploaders ?? []), uploader])
    await this.#ledger.put(text, [...uploaders].join(' '))
    await localTrash.beforePin(emptyPin(cid), options)
    return true
  }

  #add(text: string, uploaders: readonly PeerId[]): ProvisionalPin {
    const pin = {
      uploaders: new Set(uploaders),
      since: Time.now(),
      checkedAt: performance.now(),
      timeLeft: this.#timeout
    }
    this.#pins.set(text, pin)
    return pin
  }

  /** True if an uploader may have committed a pin that this peer cannot receive now. */
  #mayLackPin({ uploaders, since }: ProvisionalPin): boolean {
    const { consensus, freshness, peerId } = this.#components
    const isBehind = freshness.whyStale('pinset') !== undefined
    // A Raft leader stores all committed changes, whichever peer made them.
    if (consensus.quorum !== undefined) return isBehind
    return uploaders.values().some((peer) => peer !== peerId && (isBehind || this.#components.isDown(peer, since)))
  }

  /** True if the pinset allocates a CID to this peer, or if its pin cannot be decoded. */
  async #isPinned(cid: CID, options: AbortOptions): Promise<boolean> {
    const { state } = this.#components
    const pin = await state.lookup(cid, options)
    return pin === 'damaged' || (pin !== undefined && this.#isForThisPeer(pin))
  }

  #onPin(pin: Pin): void {
    const text = this.#pins.size + this.#repeated.size === 0 ? '' : cidToText(pin.cid)
    this.#repeated.delete(text)
    if (!this.#pins.has(text) || !this.#isForThisPeer(pin)) return
    // After a failed write, the next check after a restart finds the pin.
    this.#forget(text).catch((err: unknown) => this.#components.log.debug(`${text}: ${messageOf(err)}`))
  }

  /** Leaves the pin to the pin tracker. */
  async #forget(text: string): Promise<void> {
    this.#pins.delete(text)
    await this.#ledger.delete(text)
  }

  async #discard(text: string, options: AbortOptions): Promise<void> {
    const { state, ipfs } = this.#components
    const cid = parseCid(text)
    const pin = await state.get(cid, options)
    if (pin !== undefined) {
      // This may be the only replica. The record stays until the tracker has unpinned it.
      const status = await ipfs.pinStatus({ cid, maxDepth: RECURSIVE }, { ...options, incomplete: true })
      if (isPinnedAs(status, RECURSIVE)) this.#components.release(pin)
      else await this.#forget(text)
      return
    }
    await this.#components.localTrash.discard(cid, options)
    this.#components.log.info(`${text} was added but never pinned here: releasing its blocks for garbage collection`)
    await this.#forget(text)
  }

  #isForThisPeer(pin: Pin): boolean {
    return operationFor(pin, this.#components.peerId) === 'pin'
  }
}
