import { compareText, controlOf, emptyPin, isReleased, Time } from '@ipfs-cluster/api'
import type {
  EmptiedTrash,
  Pin,
  PinRequest,
  PinResult,
  ReleaseRecord,
  RemovedVersion,
  TrashEntry
} from '@ipfs-cluster/api'
import { isPinKey, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { inBatches, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import type { Denials } from '../../access/denylist/index.ts'
import { isMeasurable } from '../../allocation/recorded-sizes.ts'
import { RELEASES, requestKey, REQUESTS } from '../../consensus/records/kinds.ts'
import { MEMBER_TIMEOUT } from '../../members/defaults.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { PeerEntry } from '../../members/rpc/trash-calls.ts'
import { isChildPin } from '../../state/child-pin-metadata.ts'
import { asRequested, isRequested } from '../../state/control.ts'
import { isExpired } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import { policyNameOf } from '../../state/policy-pins.ts'
import { asOperatorPin, isHeldForRequests, isLesser, sharedPin } from '../../state/retention.ts'
import { trashedPin } from '../../tracker/trash/entry.ts'
import { isLive, isVersion } from '../aliases/version.ts'
import type { Version } from '../aliases/version.ts'
import { MAX_PARALLEL_CHANGES } from '../pin/defaults.ts'
import type { Pinning } from '../pin/pinning.ts'
import type { PinRequests } from '../requests/index.ts'
import { TAKEDOWN } from '../requests/request-view.ts'
import { ownerOf, withRequests } from './owners.ts'
import type { Owners } from './owners.ts'
import type { Removals } from './removals.ts'
import type { HeldEntry, ListingOptions } from './trash-peers.ts'
import { byKey, combined } from './trash-peers.ts'
import { alreadyPinned, notInTrash, TrashedContent } from './trashed-content.ts'
import type { Trashed, TrashedContentComponents } from './trashed-content.ts'
import { TrashedVersions } from './trashed-versions.ts'
import type { TrashedVersionsComponents } from './trashed-versions.ts'

/** The maximum number of removed pin requests that one call reads ahead of the `pin-requests` controller. */
const MAX_UNRECORDED = 10_000

/** The number of entries whose CIDs one read looks up in the pinset. */
const LOOKUP_BATCH = 500

export interface TrashComponents
  extends TrashedContentComponents, Pick<TrashedVersionsComponents, 'records' | 'table' | 'aliases'> {
  state: TrashedContentComponents['state'] & TrashedVersionsComponents['state'] & Pick<PinState, 'getStored'>
  removalGate: Pick<RemovalGate, 'sync' | 'now'>
  denials: Pick<Denials, 'check' | 'denies'>
  pinning: Pick<Pinning, 'checkWritable' | 'pin' | 'change' | 'get' | 'pinRequested'>
  requests: Pick<PinRequests, 'exclusively' | 'restore' | 'ofOwners' | 'join'>
  owners: Pick<Owners, 'exist'>
  removals: Pick<Removals, 'retire' | 'graceEnd'>
  /** See `Sizes.record`. */
  recordSize: (root: CID, bytes: number | undefined) => void
}

export interface TrashOptions extends AbortOptions {
  /** Limits the call to the requests of this user. @default no limit, for an operator */
  user?: string | undefined
}

type Listed =
  | HeldEntry
  | { key: string; release: ReleaseRecord }
  | { key: string; removed: PinRequest[] }
  | { key: string; version: RemovedVersion }

/**
 * The trash of the cluster: the entries of the peers, joined with the release records and the removed versions, which
 * name the owners. It includes released pins, so that users find their content during the grace period too. Each call
 * first syncs with the other peers, which may not have seen a recent removal. See `ClusterTrash` for the methods.
 */
export class Trash {
  readonly #components: TrashComponents
  readonly #retention: number
  /** Milliseconds for which the grace period and the trash keep removed content together. */
  readonly #period: number
  readonly #content: TrashedContent
  readonly #versions: TrashedVersions

  /** The periods are in milliseconds. The retention of the trash follows the grace period. */
  constructor(components: TrashComponents, { gracePeriod, retention }: { gracePeriod: number; retention: number }) {
    this.#components = components
    this.#retention = retention
    this.#period = gracePeriod + retention
    this.#content = new TrashedContent(components)
    this.#versions = new TrashedVersions({ ...components, content: this.#content })
  }

  async *list({ user, onSilent, ...options }: TrashOptions & ListingOptions = {}): AsyncGenerator<TrashEntry> {
    const { state, trashPeers, removalGate } = this.#components
    await removalGate.sync(options)
    // The unrecorded removals are read before the releases, so that a removal that is recorded meanwhile appears in one
    // of the two.
    const unrecorded = await this.#unrecorded(options)
    const records = [inKeyOrder(unrecorded), this.#releases(options), this.#removedVersions(options)]
    const groups = byKey<Listed>([...records, ...trashPeers.listings([], { onSilent, ...options })])
    for await (const groupBatch of inBatches(groups, LOOKUP_BATCH, () => 1)) {
      const stored = await state.getStored(
        groupBatch.map(([key]) => key),
        options
      )
      const pinned = new Set(stored.map(({ key }) => key))
      for (const [key, items] of groupBatch) {
        const cid = pinKeyToCid(key)
        const current = pinned.has(key) ? await state.get(cid, options) : undefined
        const entry = await this.#describe(cid, current, items, user)
        if (entry !== undefined) yield entry
      }
    }
  }

  async #describe(
    cid: CID,
    current: Pin | undefined,
    items: readonly Listed[],
    user: string | undefined
  ): Promise<TrashEntry | undefined> {
    const { removals } = this.#components
    const entries = items.filter((item) => 'peer' in item)
    const recorded = items.find((item) => 'release' in item)?.release
    const removed = items.find((item) => 'removed' in item)?.removed
    const release = removed === undefined ? recorded : withRequests(recorded, removed)
    const versions = items
      .filter((item) => 'version' in item)
      .map(({ version }) => version)
      .filter((each) => this.#isRecent(each, user))
    if (user !== undefined && versions.length === 0 && !hasOwner(release, user)) return undefined
    const held = entries.length > 0 ? (entries as PeerEntry[]).reduce(combined) : undefined
    const isShown = current === undefined || (user === undefined && held && exceeds(trashedPin(cid, held.pin), current))
    const entry = isShown === true ? held : undefined
    const pin = entry === undefined ? current : trashedPin(cid, entry.pin)
    if (pin === undefined || isChildPin(pin)) return undefined
    const isEnding = entry !== undefined || isReleased(pin) || (await this.#isUnowned(pin))
    const former = isEnding ? await this.#formerRequests(pin, release, user) : []
    const owners = distinct([...former, ...versions.map(({ version }) => version)]).map(ownerOf)
    if (owners.length === 0 && (user !== undefined || entry === undefined)) return undefined
    const name = (user === undefined && pin.name) || (owners[0]?.name ?? '')
    if (entry !== undefined) {
      const times = { removed: timeOf(entry.removedAt), due: timeOf(Date.now() + entry.timeLeft) }
      return { cid, name, owners, ...times, size: entry.bytes, peers: entries.map(({ peer }) => peer) }
    }
    // The content of a removed version can stay for other owners. The time of the removal then comes from the version.
    const removal = isEnding && release !== undefined ? release : versions.at(-1)
    const at = removal?.at ?? Time.now()
    const graceEnd = isReleased(pin) ? pin.expireAt : removals.graceEnd()
    const due = isEnding ? graceEnd.toMilliseconds() + this.#retention : at.toMilliseconds() + this.#period
    return { cid, name, owners, removed: at.truncate(), due: timeOf(due), size: 0, peers: [] }
  }

  async restore(cid: CID, { user, ...options }: TrashOptions = {}): Promise<PinResult> {
    const { pinning, denials, requests, removalGate } = this.#components
    pinning.checkWritable()
    await denials.check(cid)
    await removalGate.sync(options)
    const versions = await requests.exclusively(pinKey(cid), () => this.#restorePin(cid, { user, ...options }))
    const notices: string[] = []
    for (const version of versions)
      notices.push(...(await this.#versions.restore(version, { ...options, checksQuota: user !== undefined })))
    const request = (await this.#liveRequests(cid, user)).at(-1)
    if (versions.length > 0 && request === undefined) throw notInTrash(cid)
    const pin =
      user === undefined || request === undefined ? await pinning.get(cid, options) : (await requests.join(request)).pin
    return notices.length === 0 ? pin : { ...pin, warning: notices.join('; ') }
  }

  /**
   * Restores the claim of the operator and the plain requests of a CID.
   *
   * @returns its versions, which are still to be restored
   */
  async #restorePin(cid: CID, { user, ...options }: TrashOptions): Promise<Version[]> {
    const { state, records, pinning, requests } = this.#components
    const key = pinKey(cid)
    const current = await state.get(cid, options)
    const awaitsRelease = current !== undefined && isHeldForRequests(current) && (await this.#isUnowned(current))
    const removed = awaitsRelease ? (await this.#unrecorded(options, key)).get(key) : undefined
    const recorded = await records.get(RELEASES, key)
    const release = removed === undefined ? recorded : withRequests(recorded, removed)
    const removedVersions = await Array.fromAsync(this.#versions.removed(cid, options))
    const recent = removedVersions.filter((each) => this.#isRecent(each, user))
    // The restore of another CID brings back the whole alias, so this version may be live again already.
    const hasReturned = (await this.#liveRequests(cid, user)).some(isVersion)
    // This check precedes the search, whose errors would reveal the content of other users.
    if (user !== undefined && !hasOwner(release, user) && recent.length === 0 && !hasReturned) throw notInTrash(cid)
    const isTrashed = current === undefined && !hasReturned
    const trashed = await (isTrashed ? this.#content.find(cid, options) : this.#findClaim(current, user, options))
    const pin = trashed?.pin ?? current ?? emptyPin(cid)
    const former = await this.#formerRequests(pin, release, user)
    const versions = distinct([...former, ...recent.map(({ version }) => version)])
      .filter(isVersion)
      .map((version) => ({ ...version, failure: '' }))
    const revived = former
      .filter((request) => !isVersion(request))
      .map((request) => this.#withoutPastExpiry({ ...request, failure: '', replacedBy: undefined }))
    const hasClaim = user === undefined && trashed !== undefined && !isRequested(pin)
    if (revived.length === 0 && !hasClaim && (versions.length > 0 || hasReturned)) return versions
    if (user !== undefined && revived.length === 0) throw notInTrash(cid)
    for (const request of revived)
      await requests.restore(request, { bytes: trashed?.bytes, checksQuota: user !== undefined })
    const name = pin.name || (former[0]?.name ?? '')
    if (trashed !== undefined) {
      // Content whose owners are unknown becomes a pin of the operator.
      const isClaimed = hasClaim || revived.length === 0
      const owned = isClaimed
        ? this.#withoutPastExpiry({ ...asOperatorPin(pin), name })
        : asRequested(pin, policyNameOf(pin))
      await this.#content.put(revived.length > 0 ? sharedPin(owned, Infinity) : owned, trashed.childPins, current)
      if (isMeasurable(pin)) this.#components.recordSize(cid, trashed.bytes)
    } else if (revived.length > 0) await pinning.pinRequested(cid, options)
    else if (isReleased(pin)) await pinning.change(cid, { name, expireAt: Time.ZERO }, options)
    else throw alreadyPinned(cid)
    if (release === undefined) return versions
    const others =
      release.requests?.filter((each) => isVersion(each) || (user !== undefined && each.owner !== user)) ?? []
    await records.change([
      others.length > 0 ? RELEASES.put(key, { ...release, requests: others }) : RELEASES.delete(key)
    ])
    return versions
  }

  /**
   * Brings back the pin of a live owner, with its peers and shards. Does nothing unless the trash contains all of them.
   */
  async restoreRequested(cid: CID, options: AbortOptions): Promise<void> {
    const trashed = await this.#content.find(cid, options).catch(() => options.signal?.throwIfAborted())
    if (trashed !== undefined) await this.#content.putRequested(trashed)
  }

  async empty(cid: CID | undefined, options: AbortOptions = {}): Promise<EmptiedTrash[]> {
    const { state, pinning, removals, removalGate, trashPeers } = this.#components
    pinning.checkWritable()
    const retire = async ({ key }: { key: string }): Promise<void> => {
      const pin = await state.get(pinKeyToCid(key), options)
      if (pin !== undefined && isReleased(pin)) await removals.retire(pin, options)
    }
    const releases = cid === undefined ? this.#releases(options) : [{ key: pinKey(cid) }]
    for await (const _ of pMapIterable(releases, retire, { concurrency: MAX_PARALLEL_CHANGES }));
    await this.#versions.forget(cid, options)
    await removalGate.sync(options)
    if (cid === undefined) return trashPeers.empty([], options)
    const [clusterDag, ...shards] = await this.#content.partsOf(cid, options)
    // The shards stay if the upload had several roots, because its other files need them.
    const parts = clusterDag === undefined || (controlOf(clusterDag).roots ?? 1) > 1 ? [] : [clusterDag, ...shards]
    return trashPeers.empty([cid, ...parts.map((pin) => pin.cid)], options)
  }

  /**
   * Runs the removal of denied content so that it skips the trash, and purges its existing trash entries.
   *
   * @returns the result of the purge on each peer
   */
  async takeDown(cid: CID, spellings: readonly CID[], remove: (cid: CID) => Promise<void>): Promise<EmptiedTrash[]> {
    const { records, removalGate, trashPeers } = this.#components
    await removalGate.sync()
    const parts = await Promise.all(spellings.map((each) => this.#content.partsOf(each, {})))
    const cids = [...spellings, ...parts.flat().map((pin) => pin.cid)]
    for (const each of spellings) await remove(each)
    // Peers that are down purge their entries when they receive these records.
    await records.change(cids.map((each) => RELEASES.put(pinKey(each), { at: Time.now(), takedown: cid })))
    await removalGate.sync()
    const options = { signal: withTimeout(MEMBER_TIMEOUT) }
    return (await Promise.all([trashPeers.empty(cids, options), trashPeers.findDownGoPeers(cid, options)])).flat()
  }

  async *#releases(options: AbortOptions): AsyncGenerator<Listed, undefined> {
    for await (const batch of this.#components.records.list(RELEASES, options))
      for (const [key, release] of batch) if (isPinKey(key)) yield { key, release }
  }

  async *#removedVersions(options: AbortOptions): AsyncGenerator<Listed, undefined> {
    for await (const version of this.#versions.removed(undefined, options))
      yield { key: pinKey(version.version.cid), version }
  }

  /**
   * True for a removed version of a user that the trash would still contain if its content had no other owner. Later,
   * only a release record connects it with its content.
   */
  #isRecent({ at, version }: RemovedVersion, user: string | undefined): boolean {
    if (!isVersion(version) || !isLive(version) || (user ?? version.owner) !== version.owner) return false
    return this.#components.removalGate.now() < at.toMilliseconds() + this.#period && this.#versions.isMissing(version)
  }

  async #liveRequests(cid: CID, user: string | undefined): Promise<PinRequest[]> {
    const all = await Array.fromAsync(this.#components.requests.ofOwners(pinKey(cid)))
    return all.filter(({ owner, failure }) => failure === '' && owner === (user ?? owner))
  }

  /**
   * The last requests of pins, by pin key, whose removal the controller has not finished. That takes seconds, which is
   * when a user tries to undo a mistake.
   *
   * @param only - a pin key; undefined for all pins
   */
  async #unrecorded(options: AbortOptions, only?: string): Promise<Map<string, PinRequest[]>> {
    const { state, records } = this.#components
    const found = new Map<string, PinRequest>()
    for await (const entries of records.index.due(Date.now() + 1, options)) {
      for (const entry of entries) {
        if (entry.cause !== 'removed' || (only !== undefined && entry.subject !== only)) continue
        const request = await records.index.removedRequest(entry)
        if (request === undefined || !(await this.#isUnowned(await state.get(request.cid, options)))) continue
        // A request that was edited before its removal has several entries, so the map keeps one for each request.
        found.set(requestKey(request), request)
      }
      if (found.size >= MAX_UNRECORDED) break
    }
    return Map.groupBy(found.values(), ({ cid }) => pinKey(cid))
  }

  /** True for a pin that has neither a claim of the operator nor a live request. */
  async #isUnowned(pin: Pin | undefined): Promise<boolean> {
    return pin !== undefined && isRequested(pin) && !(await this.#components.owners.exist(pinKey(pin.cid)))
  }

  /** The requests whose end removed a pin. A release that is older than the pin of an operator has none. */
  async #formerRequests(pin: Pin, release: ReleaseRecord | undefined, user: string | undefined): Promise<PinRequest[]> {
    const listed = release?.requests?.filter(({ owner }) => user === undefined || owner === user) ?? []
    const stored = listed.length === 0 ? [] : await this.#components.records.getMany(REQUESTS, listed.map(requestKey))
    return listed.flatMap((request, i) => {
      if (request.failure !== '') return stored[i]?.failure === TAKEDOWN ? stored[i] : []
      return isRequested(pin) && stored[i] === undefined ? request : []
    })
  }

  /**
   * Clears an expiry that has passed by the clock of this peer or by that of the cluster. Otherwise, peers whose clocks
   * are ahead would remove the restored pin at once.
   */
  #withoutPastExpiry<T extends Pick<Pin, 'expireAt'>>(subject: T): T {
    const now = Time.fromDate(new Date(Math.max(Date.now(), this.#components.removalGate.now())))
    return isExpired(subject, now) ? { ...subject, expireAt: Time.ZERO } : subject
  }

  /** The removed pin of the operator, if the CID has only a lesser pin by now. */
  async #findClaim(
    current: Pin | undefined,
    user: string | undefined,
    options: AbortOptions
  ): Promise<Trashed | undefined> {
    if (user !== undefined || current === undefined || !isLesser(current)) return undefined
    const [entry] = (await this.#components.trashPeers.find([current.cid], options)).values()
    if (entry === undefined || !exceeds(trashedPin(current.cid, entry.pin), current)) return undefined
    return this.#content.find(current.cid, options)
  }
}

async function* inKeyOrder(unrecorded: ReadonlyMap<string, PinRequest[]>): AsyncGenerator<Listed, undefined> {
  for (const [key, removed] of [...unrecorded].sort(([a], [b]) => compareText(a, b))) yield { key, removed }
}

function hasOwner(release: ReleaseRecord | undefined, user: string): boolean {
  return release?.requests?.some(({ owner }) => owner === user) === true
}

function distinct(requests: readonly PinRequest[]): PinRequest[] {
  return [...new Map(requests.map((request) => [requestKey(request), request])).values()]
}

/** True if a removed pin has a claim of the operator that the current pin of its CID does not replace. */
function exceeds(trashed: Pin, current: Pin): boolean {
  return isLesser(current) && !isLesser(trashed)
}

function timeOf(milliseconds: number): Time {
  return Time.fromDate(new Date(milliseconds)).truncate()
}
