import { randomBytes } from 'node:crypto'
import {
  bytesLeft,
  ClusterError,
  emptyLabels,
  emptyPin,
  labelsSize,
  readableSize,
  Time,
  unknownFieldsOf,
  withUnknownFields
} from '@ipfs-cluster/api'
import type { AliasTag, PeerId, Pin, PinOptions, PinRequest, ReleaseRecord, User } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Users } from '../../access/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { Denials } from '../../access/denylist/index.ts'
import type { AcceptedPins } from '../../content/replicas/index.ts'
import { retentionOf } from '../../state/retention.ts'
import type { Pinning } from '../pin/pinning.ts'
import { hasChosenPlacement } from '../pin/placements.ts'
import type { Placements } from '../pin/placements.ts'
import {
  CLUSTER_OWNER,
  RECORD_BATCH_SIZE,
  RELEASES,
  requestKey,
  REQUESTS,
  SIZES,
  USERS
} from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { timeDigits } from '../../state/creation-time.ts'
import type { PinState } from '../../state/index.ts'
import { notPinned, policyNameOf } from '../../state/index.ts'
import type { Policies } from '../../allocation/policies/index.ts'
import { checkStorable } from '../../state/codec/storable.ts'
import { Fetches } from './fetches.ts'
import type { OwnedPin, RequestLabels, RequestRange } from './interface.ts'
import { bytesError, checkQuotas } from './quotas.ts'
import { publicOrigins } from './request-options.ts'
import { ownedPin, TAKEDOWN } from './request-view.ts'

/** The maximum number and `labelsSize` of the requests of one user for one CID, which are read together. */
const MAX_DUPLICATES = { count: 1000, bytes: 256 * 1024 }

/** Milliseconds by which a burst of requests can push their creation time ahead of the clock. */
const MAX_CREATION_LEAD = 10_000

export interface PinRequestsComponents {
  records: Records
  users: Pick<Users, 'get'>
  policies: Pick<Policies, 'selectFor'>
  state: Pick<PinState, 'get'>
  pinning: Pick<Pinning, 'pinRequested' | 'tryRequested'>
  placements: Pick<Placements, 'resolve' | 'viewFor'>
  denials: Pick<Denials, 'check'>
  accepted: Pick<AcceptedPins, 'accept'>
}

export interface PutRequestOptions extends AbortOptions {
  /** Adds a request even if the user has one for the CID. @default false, which updates the newest request */
  isSeparate?: boolean
  /** True if the request replaces another, which is possible at the quota on pins. @default false */
  isReplacement?: boolean
  /** Peers that store the content, for a new pin. @default chosen by the allocator */
  allocations?: readonly PeerId[] | undefined
  /** Size of the content, which is recorded with the request. @default the recorded size, if there is one */
  bytes?: number | undefined
  /** See `SizeRecord.margin`. @default the size is exact */
  margin?: number | undefined
  /** Makes the request a version of an alias, and replaces `isSeparate`. @default none */
  version?: NewVersion
}

export interface NewVersion {
  /** ID of the version to update instead, if it is still live. */
  readonly repeats: string | undefined
  /** Returns the tag of the version to write. @param repeated - the tag of the repeated version, if any */
  readonly tagFor: (repeated: AliasTag | undefined) => AliasTag
  /** Changes to make just before the request is written, if it is admitted. */
  readonly related: readonly Change[]
}

/** Stores the pin requests of all users, and pins their content. The `pin-requests` controller releases it. */
export class PinRequests {
  readonly fetches: Fetches
  readonly #components: PinRequestsComponents
  readonly #records: Records
  readonly #byCid = new KeyedQueue<string>()
  /** Makes the quota check and the write atomic on this peer. */
  readonly #byOwner = new KeyedQueue<string>()
  #lastCreated = 0

  constructor(components: PinRequestsComponents) {
    this.#components = components
    this.#records = components.records
    this.fetches = new Fetches(components)
  }

  /** @throws ClusterError `ERR_NOT_PINNED` if the owner has no pin request with this ID */
  async get(owner: string, id: string): Promise<PinRequest> {
    const request = await this.#records.get(REQUESTS, requestKey({ owner, id }))
    if (request === undefined) throw notPinned()
    return request
  }

