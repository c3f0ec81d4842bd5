import { isHeld } from '@ipfs-cluster/api'
import type { PeerId, Pin, ReplicaStatus } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isPinnedEverywhere, Ledger, LedgerMap } from '../../state/index.ts'
import type { LedgerStore, PinState } from '../../state/index.ts'
import { MAX_LISTED_HOLDINGS } from '../../tracker/index.ts'
import type { CompletedPins } from './completed-pins.ts'
import { replicationStateOf } from './holders.ts'
import type { HolderState } from './holder-state.ts'
import type { Holders } from './holders.ts'
import type { AcceptedGroup, ClusterHoldings } from './interface.ts'
import { entriesOf, LACKING, mergeHolders } from './never-stored.ts'
import type { PastHolders } from './holder-state.ts'

/** Number of entries from which no more are copied from other peers, so that this peer can still accept pins. */
const MAX_COPIED = MAX_LISTED_HOLDINGS / 2

export interface AcceptedPinsComponents {
  log: Logger
  peerId: PeerId
  /** A follower gets no reports of the trusted peers, so it could never drop its `CompletedPins`. */
  isFollower: boolean
  state: Pick<PinState, 'get'>
  records: Pick<Records, 'getMany'>
  datastore: LedgerStore
  completed: Pick<CompletedPins, 'add' | 'has' | 'delete'>
  /** Peers that store the pins for every peer. */
  everywhere(): readonly PeerId[]
  isTrusted(peer: PeerId): boolean
  /** The incarnation in the ping of a peer. A peer can get a pin before its first holdings report. */
  incarnationOf: (peer: PeerId) => string | undefined
  /** See `PeerTable.isRemoved`. */
  isRemoved: (peer: PeerId) => boolean
}

/**
 * The pins that were accepted by CID, until one of their replicas is complete. They are evidence for `wasNeverStored`.
 * Each peer copies the entries of the trusted peers, so that an entry outlasts the peer that has accepted its pin.
 */
