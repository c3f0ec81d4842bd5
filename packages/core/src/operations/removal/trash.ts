import { cidToText, ClusterError, compareText, controlOf, emptyPin, isReleased, Time } from '@ipfs-cluster/api'
import type { EmptiedTrash, Pin, PinRequest, ReleaseRecord, TrashEntry } from '@ipfs-cluster/api'
import { isPinKey, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import type { Denials } from '../../access/denylist/index.ts'
import type { PinWriter } from '../../consensus/pin-writer.ts'
import type { Records } from '../../consensus/records/index.ts'
import { CLUSTER_OWNER, RELEASES, REMOVED_ALIASES, requestKey, REQUESTS } from '../../consensus/records/kinds.ts'
import { CLUSTER_DAG_TIMEOUT, linksOf } from '../../content/meta-pins.ts'
import type { MetaPinSources } from '../../content/meta-pins.ts'
import { isReadableFrom, readManifest } from '../../content/shards/manifest.ts'
import { MEMBER_TIMEOUT } from '../../members/defaults.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { PeerEntry } from '../../members/rpc/trash-calls.ts'
import { isChildPin } from '../../state/child-pin-metadata.ts'
import { asRequested, isRequested } from '../../state/control.ts'
import { isExpired } from '../../state/index.ts'
import { policyNameOf } from '../../state/policy-pins.ts'
import { asOperatorPin, isHeldForRequests, isLesser, sharedPin } from '../../state/retention.ts'
import { trashedPin } from '../../tracker/trash/entry.ts'
import type { AliasTable } from '../aliases/index.ts'
import { MAX_PARALLEL_CHANGES } from '../pin/defaults.ts'
import type { Pinning } from '../pin/pinning.ts'
import type { ChildPins } from '../pin/sharded/child-pins.ts'
import type { PinRequests } from '../requests/index.ts'
import { ownedPin, TAKEDOWN } from '../requests/request-view.ts'
import { ownerOf, withRequests } from './owners.ts'
import type { Owners } from './owners.ts'
import type { Removals } from './removals.ts'
import type { HeldEntry, TrashPeers } from './trash-peers.ts'
import { byKey, combined } from './trash-peers.ts'

/** Removed pin requests that one call reads ahead of the `pin-requests` controller. */
const MAX_UNRECORDED = 10_000

export interface TrashComponents extends MetaPinSources {
  records: Records
  writer: PinWriter
  trashPeers: TrashPeers
  removalGate: Pick<RemovalGate, 'sync' | 'now'>
  denials: Pick<Denials, 'check'>
  pinning: Pick<Pinning, 'checkWritable' | 'pin' | 'change' | 'get' | 'pinRequested'>
  childPins: Pick<ChildPins, 'restore' | 'recordConverted'>
  requests: Pick<PinRequests, 'exclusively' | 'restore'>
  table: Pick<AliasTable, 'history'>
  owners: Pick<Owners, 'exist'>
  removals: Pick<Removals, 'retire' | 'graceEnd'>
}

export interface TrashOptions extends AbortOptions {
  /** Limits the call to the requests of this user. @default an operator */
  user?: string | undefined
}

/** A pin in the trash whose content is still stored. */
interface Trashed {
  readonly pin: Pin
  readonly childPins: readonly Pin[]
  readonly bytes: number | undefined
}

type Listed = HeldEntry | { key: string; release: ReleaseRecord } | { key: string; removed: PinRequest[] }

/**
 * The trash of the cluster: the entries of the peers, joined with the release records, which have the owners. It includes
 * released pins, so that users find their content during the grace period too. Each call first syncs with the other peers,
 * which may not have seen a recent removal. See `ClusterTrash` for the methods.
 */
export class Trash {
  readonly #components: TrashComponents

  constructor(components: TrashComponents) {
    this.#components = components
  }

  async *list({ user, ...options }: TrashOptions = {}): AsyncGenerator<TrashEntry> {
    const { state, trashPeers, removals, removalGate } = this.#components
    await removalGate.sync(options)
    // Before the releases, so that a removal that is recorded meanwhile is in one of both.
    const unrecorded = await this.#unrecorded(options)
    const sources = [inKeyOrder(unrecorded), this.#releases(options), ...trashPeers.listings([], options)]
    for await (const [key, items] of byKey<Listed>(sources)) {
      const entries = items.filter((item) => 'peer' in item)
      const recorded = items.find((item) => 'release' in item)?.release
      const removed = items.find((item) => 'removed' in item)?.removed
      const release = removed === undefined ? recorded : withRequests(recorded, removed)
      if (user !== undefined && release?.requests?.some(({ owner }) => owner === user) !== true) continue
      const cid = pinKeyToCid(key)
      const current = await state.get(cid, options)
      const held = entries.length > 0 ? (entries as PeerEntry[]).reduce(combined) : undefined
      const isShown =
        current === undefined || (user === undefined && held && exceeds(trashedPin(cid, held.pin), current))
      const entry = isShown === true ? held : undefined
      const pin = entry === undefined ? current : trashedPin(cid, entry.pin)
      if (pin === undefined || isChildPin(pin)) continue
      const owners = (await this.#formerRequests(pin, release, user)).map(ownerOf)
      if (owners.length === 0 && (user !== undefined || entry === undefined)) continue
      const name = (user === undefined && pin.name) || (owners[0]?.name ?? '')
      if (entry !== undefined) {
        const times = { removed: timeOf(entry.removedAt), due: timeOf(Date.now() + entry.timeLeft) }
        yield { cid, name, owners, ...times, size: entry.bytes, peers: entries.map(({ peer }) => peer) }
      } else if (release !== undefined && (isReleased(pin) || (await this.#isUnowned(pin)))) {
        const due = isReleased(pin) ? pin.expireAt : removals.graceEnd()
        yield { cid, name, owners, removed: release.at.truncate(), due, size: 0, peers: [] }
      }
    }
  }

  async restore(cid: CID, { user, ...options }: TrashOptions = {}): Promise<Pin> {
    const { state, records, pinning, denials, requests, removalGate } = this.#components
    pinning.checkWritable()
    await denials.check(cid)
    await removalGate.sync(options)
    const key = pinKey(cid)
    return requests.exclusively(key, async () => {
      const current = await state.get(cid, options)
      const awaitsRelease = current !== undefined && isHeldForRequests(current) && (await this.#isUnowned(current))
      const removed = awaitsRelease ? (await this.#unrecorded(options, key)).get(key) : undefined
      const recorded = await records.get(RELEASES, key)
      const release = removed === undefined ? recorded : withRequests(recorded, removed)
      // Before the search, whose errors would reveal the content of others.
      if (user !== undefined && release?.requests?.some(({ owner }) => owner === user) !== true) throw notInTrash(cid)
      const trashed = await (current === undefined ? this.#find(cid, options) : this.#findClaim(current, user, options))
      const pin = trashed?.pin ?? current ?? emptyPin(cid)
      const former = await this.#formerRequests(pin, release, user)
      if (user !== undefined && former.length === 0) throw notInTrash(cid)
      // A version that cannot return to an alias of the cluster becomes a pin of the operator.
      const revived = (await Promise.all(former.map((request) => this.#revived(request)))).filter(
        ({ owner, alias }) => owner !== CLUSTER_OWNER || alias !== undefined
      )
      for (const request of revived)
        await requests.restore(request, { bytes: trashed?.bytes, checksQuota: user !== undefined })
      const name = pin.name || (former[0]?.name ?? '')
      if (trashed !== undefined) {
        const isClaimed = user === undefined && (!isRequested(pin) || revived.length === 0)
        const owned = isClaimed
          ? this.#withoutPastExpiry({ ...asOperatorPin(pin), name })
          : asRequested(pin, policyNameOf(pin))
        await this.#put(revived.length > 0 ? sharedPin(owned, Infinity) : owned, trashed.childPins, current)
      } else if (revived.length > 0) await pinning.pinRequested(cid, options)
      else if (isReleased(pin)) await pinning.change(cid, { name, expireAt: Time.ZERO }, options)
      else throw alreadyPinned(cid)
      if (release !== undefined) {
        const others = release.requests?.filter(({ owner }) => user !== undefined && owner !== user) ?? []
        await records.change([
          others.length > 0 ? RELEASES.put(key, { ...release, requests: others }) : RELEASES.delete(key)
        ])
      }
      const restored = await pinning.get(cid, options)
      return user === undefined || revived[0] === undefined ? restored : ownedPin(revived[0], restored).pin
    })
  }

  /** Brings back the pin of a live owner, with its peers and shards. Does nothing unless the trash has all of them. */
  async restoreRequested(cid: CID, options: AbortOptions): Promise<void> {
    const trashed = await this.#find(cid, options).catch(() => options.signal?.throwIfAborted())
    if (trashed !== undefined) await this.#put(asRequested(trashed.pin, policyNameOf(trashed.pin)), trashed.childPins)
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
    await removalGate.sync(options)
    if (cid === undefined) return trashPeers.empty([], options)
    const [clusterDag, ...shards] = await this.#partsOf(cid, options)
    // The other files of the same upload need these shards.
    const parts = clusterDag === undefined || (controlOf(clusterDag).roots ?? 1) > 1 ? [] : [clusterDag, ...shards]
    return trashPeers.empty([cid, ...parts.map((pin) => pin.cid)], options)
  }

  /** Runs the removal of denied content so that it skips the trash, and purges the entries that it has. */
  async takeDown(cid: CID, spellings: readonly CID[], remove: (cid: CID) => Promise<void>): Promise<void> {
    const { records, removalGate, trashPeers } = this.#components
    await removalGate.sync()
    const parts = await Promise.all(spellings.map((each) => this.#partsOf(each, {})))
    const cids = [...spellings, ...parts.flat().map((pin) => pin.cid)]
    for (const each of spellings) await remove(each)
    // Peers that are down purge their entries when they receive these records.
    await records.change(cids.map((each) => RELEASES.put(pinKey(each), { at: Time.now(), takedown: cid })))
    await removalGate.sync()
    await trashPeers.empty(cids, { signal: withTimeout(MEMBER_TIMEOUT) })
  }

  async *#releases(options: AbortOptions): AsyncGenerator<Listed, undefined> {
    for await (const batch of this.#components.records.list(RELEASES, options))
      for (const [key, release] of batch) if (isPinKey(key)) yield { key, release }
  }

  /**
   * The last requests of pins, by pin key, whose removal the controller has not finished. That takes seconds, which is
   * when a user tries to undo a mistake.
   *
   * @param only - a pin key. Absent: all pins
   */
  async #unrecorded(options: AbortOptions, only?: string): Promise<Map<string, PinRequest[]>> {
    const { state, records } = this.#components
    const found = new Map<string, PinRequest>()
    for await (const entries of records.index.due(Date.now() + 1, options)) {
      for (const entry of entries) {
        if (entry.cause !== 'removed' || (only !== undefined && entry.subject !== only)) continue
        const request = await records.index.removedRequest(entry)
        if (request === undefined || !(await this.#isUnowned(await state.get(request.cid, options)))) continue
        // A request that was edited before its removal has several entries.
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

  /** A version returns to its alias only if it never left, or was current at its removal. Any other could go live by surprise. */
  async #revived(request: PinRequest): Promise<PinRequest> {
    const { records, table } = this.#components
    const name = ownerOf(request).alias
    const wasCurrent =
      name !== '' &&
      table.history(name).newest === undefined &&
      (await records.get(REMOVED_ALIASES, name))?.current === request.id
    const alias = wasCurrent || request.failure !== '' ? request.alias : undefined
    return this.#withoutPastExpiry({ ...request, alias, failure: '', replacedBy: undefined })
  }

  /** The clock of this peer may be behind the others, which would remove the restored pin at once. */
  #withoutPastExpiry<T extends Pick<Pin, 'expireAt'>>(subject: T): T {
    const now = Time.fromDate(new Date(Math.max(Date.now(), this.#components.removalGate.now())))
    return isExpired(subject, now) ? { ...subject, expireAt: Time.ZERO } : subject
  }

  /** @throws ClusterError `ERR_NOT_IN_TRASH` unless the peers that are up hold the content, or enough shards of it */
  async #find(cid: CID, options: AbortOptions): Promise<Trashed> {
    const { ipfs, trashPeers } = this.#components
    const entry = (await trashPeers.find([cid], options)).get(pinKey(cid))
    const pin = entry && trashedPin(cid, entry.pin)
    if (entry === undefined || pin === undefined || isChildPin(pin)) throw notInTrash(cid)
    if (pin.type !== 'meta-pin') {
      if (!entry.isHeld) throw notInTrash(cid)
      return { pin, childPins: [], bytes: entry.bytes || undefined }
    }
    const parts = await this.#findParts(pin, options)
    const manifest = parts.size === 0 ? undefined : await readManifest(ipfs, pin, options)
    const childPins = [...parts.values()].flatMap((part) => part?.pin ?? [])
    const isReadable = isReadableFrom((each) => parts.get(pinKey(each))?.isHeld === true, childPins, manifest)
    if (isReadable && childPins.length === parts.size) return { pin, childPins, bytes: undefined }
    throw notInTrash(cid, 'too many of its shards were purged, or are on peers that are down')
  }

  /** The removed pin of the operator, if the CID has only a lesser pin by now. */
  async #findClaim(current: Pin, user: string | undefined, options: AbortOptions): Promise<Trashed | undefined> {
    if (user !== undefined || !isLesser(current)) return undefined
    const [entry] = (await this.#components.trashPeers.find([current.cid], options)).values()
    return entry && exceeds(trashedPin(current.cid, entry.pin), current) ? this.#find(current.cid, options) : undefined
  }

  /** The child pins of a CID that is pinned or in the trash, with the cluster DAG first. */
  async #partsOf(cid: CID, options: AbortOptions): Promise<Pin[]> {
    const [root] = (await this.#lookUp([cid], options)).values()
    const parts = root?.pin.type === 'meta-pin' ? await this.#findParts(root.pin, options) : []
    return [...parts.values()].flatMap((part) => part?.pin ?? [])
  }

  /** Empty if the cluster DAG cannot be read. */
  async #findParts({ reference }: Pin, options: AbortOptions): Promise<Parts> {
    const read = (cid: CID): Promise<CID[]> =>
      linksOf(this.#components, cid, { signal: withTimeout(CLUSTER_DAG_TIMEOUT, options.signal) }).catch(() => [])
    const [clusterDag] = (await this.#lookUp(reference === null ? [] : [reference], options)).values()
    const links = clusterDag?.isHeld === true ? await read(clusterDag.pin.cid) : []
    return this.#lookUp(clusterDag === undefined || links.length === 0 ? [] : [clusterDag.pin.cid, ...links], options)
  }

  /** Looks in the pinset, and then in the trash. */
  async #lookUp(cids: readonly CID[], options: AbortOptions): Promise<Parts> {
    const { state, trashPeers } = this.#components
    const pins = await Promise.all(cids.map((cid) => state.get(cid, options)))
    const entries = await trashPeers.find(
      cids.filter((_, i) => pins[i] === undefined),
      options
    )
    return new Map(
      cids.map((cid, i) => {
        const entry = entries.get(pinKey(cid))
        const pin = pins[i] ?? (entry && trashedPin(cid, entry.pin))
        return [pinKey(cid), pin && { pin, isHeld: entry?.isHeld ?? true }]
      })
    )
  }

  /** @param lesser - the pin that the restored one replaces */
  async #put(trashed: Pin, parts: readonly Pin[], lesser?: Pin): Promise<void> {
    const { writer, pinning, childPins } = this.#components
    const pin = { ...trashed, timestamp: Time.now() }
    const edit = (existing: Pin | undefined): Pin => {
      if (existing === undefined || lesser === undefined) return existing ?? pin
      if (!isLesser(existing)) throw alreadyPinned(pin.cid)
      return isHeldForRequests(existing) ? sharedPin(pin, Infinity) : pin
    }
    if (lesser?.reference?.equals(pin.reference) === false) await childPins.recordConverted(lesser.reference, [pin.cid])
    if (pin.type === 'meta-pin') await childPins.restore(pin, parts, edit)
    // A damaged entry has lost its placement.
    else if (pin.replicationFactorMin === 0) await pinning.pin(pin.cid, pin)
    else await writer.update(pin.cid, 'keep', edit)
  }
}

/** By pin key. Undefined for a CID that is neither in the pinset nor in the trash. */
type Parts = Map<string, { pin: Pin; isHeld: boolean } | undefined>

async function* inKeyOrder(unrecorded: ReadonlyMap<string, PinRequest[]>): AsyncGenerator<Listed, undefined> {
  for (const [key, removed] of [...unrecorded].sort(([a], [b]) => compareText(a, b))) yield { key, removed }
}

/** True if a removed pin has a claim of the operator that the current pin of its CID does not replace. */
function exceeds(trashed: Pin, current: Pin): boolean {
  return isLesser(current) && !isLesser(trashed)
}

function alreadyPinned(cid: CID): ClusterError {
  return new ClusterError(
    'ERR_NOT_IN_TRASH',
    `cannot restore ${cidToText(cid)}: it is pinned, and has no earlier pin in the trash. Change its options with "ipfs-cluster-ctl pin set"`
  )
}

function timeOf(milliseconds: number): Time {
  return Time.fromDate(new Date(milliseconds)).truncate()
}

function notInTrash(cid: CID, cause = 'it was purged or never in the trash, or its peers are down'): ClusterError {
  return new ClusterError(
    'ERR_NOT_IN_TRASH',
    `cannot restore ${cidToText(cid)}: ${cause}. Start those peers, or add the content again`
  )
}