  /** The requests of a user for a pin key, oldest first. */
  async find(owner: string, key: string): Promise<PinRequest[]> {
    return this.#read(owner, await this.#records.index.requestIds(owner, key))
  }

  /** The requests for a pin key of all users who keep it pinned. */
  async *ofOwners(key: string): AsyncGenerator<PinRequest, undefined> {
    for (const owner of await this.#records.index.owners(key)) yield* await this.find(owner, key)
  }

  /** The requests of a user by creation time, in batches. */
  async *byCreation(
    owner: string,
    { before = Infinity, after = -Infinity, order, signal }: RequestRange = {}
  ): AsyncGenerator<PinRequest[]> {
    const bound = (id: string): string => requestKey({ owner, id })
    const range = { prefix: bound(''), gte: bound(timeDigits(Math.floor(after) + 1)), lt: bound(timeDigits(before)) }
    for await (const batch of this.#records.list(REQUESTS, { ...range, reverse: order !== 'oldest', signal })) {
      yield batch.map(([, request]) => request)
    }
  }

  /** The newest request of a user for each CID, by pin key, in batches. */
  async *byKey(owner: string, options: AbortOptions & { after?: string | undefined }): AsyncGenerator<PinRequest[]> {
    for await (const ids of this.#records.index.newestRequestIds(owner, options))
      while (ids.length > 0) yield this.#read(owner, ids.splice(0, RECORD_BATCH_SIZE))
  }

  /** The IDs of the newest requests of a user for some pin keys. Skips keys without a request. */
  async newestIds(owner: string, keys: readonly string[]): Promise<string[]> {
    const ids = await Promise.all(keys.map((key) => this.#records.index.requestIds(owner, key)))
    return ids.flatMap((all) => all.slice(-1))
  }

  /** The requests of {@link newestIds}. */
  async newest(owner: string, keys: readonly string[]): Promise<PinRequest[]> {
    return this.#read(owner, await this.newestIds(owner, keys))
  }

  /**
   * Name of the placement policy for a new pin of a user. Undefined if the default of the cluster applies.
   *
   * @throws ClusterError `ERR_FORBIDDEN` if the user may not use the policy, `ERR_UNKNOWN_POLICY` if the policy does
   *   not exist, `ERR_UNKNOWN_USER` if the user does not exist
   */
  async policyFor(owner: string, labels: Pick<PinOptions, 'metadata'>): Promise<string | undefined> {
    if (owner === CLUSTER_OWNER) return policyNameOf(labels)
    return this.#components.policies.selectFor(await this.#components.users.get(owner), policyNameOf(labels))
  }

  /** The oldest live request for a pin key. */
  async oldest(key: string): Promise<PinRequest | undefined> {
    let oldest: PinRequest | undefined
    for await (const request of this.ofOwners(key))
      if (request.failure === '' && (oldest === undefined || request.id < oldest.id)) oldest = request
    return oldest
  }

  async join(request: PinRequest): Promise<OwnedPin> {
    return ownedPin(request, await this.#components.state.get(request.cid), this.#components.placements)
  }

  /** Leaves the placement of a CID to the operator, for the requests that have only a default. */
  async dropDefaults(cid: CID): Promise<void> {
    const hasDefault = (request: PinRequest): boolean => request.placement !== undefined && !hasChosenPlacement(request)
    for await (const request of this.#records.tracksRequests ? this.ofOwners(pinKey(cid)) : [])
      await this.update(request, (current) => (hasDefault(current) ? { ...current, placement: undefined } : current))
  }

  /**
   * Writes a request, and then its pin. If the pin fails, the request is rolled back.
   *
   * @param labelsFor - receives the request to update, if there is one
   * @throws ClusterError `ERR_QUOTA` if a quota would be exceeded, `ERR_UNKNOWN_USER` if the user does not exist, and
   *   the errors of pinning
   */
  put(
    owner: string,
    cid: CID,
    labelsFor: (previous: PinRequest | undefined) => RequestLabels,
    { isSeparate = false, isReplacement = false, bytes, margin, version, ...options }: PutRequestOptions = {}
  ): Promise<OwnedPin> {
    const { placements, pinning, accepted } = this.#components
    const key = pinKey(cid)
    return this.exclusively(key, async () => {
      // The denylists are checked before the request is written, because other peers act on it.
      await this.#components.denials.check(cid)
      const pinned = await this.#components.state.get(cid)
      checkNotDirect(pinned)
      // Earlier requests for the CID were accepted without its size, so their quotas are checked now.
      if (bytes !== undefined) await this.#judge(key, bytes, true, margin)
      const existing = await this.find(owner, key)
      const isUpdated = (each: PinRequest): boolean =>
        version === undefined
          ? !isSeparate && each.alias === undefined
          : each.id === version.repeats && each.failure === ''
      const previous = existing.findLast(isUpdated)
      const { id, created } = previous ?? this.#newIdentity()
      const labels = labelsFor(previous)
      const alias = version?.tagFor(previous?.alias)
      const placement = await placements.resolve(await this.policyFor(owner, labels), alias, options)
      const request: PinRequest = {
        ...withUnknownFields(labels, unknownFieldsOf(previous)),
        id,
        owner,
        cid,
        created,
        failure: '',
        replacedBy: undefined,
        placement,
        alias
      }
      // Listings show the request as a pin, so it must be valid as a pin.
      checkStorable({ ...emptyPin(cid), ...request })
      checkDuplicates([...existing.filter((each) => each !== previous), request])
      const isByCid = pinned === undefined && options.allocations === undefined
      // A rollback would leave the rules of an alias and an entry in the trash, so a trial allocation comes first.
      if (isByCid) await pinning.tryRequested(cid, request, options)
      await this.#byOwner.run(owner, async () => {
        options.signal?.throwIfAborted()
        const recorded = await this.#records.get(SIZES, key)
        const cost = alias?.base?.addedBytes ?? recorded?.bytes ?? bytes
        if (owner !== CLUSTER_OWNER)
          checkQuotas(await this.#components.users.get(owner), {
            isNewRequest: previous === undefined,
            isReplacement,
            isNewContent: existing.every(({ failure }) => failure !== ''),
            bytes: cost
          })
        const size = recorded === undefined && bytes !== undefined ? [SIZES.put(key, { bytes, margin })] : []
        const put = REQUESTS.put(requestKey(request), request)
        await this.#records.change([...(version?.related ?? []), ...size, put, RELEASES.delete(key)])
      })
      try {
        const origins = publicOrigins(request.origins)
        const write = (): Promise<Pin> => pinning.pinRequested(cid, { ...options, origins, request })
        const pin = await (isByCid ? accepted.accept(cid, write) : write())
        return ownedPin(request, pin, placements)
      } catch (err) {
        await this.#write(request, previous)
        throw err
      }
    })
  }

  /**
   * Changes a request without touching its pin. Does nothing if the request was removed meanwhile.
   *
   * @param change - returns the new request, or undefined to remove it
   */
  update(request: PinRequest, change: (current: PinRequest) => PinRequest | undefined): Promise<void> {
    return this.exclusively(pinKey(request.cid), async () => {
      const current = await this.#records.get(REQUESTS, requestKey(request))
      const next = current && change(current)
      if (next !== current) await this.#write(request, next)
    })
  }

  async remove(requests: readonly PinRequest[]): Promise<void> {
    await Promise.all(requests.map((request) => this.update(request, () => undefined)))
  }

  /** Schedules the removal of a request for the time when another CID is replicated. Its own predecessors follow. */
  async replace(old: PinRequest, cid: CID): Promise<void> {
    const predecessors = cid.equals(old.cid) ? [] : await this.#records.index.predecessorIds(old.owner, pinKey(old.cid))
    for (const request of [...(await this.#read(old.owner, predecessors)), old]) {
      await this.update(request, (current) => (cid.equals(current.cid) ? undefined : { ...current, replacedBy: cid }))
    }
  }

  /** The requests of a user that await their replacement, in batches. */
  async *replaced(owner: string): AsyncGenerator<PinRequest[]> {
    const ids = await this.#records.index.replacedIds(owner)
    while (ids.length > 0) yield this.#read(owner, ids.splice(0, RECORD_BATCH_SIZE))
  }

  /** Ends the pending replacements by a CID if the user has no request for it left, because they can never complete. */
  async endReplacements(owner: string, cid: CID, predecessors: 'restore' | 'remove'): Promise<void> {
    const ids = await this.#records.index.predecessorIds(owner, pinKey(cid))
    if (ids.length === 0 || (await this.find(owner, pinKey(cid))).length > 0) return
    for (const request of await this.#read(owner, ids)) {
      await this.update(request, (current) => {
        if (!cid.equals(current.replacedBy)) return current
        return predecessors === 'remove' ? undefined : { ...current, replacedBy: undefined }
      })
    }
  }

  /**
   * Fails the live requests for a pin key on behalf of an operator. Call it within {@link exclusively}.
   *
   * @param release - builds the release record. It precedes the failures, so that no other peer writes a release of its
   *   own
   * @returns the requests, for {@link revive}
   */
  async failAll(key: string, release: (failed: PinRequest[]) => ReleaseRecord): Promise<PinRequest[]> {
    const live = (await Array.fromAsync(this.ofOwners(key))).filter((request) => request.failure === '')
    const failed = live.map((request) => ({ ...request, failure: TAKEDOWN }))
    const unlabeled = failed.map((request) => ({ ...request, ...emptyLabels(), expireAt: request.expireAt }))
    await this.#records.change([
      RELEASES.put(key, release(unlabeled)),
      ...failed.map((request) => REQUESTS.put(requestKey(request), request))
    ])
    return live
  }

  /** Undoes {@link failAll}, except for requests that were removed since. Call it within {@link exclusively}. */
  async revive(key: string, requests: readonly PinRequest[]): Promise<void> {
    const stored = await this.#records.getMany(REQUESTS, requests.map(requestKey))
    const puts = stored.flatMap((request) =>
      request?.failure === TAKEDOWN ? [REQUESTS.put(requestKey(request), { ...request, failure: '' })] : []
    )
    if (puts.length > 0) await this.#records.change([...puts, RELEASES.delete(key)])
  }

  /**
   * Writes a request from the trash, without its pin. Call it within {@link exclusively}.
   *
   * @param options - `bytes` is the size of the content, if the trash has recorded it. An operator is not bound by
   *   quotas
   * @throws ClusterError `ERR_QUOTA` if `checksQuota` is set and a quota would be exceeded
   */
  restore(request: PinRequest, options: { bytes: number | undefined; checksQuota: boolean }): Promise<void> {
    const { owner, id } = request
    const key = pinKey(request.cid)
    return this.#byOwner.run(owner, async () => {
      const bytes = (await this.#records.get(SIZES, key))?.bytes ?? options.bytes
      const existing = await this.find(owner, key)
      if (options.checksQuota)
        checkQuotas(await this.#components.users.get(owner), {
          isNewRequest: existing.every((each) => each.id !== id),
          isNewContent: existing.every(({ failure }) => failure !== ''),
          bytes
        })
      const size = bytes === undefined ? [] : [SIZES.put(key, { bytes })]
      await this.#records.change([...size, REQUESTS.put(requestKey(request), request)])
    })
  }

  /** Fails the requests for a pin key whose owners have fewer bytes left than their fetches have already received. */
  enforce(key: string, bytes: number): Promise<void> {
    return this.exclusively(key, () => this.#judge(key, bytes, false))
  }

  /** Like {@link enforce} for the final size, which it then records for the remaining owners. */
  charge(key: string, bytes: number): Promise<void> {
    return this.exclusively(key, () => this.#judge(key, bytes, true))
  }

  /** Runs a task while this peer changes no request for a pin key. */
  exclusively<T>(key: string, task: () => Promise<T>): Promise<T> {
    return this.#byCid.run(key, task)
  }

  async #judge(key: string, bytes: number, isFinal: boolean, margin?: number): Promise<void> {
    const records = this.#records
    const fetches = this.fetches
    const owners = (await records.index.owners(key)).sort()
    if (owners.length === 0) return fetches.update(key, bytes, { before: [], after: [] })
    if ((await records.get(SIZES, key)) !== undefined) return
    // The result includes removed users, whose requests stay.
    const users = await records.getMany(USERS, owners)
    const limited = users.filter((user) => user !== undefined).filter(({ maxBytes }) => maxBytes !== 0)
    await this.#lockOwners(limited, async () => {
      const changes: Change[] = []
      const before = limited.map(({ name }) => name)
      const after = new Set(before)
      // Bytes that were admitted are checked only against the stored usage, so that later fetches and leftovers cannot
      // take away their quota.
      const wasAdmitted = bytes <= fetches.admitted(key)
      for (const settings of limited) {
        const user = { ...settings, usage: await records.index.usage(settings.name) }
        const others = wasAdmitted ? 0 : fetches.others(user.name, key)
        if (bytes + others <= (wasAdmitted ? user.maxBytes - user.usage.bytes : bytesLeft(user))) continue
        after.delete(user.name)
        const subject = others > 0 ? 'your fetches in progress need' : undefined
        const failure = bytesError(user, bytes + others, subject).message
        for (const request of await this.find(user.name, key))
          if (request.failure === '') changes.push(REQUESTS.put(requestKey(request), { ...request, failure }))
      }
      fetches.update(key, bytes, { before, after: [...after] })
      const remaining = owners.length - before.length + after.size
      // The release stops the fetches of all peers.
      if (remaining === 0) changes.push(RELEASES.put(key, { at: Time.now() }))
      else if (isFinal) changes.push(SIZES.put(key, { bytes, margin }))
      // Nothing is written if another peer has recorded the size meanwhile, because the usage may have included it.
      if (changes.length > 0 && (await records.get(SIZES, key)) === undefined) await records.change(changes)
    })
  }

