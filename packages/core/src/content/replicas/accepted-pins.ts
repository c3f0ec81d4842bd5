/**
 * Distinguishes content that was never stored, such as a mistyped CID, from content that is lost. That takes two kinds
 * of evidence, which peers report with their holdings (docs/dev/spec/wire.md#28-holdings-and-release):
 *
 * - A trusted peer has accepted the pin by CID, when it was not in the pinset. The report names the peers that the pin
 *   was allocated to.
 * - Each of those peers reports that it has never completed the pin (`Holdings.unfetched`), and is still the
 *   incarnation that the trusted peer has seen. A peer that has lost its datastore cannot know what it has completed.
 *
 * A report of damage, or of `LostPins`, overrides both. Any pin without both counts as stored, so the loss of either
 * piece of evidence can only cause a false alarm.
 */
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isPinnedEverywhere, Ledger, LedgerMap } from '../../state/index.ts'
import type { LedgerStore, PinState } from '../../state/index.ts'
import { MAX_LISTED_HOLDINGS } from '../../tracker/index.ts'
import { replicationStateOf } from './holders.ts'
import type { Holders } from './holders.ts'
import type { AcceptedGroup, ClusterHoldings } from './interface.ts'
import type { PastHolders } from './never-stored.ts'

export interface AcceptedPinsComponents {
  log: Logger
  state: Pick<PinState, 'get'>
  records: Pick<Records, 'getMany'>
  datastore: LedgerStore
  /** Peers that store the pins for every peer. */
  everywhere(): readonly PeerId[]
  /** The incarnation in the ping of a peer. A peer can get a pin before its first holdings report. */
  incarnationOf: (peer: PeerId) => string | undefined
}

/** The pins that this peer has accepted by CID, until one of their replicas is complete. */
export class AcceptedPins implements Startable {
  readonly #components: AcceptedPinsComponents
  /** The allocated peers of each pin, as `PEER/INCARNATION` separated by spaces, by pin key. */
  readonly #pins: LedgerMap
  /** Keys that the last review has found complete or absent. */
  #ending = new Set<string>()
  #incarnation: string | undefined

