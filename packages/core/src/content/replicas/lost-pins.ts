import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { decodePin, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isReplicated, Ledger, LedgerMap } from '../../state/index.ts'
import type { LedgerStore, PinChange, PinState } from '../../state/index.ts'
import { MAX_LISTED_HOLDINGS } from '../../tracker/index.ts'
import type { Holders } from './holders.ts'

/** Milliseconds for which a removed pin stays on record. */
const RETENTION = 30 * 24 * 3_600_000

export interface LostPinsComponents {
  log: Logger
  state: Pick<PinState, 'get'>
  datastore: LedgerStore
  holders(): Holders
  /** True if this peer has completed a pin, which is allocated to it and is being removed. */
  wasStoredHere(removal: PinChange): boolean
}

/**
 * The pins that were removed while their content was unavailable. If such a CID is pinned again, it looks like a
 * mistyped one, which raises no alarm. This peer therefore reports that the content was stored once.
 */
export class LostPins implements Startable {
  readonly #components: LostPinsComponents
  /** The time of each removal in Unix milliseconds, by pin key. */
  readonly #pins: LedgerMap
  /** Keys that the last review has found with a replica. */
  #ending = new Set<string>()
  /** Keys of the removed pins that this peer has stored, until their unpins show whether it still did. */
  readonly #unpinning = new LRUCache<string, true>({ maxSize: MAX_LISTED_HOLDINGS, sizeCalculation: () => 1 })

  constructor(components: LostPinsComponents) {
    this.#components = components
    this.#pins = new LedgerMap({
      ledger: new Ledger(components.datastore, 'lost'),
      max: MAX_LISTED_HOLDINGS,
      onError: (err) => components.log.debug(`could not save the lost pins: ${messageOf(err)}`)
    })
  }

  start(): Promise<void> {
    return this.#pins.load()
  }

  stop(): Promise<void> {
    return this.#pins.save()
  }

  /** Lists the keys of the lost pins, for this peer's holdings report. */
  list(): string[] {
    return this.#pins.keys()
  }

  /**
   * Records the removed pins whose content is unavailable. Call it before the changes reach the pin trackers, whose
   * reports then omit the removed pins.
   */
  observe(changes: readonly PinChange[]): void {
    const removals = changes.filter(({ after }) => after === undefined)
    // A pin that returns before its unpin has ended leaves open whether the node has lost it.
    const returned =
      this.#unpinning.size === 0 ? [] : changes.filter(({ key, after }) => after && this.#unpinning.delete(key))
    for (const removal of removals) if (this.#components.wasStoredHere(removal)) this.#unpinning.set(removal.key, true)
    const holders = removals.length === 0 ? undefined : this.#components.holders()
    const lost = removals.filter((removal) => holders !== undefined && this.#isLost(removal, holders))
    this.#record([...lost, ...returned].map(({ key }) => key))
  }

  /**
   * Records a removed pin that the IPFS node has lost since the last report of the holdings.
   *
   * @param wasAbsent - true if the unpin has found no pin in the node
   */
  onUnpinned(cid: CID, wasAbsent: boolean): void {
    const key = pinKey(cid)
    if (this.#unpinning.delete(key) && wasAbsent) this.#record([key])
  }

  #record(keys: readonly string[]): void {
    for (const key of keys) this.#pins.set(key, String(Date.now()))
    if (keys.length > 0) void this.#pins.save()
  }

  /**
   * Drops the expired records, and the pins for which two consecutive calls find a replica. One call is not enough,
   * because a peer that lags does not report a new pin as missing.
   */
  async review(holders: Holders, options: AbortOptions): Promise<void> {
    const ending = new Set<string>()
    for (const key of this.#pins.keys()) {
      const pin = await this.#components.state.get(pinKeyToCid(key), options)
      const isOld = pin === undefined && Date.now() - Number(this.#pins.get(key)) > RETENTION
      const isStored = pin !== undefined && holders.replicasOf(pin, key).held.length > 0
      if (isOld || (isStored && this.#ending.has(key))) this.#pins.delete(key)
      else if (isStored) ending.add(key)
    }
    this.#ending = ending
  }

  /**
   * True if a removed pin was stored once, but no replica is left. A pin whose peers have not reported is not lost,
   * because it can be new or healthy.
   */
  #isLost({ key, before }: PinChange, holders: Holders): boolean {
    try {
      const pin = before && decodePin(before)
      if (pin === undefined || !isReplicated(pin)) return false
      const { held, presumed, unknown, isNeverStored } = holders.replicasOf(pin, key)
      return held.length + presumed.length + unknown.length === 0 && !isNeverStored
    } catch {
      // A pin that cannot be decoded has no known peers.
      return false
    }
  }
}