  /**
   * Runs a task while it holds the locks of several owners. The owners must be sorted by name, which prevents
   * deadlocks.
   */
  #lockOwners([first, ...others]: readonly User[], task: () => Promise<void>): Promise<void> {
    return first === undefined ? task() : this.#byOwner.run(first.name, () => this.#lockOwners(others, task))
  }

  #write(request: PinRequest, value: PinRequest | undefined): Promise<void> {
    const key = requestKey(request)
    return this.#records.change([value === undefined ? REQUESTS.delete(key) : REQUESTS.put(key, value)])
  }

  async #read(owner: string, ids: readonly string[]): Promise<PinRequest[]> {
    const keys = ids.map((id) => requestKey({ owner, id }))
    const requests = await this.#records.getMany(REQUESTS, keys)
    return requests.filter((request) => request !== undefined)
  }

  /** Clients of the Pinning Service API paginate by the creation time, so each request gets its own millisecond. */
  #newIdentity(): Pick<PinRequest, 'id' | 'created'> {
    const now = Date.now()
    const next = this.#lastCreated + 1
    // The last creation time is ignored if it is far ahead, as after a clock was set back. Otherwise, the wrong time
    // would pass on to later requests, and decide their retention.
    const time = next > now && next - now <= MAX_CREATION_LEAD ? next : now
    this.#lastCreated = time
    return { id: timeDigits(time) + randomBytes(6).toString('hex'), created: Time.fromDate(new Date(time)) }
  }
}

/** Refuses a request for a direct pin. The request would make the pin recursive, and no quota would bound that. */
function checkNotDirect(pin: Pin | undefined): void {
  if (pin === undefined || !retentionOf(pin).isDirect) return
  throw new ClusterError(
    'ERR_PIN_OWNED',
    'cannot pin this CID: an operator has pinned only its root block. Ask them to remove that pin'
  )
}

function checkDuplicates(requests: readonly PinRequest[]): void {
  const { count, bytes } = MAX_DUPLICATES
  if (requests.length <= count && requests.reduce((sum, each) => sum + labelsSize(each), 0) <= bytes) return
  throw new ClusterError(
    'ERR_QUOTA',
    `this CID has the maximum of ${count} requests, or of ${readableSize(bytes)} for their names and metadata. Remove duplicate requests`
  )
}
