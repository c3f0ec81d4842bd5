import {
  ClusterError,
  compareText,
  emptyPin,
  LATE_FOLLOWER,
  matchesFilter,
  plainReason,
  Time,
  TrackerStatusBits,
  UNDEFINED_CID
} from '@ipfs-cluster/api'
import type { GlobalPinInfo, PeerId, Pin, PinInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { isTimeout, messageOf, WaitBudget, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import { trustAdvice } from '../../consensus/trust-advice.ts'
import { UNPIN_DISABLED } from '../../ipfs/index.ts'
import { settledDetail } from '../../tracker/explain.ts'
import type { ListPinsOptions } from '../../tracker/interface.ts'
import { isIpfsPinsetError } from '../../tracker/ipfs-pinset.ts'
import type { StatusEntry } from '../../tracker/listing/status-entry.ts'
import { mergeSorted, settledStatuses } from '../../tracker/listing/status-entry.ts'
import { pinInfo } from '../../tracker/status.ts'
import type { StatusSource } from '../../tracker/status.ts'
import type { AcceptedPins } from '../../content/replicas/index.ts'
import type { Erasure } from '../../content/shards/index.ts'
import { isCodedPin, isPinnedEverywhere, listViews } from '../../state/index.ts'
import type { PinState } from '../../state/interface.ts'
import type { CodedStatus } from './coded-statuses.ts'
import { codedStatusOf, concernsCodedPins, withCodedPins } from './coded-statuses.ts'
import { MAX_UNTRUSTED_RECOVERED, MEMBER_TIMEOUT, REMOVED_STATUS_TIMEOUT } from '../defaults.ts'
import type { UntrustedLimits } from '../defaults.ts'
import { addPinInfo, decodeStatusEntry, emptyGlobalPinInfo, globalPinInfoOf } from './global-pin-info.ts'
import type { Member } from '../member.ts'
import { clipAddresses } from '../member-claims.ts'
import { mergeListings } from './merge-listings.ts'
import type { UntrustedListings } from './merge-listings.ts'
import { mergeUnsorted } from './merge-unsorted.ts'
import type { ClusterMetrics } from '../metrics.ts'
import { pingOf } from '../metrics.ts'

export interface StatusesComponents {
  log: Logger
  peerId: PeerId
  state: PinState
  metrics: ClusterMetrics
  consensus: Pick<Consensus, 'peers' | 'isTrusted' | 'quorum'>
  erasure: Pick<Erasure, 'conditions' | 'conditionOf'>
  /** Learns of the complete replicas in the replies, before a client does. */
  accepted: Pick<AcceptedPins, 'has' | 'onStatus'>
  member(peer: PeerId): Member
  /** Logs once that a call to an untrusted member was cut off. */
  onCutOff(peer: PeerId, reason: string): void
}

type Query = (member: Member, options: AbortOptions) => Promise<PinInfo>
type StreamQuery = (member: Member) => AsyncIterable<PinInfo>

/** Status of pins on all members. Members that do not respond have the status `cluster_error`, with the reason. */
export class Statuses {
  readonly #components: StatusesComponents
  readonly #followerMode: boolean
  readonly #limits: UntrustedLimits

  constructor(components: StatusesComponents, init: { followerMode: boolean; limits: UntrustedLimits }) {
    this.#limits = init.limits
    this.#components = components
    this.#followerMode = init.followerMode
  }

  async status(cid: CID, options: AbortOptions = {}): Promise<GlobalPinInfo> {
    const query: Query = (member, each) => member.status(cid, each)
    const pin = await this.#find(cid, options)
    if (pin !== undefined) return (await this.#codedStatus(pin, options)) ?? this.#queryHolders(pin, query, options)
    return this.#unpinned(cid, await this.#stillPinned(cid, options), options)
  }

  /**
   * Returns the status of the trusted peers that have not unpinned a CID that is not in this peer's pinset. The Go
   * release assumes that there are none. So does this method for a peer that does not respond, which unpins when it
   * returns.
   */
  async #stillPinned(cid: CID, options: AbortOptions): Promise<PinInfo[]> {
    const { peerId, metrics } = this.#components
    const online = new Set(metrics.latest('ping').map(({ peer }) => peer))
    const others = (await this.#members(options)).filter(
      (peer) => peer !== peerId && online.has(peer) && this.#isTrusted(peer)
    )
    const ask = (peer: PeerId): Promise<PinInfo | undefined> =>
      withDeadline(REMOVED_STATUS_TIMEOUT, options.signal, async (signal) =>
        this.#components.member(peer).status(cid, { signal })
      ).catch(() => undefined)
    const infos = await Promise.all([this.#components.member(peerId).status(cid, options), ...others.map(ask)])
    options.signal?.throwIfAborted()
    return infos.flatMap((info): PinInfo | [] => {
      // With `unpin_disable`, the operator expects the content to stay.
      if (info === undefined || info.error === UNPIN_DISABLED) return []
      if (['unpinned', 'unexpectedly_unpinned', 'remote', 'sharded'].includes(info.status)) return []
      // A peer that has not received the removal yet still reports the failure of the pin, which would end a wait.
      const isOutdated = info.status === 'pin_error' || info.status === 'cluster_error'
      return isOutdated ? { ...info, status: 'unpin_queued', error: '', detail: undefined } : info
    })
  }

  /**
   * Like {@link status}, but queries every member, regardless of this peer's pinset. Members that do not trust
   * this peer have the status `cluster_error`, with the reason as its detail.
   */
  async statusEverywhere(cid: CID, options: AbortOptions = {}): Promise<GlobalPinInfo> {
    const pin = (await this.#find(cid, options)) ?? { ...emptyPin(cid), origins: null }
    const coded = await this.#codedStatus(pin, options)
    if (coded !== undefined) return coded
    const members = await this.#members(options)
    const peers = this.#followerMode ? members : [...new Set([...members, ...(pin.allocations ?? [])])]
    const query: Query = (member, each) => member.status(cid, each)
    const infos = await this.#queryAll(pin, peers, query, { ...options, showRefusals: true })
    const global = emptyGlobalPinInfo(cid, pin.name)
    // The last peer determines the common fields, so the peers that list the pin are added last.
    const pinnedLast = infos.toSorted((a, b) => Number(b.status === 'unpinned') - Number(a.status === 'unpinned'))
    for (const info of pinnedLast) addPinInfo(global, info)
    return global
  }

  async recover(cid: CID, options: AbortOptions = {}): Promise<GlobalPinInfo> {
    const query: Query = (member, each) => member.recover(cid, each)
    const pin = await this.#find(cid, options)
    if (pin !== undefined) return (await this.#codedStatus(pin, options)) ?? this.#queryHolders(pin, query, options)
    const members = await this.#members(options)
    const infos = await this.#queryAll(emptyPin(cid), members, query, options)
    return this.#unpinned(
      cid,
      infos.filter(({ status }) => UNPIN_STATUSES.includes(status)),
      options
    )
  }

  async *statusAll(filter: StatusFilter, options: AbortOptions = {}): AsyncIterable<GlobalPinInfo> {
    for await (const entries of this.list(filter, options)) {
      for (const entry of entries) {
        const global = this.#tryDecode(entry)
        if (global !== undefined) yield global
      }
    }
  }

  /** Like {@link statusAll}, in batches, sorted by key. */
  async *list(
    filter: StatusFilter,
    { brief = false, ...options }: ListPinsOptions = {}
  ): AsyncGenerator<readonly StatusEntry[]> {
    const members = await this.#members(options)
    const [only] = members
    const listing =
      members.length === 1 && only !== undefined
        ? this.#listOnly(only, filter, { ...options, brief })
        : this.#noteAccepted(this.#listMerged(members, filter, options))
    const showsCoded = !this.#followerMode && concernsCodedPins(filter)
    const all = showsCoded ? await this.#components.erasure.conditions(options) : new Map<string, never>()
    if (all.size === 0) {
      yield* listing
      return
    }
    const wanted = options.keys && new Set(options.keys)
    const codedPins = wanted === undefined ? all : new Map([...all].filter(([key]) => wanted.has(key)))
    yield* withCodedPins(listing, codedPins, filter, async (key, status) => {
      const pin = await this.#components.state.get(pinKeyToCid(key), options)
      return pin && { key, pin: undefined, peers: this.#codedInfos(pin, members, status).map((info) => ({ info })) }
    })
  }

  /**
   * Returns the status of an erasure-coded pin. Returns undefined for other pins, and on a follower, which may not
   * query the holders.
   */
  async #codedStatus(pin: Pin, options: AbortOptions): Promise<GlobalPinInfo | undefined> {
    if (this.#followerMode || !isCodedPin(pin)) return undefined
    const status = codedStatusOf(pin.cid, await this.#components.erasure.conditionOf(pin, options))
    const reason = status.error || 'healthy: all shards are available'
    const global = emptyGlobalPinInfo(pin.cid, pin.name)
    for (const info of this.#codedInfos(pin, await this.#members(options), status)) {
      addPinInfo(global, { ...info, detail: { ...settledDetail(status.status, ''), reason } })
    }
    return global
  }

  #codedInfos(pin: Pin, members: readonly PeerId[], { status, error }: CodedStatus): PinInfo[] {
    return members.toSorted(compareText).map((peer) => ({ ...this.#assumed(pin, peer, status, pin.timestamp), error }))
  }

  async *#noteAccepted(listing: AsyncIterable<readonly StatusEntry[]>): AsyncGenerator<readonly StatusEntry[]> {
    const { accepted } = this.#components
    for await (const entries of listing) {
      for (const { key, peers } of entries.filter((entry) => accepted.has(entry.key))) {
        for (const each of peers)
          if (each.info === undefined) accepted.onStatus(key, each.source.peerId, each)
          else accepted.onStatus(key, each.info.peer, each.info)
      }
      yield entries
    }
  }

  /** Lists the pins of the only member. */
  async *#listOnly(
    peer: PeerId,
    filter: StatusFilter,
    options: ListPinsOptions
  ): AsyncGenerator<readonly StatusEntry[]> {
    let hasBegun = false
    try {
      for await (const entries of this.#components.member(peer).list(filter, options)) {
        hasBegun = true
        yield entries
      }
    } catch (err) {
      options.signal?.throwIfAborted()
      if (hasBegun || !matchesFilter('cluster_error', filter)) throw err
      yield* this.#listWithoutIpfs(peer, err, filter, options)
    }
  }

  async *#listMerged(
    members: readonly PeerId[],
    filter: StatusFilter,
    options: ListPinsOptions
  ): AsyncGenerator<readonly StatusEntry[]> {
    const { state } = this.#components
    const showsErrors = matchesFilter('cluster_error', filter)
    // The failure of a peer is cached, because the statuses of its pins differ only in the CID.
    const failures = new Map<PeerId, PinInfo>()
    const settled = new Map<PeerId, ReturnType<typeof settledStatuses>>()
    const settledOn = (peer: PeerId): ReturnType<typeof settledStatuses> => settledStatuses(this.#sourceOf(peer))
    yield* mergeListings({
      untrusted: await this.#untrustedListings(members),
      listings: new Map(members.map((peer) => [peer, this.#components.member(peer).list(filter, options)])),
      onFailure: (peer, err) => {
        options.signal?.throwIfAborted()
        if (isRefusal(err)) return false
        this.#logFailure(peer, err)
        failures.set(peer, this.#failure(emptyPin(UNDEFINED_CID), peer, err))
        return true
      },
      failure: (cid, peer, err) => ({ ...(failures.get(peer) ?? this.#failure(emptyPin(cid), peer, err)), cid }),
      ownPins: (keys) => listViews(state, { ...options, keys }),
      details: (peer, keys) => this.#components.member(peer).list(filter, { ...options, keys, withPins: true }),
      isExpectedOn: (pin, peer) => pin.isAllocatedTo(peer),
      isLate: (peer, err) => this.#isLate(peer, err),
      unaffected: ({ type }, peer, err) => {
        if (!isIpfsPinsetError(err)) return undefined
        const status = type === 'meta-pin' ? 'sharded' : 'remote'
        return matchesFilter(status, filter) ? [...settled.getOrInsertComputed(peer, settledOn)(status)] : []
      },
      ...(showsErrors && {
        expected: (after) => listViews(state, { ...options, ...(after !== undefined && { after }) })
      })
    })
  }

  async #untrustedListings(members: readonly PeerId[]): Promise<UntrustedListings | undefined> {
    const peers = new Set(members.filter((peer) => !this.#isTrusted(peer)))
    if (peers.size === 0) return undefined
    const { timeout, timePerPin } = this.#limits
    return { peers, timePerPin, budget: new WaitBudget(timeout + timePerPin * (await this.#components.state.count())) }
  }

  #isTrusted(peer: PeerId): boolean {
    return peer === this.#components.peerId || this.#components.consensus.isTrusted(peer)
  }

  /** True for a follower that is asleep or on a slow line, which is normal. */
  #isLate(peer: PeerId, err: unknown): boolean {
    return (
      !this.#isTrusted(peer) && (isTimeout(err) || (err instanceof ClusterError && err.code === 'ERR_PEER_UNREACHABLE'))
    )
  }

  #tryDecode(entry: StatusEntry): GlobalPinInfo | undefined {
    try {
      return decodeStatusEntry(entry)
    } catch (err) {
      this.#components.log.error(`skipped the unreadable pin under ${entry.key}: ${messageOf(err)}`)
      return undefined
    }
  }

  /**
   * Lists the pins of the only member while its IPFS node is unavailable. The status of each pin without an operation
   * is unknown.
   */
  async *#listWithoutIpfs(
    peer: PeerId,
    err: unknown,
    filter: StatusFilter,
    options: ListPinsOptions
  ): AsyncGenerator<readonly StatusEntry[]> {
    this.#logFailure(peer, err)
    const operations = filter === 0 ? DEFAULT_OPERATIONS : filter & OPERATIONS
    const known =
      operations === 0 ? nothing() : this.#components.member(peer).list(operations, { ...options, withoutIpfs: true })
    yield* mergeSorted(known, this.#failures(peer, err, options))
  }

  async *recoverAll(options: AbortOptions = {}): AsyncIterable<GlobalPinInfo> {
    const query: StreamQuery = (member) => member.recoverAll(options)
    const members = await this.#members(options)
    const [only] = members
    if (members.length === 1 && only !== undefined) {
      for await (const info of query(this.#components.member(only))) yield globalPinInfoOf(info)
    } else {
      yield* this.#recoverOn(members, query, options)
    }
  }

  /** The members to query: a follower queries only itself. */
  async #members(options: AbortOptions): Promise<readonly PeerId[]> {
    return this.#followerMode ? [this.#components.peerId] : this.#components.consensus.peers(options)
  }

  /** Returns the pin of a CID. A pin that cannot be decoded may be allocated to any peer. */
  async #find(cid: CID, options: AbortOptions): Promise<Pin | undefined> {
    const { state } = this.#components
    const pin = await state.lookup(cid, options)
    if (pin !== 'damaged') return pin
    return { ...emptyPin(cid), replicationFactorMin: -1, replicationFactorMax: -1 }
  }

  /** Queries the peers that the pin is allocated to. The other peers are `remote`. */
  async #queryHolders(pin: Pin, query: Query, options: AbortOptions): Promise<GlobalPinInfo> {
    const members = await this.#members(options)
    const everyone = isPinnedEverywhere(pin) || this.#followerMode
    const holders = everyone ? members : (pin.allocations ?? [])
    const global = emptyGlobalPinInfo(pin.cid, pin.name)
    const now = Time.now()
    for (const peer of members) {
      if (!holders.includes(peer)) addPinInfo(global, this.#assumed(pin, peer, 'remote', now))
    }
    for (const info of await this.#queryAll(pin, holders, query, options)) addPinInfo(global, info)
    return global
  }

  /** Status of a CID that is not in the pinset: `unpinned` on all peers apart from the given exceptions. */
  async #unpinned(cid: CID, exceptions: readonly PinInfo[], options: AbortOptions): Promise<GlobalPinInfo> {
    const pin: Pin = { ...emptyPin(cid), origins: null }
    const global = emptyGlobalPinInfo(cid)
    for (const peer of await this.#members(options)) {
      addPinInfo(global, this.#assumed(pin, peer, 'unpinned', pin.timestamp))
    }
    for (const info of exceptions) addPinInfo(global, info)
    return global
  }

  /** Queries peers in parallel. Peers that do not trust this peer are omitted, unless `showRefusals` is set. */
  async #queryAll(
    pin: Pin,
    peers: readonly PeerId[],
    query: Query,
    { showRefusals = false, ...options }: AbortOptions & { showRefusals?: boolean }
  ): Promise<readonly PinInfo[]> {
    const infos = peers.map(async (peer): Promise<PinInfo[]> => {
      try {
        const member = this.#components.member(peer)
        const info = await withDeadline(MEMBER_TIMEOUT, options.signal, (signal) => query(member, { signal }))
        this.#components.accepted.onStatus(pinKey(pin.cid), peer, info)
        return [this.#isTrusted(peer) ? info : withPin(info, pin)]
      } catch (err) {
        options.signal?.throwIfAborted()
        if (isRefusal(err)) return showRefusals ? [this.#refusal(pin, peer)] : []
        const info = this.#failure(pin, peer, err)
        const isOptional = !showRefusals && this.#isLate(peer, err) && pin.allocations?.includes(peer) !== true
        return [isOptional ? { ...info, error: info.error + LATE_FOLLOWER } : info]
      }
    })
    return (await Promise.all(infos)).flat()
  }

  /** Merges the results of a recover on several members. */
  async *#recoverOn(
    members: readonly PeerId[],
    query: StreamQuery,
    options: AbortOptions
  ): AsyncIterable<GlobalPinInfo> {
    const components = this.#components
    const failures = new Map<PeerId, PinInfo>()
    const onFailure = (peer: PeerId, err: unknown): void => {
      options.signal?.throwIfAborted()
      if (!isRefusal(err)) failures.set(peer, this.#failure(emptyPin(UNDEFINED_CID), peer, err))
    }
    const isTrusted = (peer: PeerId): boolean => this.#isTrusted(peer)
    let claims = 0
    async function* recoveredOn(peer: PeerId): AsyncGenerator<PinInfo, void, undefined> {
      try {
        for await (const info of query(components.member(peer))) {
          if (isTrusted(peer)) yield info
          else if (claims < MAX_UNTRUSTED_RECOVERED) {
            const pin = await components.state.get(info.cid, options)
            if (pin === undefined) continue
            claims++
            if (claims <= MAX_UNTRUSTED_RECOVERED) yield withPin(info, pin)
          }
        }
      } catch (err) {
        onFailure(peer, err)
      }
    }
    for await (const batch of mergeUnsorted(members.map(recoveredOn))) {
      for (const [peer, failure] of failures) {
        for (const global of batch) {
          if (!isTrusted(peer)) {
            claims++
            if (claims > MAX_UNTRUSTED_RECOVERED) continue
          }
          addPinInfo(global, failure)
        }
      }
      yield* batch
    }
  }

  /** The pins that are allocated to a peer whose listing failed, with that error. */
  async *#failures(peer: PeerId, err: unknown, options: ListPinsOptions): AsyncGenerator<StatusEntry, void, undefined> {
    for await (const batch of listViews(this.#components.state, options)) {
      for (const pin of batch) {
        if (!pin.isAllocatedTo(peer)) continue
        yield { key: pin.key, pin, peers: [{ info: this.#failure(emptyPin(pinKeyToCid(pin.key)), peer, err) }] }
      }
    }
  }

  #logFailure(peer: PeerId, err: unknown): void {
    const reason = `could not list its pins: ${plainReason(messageOf(err))}`
    if (this.#isTrusted(peer)) this.#components.log.error(`${peer} ${reason}`)
    else this.#components.onCutOff(peer, reason)
  }

  #failure(pin: Pin, peer: PeerId, err: unknown): PinInfo {
    const info = this.#assumed(pin, peer, 'cluster_error', Time.now())
    // Clients may match the message of the Go release for timeouts.
    return { ...info, error: isTimeout(err) ? 'context deadline exceeded' : messageOf(err) }
  }

  #refusal(pin: Pin, peer: PeerId): PinInfo {
    const info = this.#assumed(pin, peer, 'cluster_error', Time.now())
    const { peerId, metrics } = this.#components
    const advice = trustAdvice(info.peername || peer, [peerId], this.#components.consensus.quorum !== undefined)
    const reason =
      `the peer does not trust ${pingOf(metrics, peerId).peername || peerId}, so it does not report its ` +
      `pin status and may ignore changes from that peer. To fix that, ${advice}`
    return {
      ...info,
      error: 'permission denied: the remote peer does not trust this peer',
      detail: { ...settledDetail('cluster_error', ''), reason }
    }
  }

  /** Status of a pin on a peer that was not queried. The peer's name and IPFS node come from its latest ping. */
  #assumed(pin: Pin, peer: PeerId, status: TrackerStatus, timestamp: Time): PinInfo {
    return { ...pinInfo(pin, this.#sourceOf(peer), status), timestamp }
  }

  #sourceOf(peer: PeerId): StatusSource {
    const { peername, ipfsId, ipfsAddresses } = pingOf(this.#components.metrics, peer)
    const ipfsPeerAddresses = this.#isTrusted(peer) ? ipfsAddresses : clipAddresses(ipfsAddresses)
    return { peerId: peer, peername, ipfsPeerId: ipfsId, ipfsPeerAddresses }
  }
}

/** Statuses of operations, which are known while the IPFS node is unavailable. */
const OPERATIONS = bitsOf('pin_error', 'unpin_error', 'pin_queued', 'unpin_queued', 'pinning', 'unpinning')
/** The statuses of operations that a listing without a filter includes. */
const DEFAULT_OPERATIONS = bitsOf('pin_error', 'unpin_error', 'pin_queued', 'pinning')

function bitsOf(...statuses: TrackerStatus[]): StatusFilter {
  return statuses.reduce((sum, status) => sum | TrackerStatusBits[status], 0)
}

const UNPIN_STATUSES: readonly TrackerStatus[] = ['unpin_queued', 'unpinning', 'unpin_error']

/** The claim of an untrusted member, with the fields of the pin from this peer's pinset. */
function withPin(info: PinInfo, { name, allocations, origins, timestamp, metadata }: Pin): PinInfo {
  return { ...info, name, allocations, origins, created: timestamp, metadata }
}

async function* nothing(): AsyncGenerator<never, void, undefined> {}
