import type { PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { Ledger, LedgerMap } from '../../state/index.ts'
import type { LedgerStore, PinState } from '../../state/index.ts'
import { MAX_LISTED_HOLDINGS } from '../../tracker/index.ts'
import type { Holders } from './holders.ts'
import { entriesOf } from './never-stored.ts'

export interface CompletedPinsComponents {
  log: Logger
  state: Pick<PinState, 'get'>
  records: Pick<Records, 'getMany'>
  events: EventSource<{ 'pin:delete': { cid: CID } }>
  datastore: LedgerStore
  /** The trusted members, including those that are down. */
  everyPeer(): readonly PeerId[]
}

/**
 * The pins that this peer has seen complete, while another peer may still have them among its `AcceptedPins`. That peer
 * may be down now, and return after the replicas are lost. This peer therefore reports that the content was stored once.
 */
export class CompletedPins implements Startable {
  readonly #components: CompletedPinsComponents
  readonly #pins: LedgerMap
  /** Keys that no peer needed at the last review. */
  #ending = new Set<string>()
  #unsubscribe: (() => void) | undefined

  constructor(components: CompletedPinsComponents) {
    this.#components = components
    this.#pins = new LedgerMap({
      ledger: new Ledger(components.datastore, 'completed'),
      max: MAX_LISTED_HOLDINGS,
      onError: (err) => components.log.debug(`could not save the completed pins: ${messageOf(err)}`)
    })
  }

  start(): Promise<void> {
    // If the content of a removed pin is lost, `LostPins` takes over.
    this.#unsubscribe ??= this.#components.events.on('pin:delete', ({ cid }) => {
      if (this.#pins.size > 0) this.delete(pinKey(cid))
    })
    return this.#pins.load()
  }

  stop(): Promise<void> {
    this.#unsubscribe?.()
    this.#unsubscribe = undefined
    return this.#pins.save()
  }

  add(key: string): void {
    this.#pins.set(key)
  }

  has(key: string): boolean {
    return this.#pins.get(key) !== undefined
  }

  delete(key: string): void {
    this.#pins.delete(key)
    this.#ending.delete(key)
  }

  /** Lists the keys, for this peer's holdings report. */
  list(): string[] {
    return this.#pins.keys()
  }

  /**
   * Drops the pins with a recorded size, which is better evidence, and the pins that no trusted peer lists as accepted
   * in two consecutive calls. One call is not enough, because its reports can be older than the pin. Saves the others.
   */
  async review(holders: Holders, options: AbortOptions): Promise<void> {
    const keys = this.list()
    if (keys.length === 0) return
    const { state, records } = this.#components
    const sizes = await records.getMany(SIZES, keys, options)
    const haveAllReported = this.#components.everyPeer().every((peer) => holders.peers.get(peer)?.node === 'up')
    const ending = new Set<string>()
    for (const [i, key] of keys.entries()) {
      const isNeeded = !haveAllReported || entriesOf(holders.peers, key).length > 0
      // Only a plain pin can have been accepted by CID.
      const isUseful = sizes[i] === undefined && (await state.get(pinKeyToCid(key), options))?.type === 'pin'
      if (!isUseful || (!isNeeded && this.#ending.has(key))) this.#pins.delete(key)
      else if (!isNeeded) ending.add(key)
    }
    this.#ending = ending
    await this.#pins.save((key) => !ending.has(key))
  }
}