  constructor(components: AcceptedPinsComponents) {
    this.#components = components
    this.#pins = new LedgerMap({
      ledger: new Ledger(components.datastore, 'accepted'),
      max: MAX_LISTED_HOLDINGS,
      onError: (err) => components.log.debug(`could not save the accepted pins: ${messageOf(err)}`)
    })
  }

  /** The incarnation of this peer, for its ping and its holdings report; undefined before the start. */
  get incarnation(): string | undefined {
    return this.#incarnation
  }

  async start(): Promise<void> {
    const id = await new Ledger(this.#components.datastore, 'incarnation').id()
    // The ID is shortened, because reports repeat it for each group of accepted pins.
    this.#incarnation = id.slice(0, 8)
    await this.#pins.load()
  }

  stop(): Promise<void> {
    return this.#pins.save()
  }

  /**
   * Records a CID that is not in the pinset, before any other peer can see its pin.
   *
   * @param write - adds the pin
   */
  async accept(cid: CID, write: () => Promise<Pin>): Promise<Pin> {
    const key = pinKey(cid)
    this.#pins.set(key)
    this.#ending.delete(key)
    try {
      const pin = await write()
      this.#addHolders(key, pin)
      return pin
    } catch (err) {
      this.#pins.delete(key)
      throw err
    }
  }

  /** Lists the accepted pins, grouped by their allocated peers, for this peer's holdings report. */
  list(): AcceptedGroup[] {
    const groups = Map.groupBy(this.#pins.keys(), (key) => this.#pins.get(key) ?? '')
    return Array.from(groups, ([holders, keys]) => ({ ...parseHolders(holders), keys }))
  }

  /**
   * Drops the pins that are complete or removed, and saves the others. A pin is dropped only after two consecutive
   * calls find it in that state, because a peer that has not received the pin yet does not report it as missing.
   */
  async review(holders: Holders, options: AbortOptions): Promise<void> {
    await this.#dropMeasured(options)
    const ending = new Set<string>()
    const incomplete = new Set<string>()
    for (const key of this.#pins.keys()) {
      const pin = await this.#components.state.get(pinKeyToCid(key), options)
      if (pin !== undefined && holders.replicasOf(pin, key).held.length === 0) {
        this.#addHolders(key, pin)
        incomplete.add(key)
      } else if (this.#ending.has(key)) this.#pins.delete(key)
      else ending.add(key)
    }
    this.#ending = ending
    await this.#pins.save((key) => incomplete.has(key))
  }

  /**
   * Drops the pins with a recorded size, which proves that a peer has completed them. That peer cannot report so
   * itself if its whole machine returns to a snapshot, which keeps its incarnation.
   */
  async #dropMeasured(options: AbortOptions): Promise<void> {
    const keys = [...this.#pins.keys()]
    const sizes = keys.length === 0 ? [] : await this.#components.records.getMany(SIZES, keys, options)
    for (const [i, key] of keys.entries()) if (sizes[i] !== undefined) this.#pins.delete(key)
  }

  #addHolders(key: string, pin: Pin): void {
    const text = this.#pins.get(key)
    if (text === undefined) return
    const known = parseHolders(text)
    const allocated = isPinnedEverywhere(pin) ? this.#components.everywhere() : (pin.allocations ?? [])
    const peers = [...new Set([...known.peers, ...allocated])].sort()
    const firstIncarnationOf = (peer: PeerId): string =>
      known.incarnations[known.peers.indexOf(peer)] || (this.#components.incarnationOf(peer) ?? '')
    this.#pins.set(key, peers.map((peer) => `${peer}/${firstIncarnationOf(peer)}`).join(' '))
  }
}

/**
 * Selects the pins that were never stored. The result includes pins that no peer is known to hold while a report is
 * outstanding, so that a new pin raises no alarm. The `replicas` check is `unknown` for such pins.
 *
 * @param keys - keys of the pinset
 */
export async function findNeverStored(
  state: Pick<PinState, 'get'>,
  holders: Holders,
  keys: readonly string[]
): Promise<string[]> {
  const found: string[] = []
  for (const key of keys) {
    const pin = await state.get(pinKeyToCid(key))
    const { isNeverStored, held = [], unknown = [] } = pin === undefined ? {} : holders.replicasOf(pin, key)
    if (isNeverStored === true || (held.length === 0 && unknown.length > 0)) found.push(key)
  }
  return found
}

export interface UnfetchedSources {
  consensus: { readonly state: Pick<PinState, 'get'> }
  holdings: Pick<ClusterHoldings, 'latest' | 'lastMissing'>
  records: Pick<Records, 'getMany'>
}

/**
 * Selects the unavailable pins that may never have been stored. The reports of the peers that are up allow that, and no
 * peer has recorded a size, which each does within seconds of completing a pin. Such a pin still counts as lost.
 *
 * @param trusted - the peers whose last reports count
 * @param options - `only` restricts the search to one key of the pinset
 * @returns keys of the pinset
 */
export async function findUnfetched(
  { consensus, holdings, records }: UnfetchedSources,
  trusted: readonly PeerId[],
  { only, ...options }: AbortOptions & { only?: string }
): Promise<string[]> {
  const holders = holdings.latest()
  const reports = [...holders.reliable().values()].filter((each) => each.node === 'up')
  const accepted = reports.flatMap((each) => [...(each.accepted?.keys() ?? [])])
  const lacked = trusted.flatMap((peer) => [...holdings.lastMissing(peer)])
  const keys = new Set([...accepted, ...lacked].filter((key) => only === undefined || key === only))
  const found: string[] = []
  for (const key of keys.values().take(MAX_LISTED_HOLDINGS)) {
    const pin = await consensus.state.get(pinKeyToCid(key), options)
    if (pin?.type !== 'pin' || replicationStateOf(holders.replicasOf(pin, key), true) !== 'unavailable') continue
    const wasStored = reports.some(
      ({ missing, unfetched, damaged, lost }) =>
        damaged?.has(key) || lost?.has(key) || (missing.has(key) && !unfetched?.has(key))
    )
    if (!wasStored) found.push(key)
  }
  const sizes = await records.getMany(SIZES, found, options)
  return found.filter((_, i) => sizes[i] === undefined)
}

function parseHolders(text: string): PastHolders {
  const pairs = text === '' ? [] : text.split(' ').map((pair) => pair.split('/'))
  return { peers: pairs.map(([peer = '']) => peer), incarnations: pairs.map(([, incarnation = '']) => incarnation) }
}