export class AcceptedPins implements Startable {
  readonly #components: AcceptedPinsComponents
  /** The allocated peers of each pin, as `PEER/INCARNATION/STATE` separated by spaces, by pin key. */
  readonly #pins: LedgerMap
  readonly #inOrder = pLimit(1)
  /** Keys that the last review has found complete or absent. */
  #ending = new Set<string>()
  /** Keys that are on disk, as of the last review. */
  #saved = new Set<string>()
  /** Keys that this peer has accepted since the last review, so that no other peer may know them. */
  readonly #unshared = new Set<string>()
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
    this.#saved = new Set(this.#pins.keys())
  }

  stop(): Promise<void> {
    return this.#inOrder(() => {
      // No peer will watch the holders of these pins.
      for (const key of this.#unshared) {
        const past = this.#get(key)
        if (past !== undefined) this.#set(key, { ...past, states: [] })
      }
      return this.#pins.save()
    })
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
    this.#components.completed.delete(key)
    try {
      const pin = await write()
      if (!this.has(key)) return pin
      const peers = this.#allocated(pin).toSorted()
      const incarnations = peers.map((peer) => this.#components.incarnationOf(peer) ?? '')
      this.#set(key, { peers, incarnations, states: peers.map(() => LACKING) })
      this.#unshared.add(key)
      return pin
    } catch (err) {
      this.#pins.delete(key)
      throw err
    }
  }

  has(key: string): boolean {
    return this.#pins.size > 0 && this.#pins.get(key) !== undefined
  }

  /** Lists the accepted pins, grouped by their allocated peers, for this peer's holdings report. */
  list(): AcceptedGroup[] {
    const groups = Map.groupBy(this.#pins.keys(), (key) => this.#pins.get(key) ?? '')
    return Array.from(groups, ([holders, keys]) => ({ ...parseHolders(holders), keys }))
  }

  /** Takes in the status of a pin on a peer. That peer can be lost before a poll shows its replica. */
  onStatus(key: string, peer: PeerId, status: ReplicaStatus): void {
    if (this.#components.isFollower || !isHeld(status, { toleratesLoss: true })) return
    if (this.#components.isTrusted(peer) || this.#get(key)?.peers.includes(peer) === true) this.#complete(key)
  }

  /** Takes in the report of a peer, which the next one can replace before a {@link review}. */
  onReport(peer: PeerId, report: HolderState, latest: () => Holders): void {
    if (report.node !== 'up') return
    const { log, peerId, completed } = this.#components
    if (peer !== peerId) for (const key of this.#unshared) if (report.accepted?.has(key)) this.#unshared.delete(key)
    const copied = [...(report.accepted?.keys() ?? [])].filter((key) => !this.has(key) && !completed.has(key))
    const mayHold = (key: string): boolean => !report.missing.has(key) && this.#pins.get(key)?.includes(peer) === true
    const keys = [...this.#pins.keys().filter(mayHold), ...(this.#pins.size < MAX_COPIED ? copied : [])]
    if (keys.length === 0) return
    const holders = latest()
    this.#inOrder(async () => {
      await this.#update(keys, holders, {})
      await this.#pins.save((key) => this.#saved.has(key))
    }).catch((err: unknown) => log.debug(`could not update the accepted pins: ${messageOf(err)}`))
  }

  /**
   * Drops the pins that are complete or removed, and saves the others. A pin is dropped only after two consecutive
   * calls find it in that state, because a peer that has not received the pin yet does not report it as missing.
   */
  review(holders: Holders, options: AbortOptions): Promise<void> {
    return this.#inOrder(async () => {
      const keys = this.#pins.keys()
      const { complete, absent } = await this.#update(keys, holders, options)
      for (const key of this.#ending.intersection(complete)) this.#complete(key)
      for (const key of this.#ending.intersection(absent)) this.#pins.delete(key)
      this.#ending = complete.union(absent).difference(this.#ending)
      const incomplete = new Set(keys).difference(complete).difference(absent)
      this.#saved = new Set([...this.#saved.union(incomplete)].filter((key) => this.has(key)))
      for (const key of this.#unshared) if (incomplete.has(key) || !this.has(key)) this.#unshared.delete(key)
      await this.#pins.save((key) => this.#saved.has(key))
    })
  }

  /** Updates or copies the entries of pins. Returns the keys that have a replica, and those that have no pin. */
  async #update(
    keys: readonly string[],
    holders: Holders,
    options: AbortOptions
  ): Promise<Record<'complete' | 'absent', Set<string>>> {
    const { peerId, state, records, completed, incarnationOf, isRemoved } = this.#components
    const found = { complete: new Set<string>(), absent: new Set<string>() }
    const sizes = keys.length === 0 ? [] : await records.getMany(SIZES, keys, options)
    const others = new Map([...holders.peers].filter(([peer]) => peer !== peerId))
    for (const [i, key] of keys.entries()) {
      // A recorded size proves that a peer has completed the pin. That peer cannot report so itself if its whole
      // machine returns to a snapshot, which keeps its incarnation.
      if (sizes[i] !== undefined) {
        this.#pins.delete(key)
        continue
      }
      const pin = await state.get(pinKeyToCid(key), options)
      if (pin === undefined) {
        found.absent.add(key)
        continue
      }
      const own = this.#get(key)
      const entries = [...(own === undefined ? [] : [own]), ...entriesOf(others, key)]
      const canCopy = this.#pins.size < MAX_COPIED && !completed.has(key) && entries.some(({ peers }) => peers[0])
      if (own === undefined && !canCopy) continue
      const replicas = holders.replicasOf(pin, key)
      const allocated = this.#allocated(pin)
      this.#set(
        key,
        mergeHolders(entries, { key, reports: holders.peers, replicas, allocated, incarnationOf, isRemoved })
      )
      if (replicas.held.length > 0) found.complete.add(key)
    }
    return found
  }

  #complete(key: string): void {
    this.#components.completed.add(key)
    this.#pins.delete(key)
  }

  #allocated(pin: Pin): readonly PeerId[] {
    return isPinnedEverywhere(pin) ? this.#components.everywhere() : (pin.allocations ?? [])
  }

  #get(key: string): PastHolders | undefined {
    const text = this.#pins.get(key)
    return text === undefined ? undefined : parseHolders(text)
  }

  #set(key: string, { peers, incarnations, states = [] }: PastHolders): void {
    this.#pins.set(key, peers.map((peer, i) => [peer, incarnations[i], states[i]].join('/')).join(' '))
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
  const holders = text === '' ? [] : text.split(' ').map((holder) => holder.split('/'))
  const column = (i: number): string[] => holders.map((fields) => fields[i] ?? '')
  return { peers: column(0), incarnations: column(1), states: column(2) }
}
