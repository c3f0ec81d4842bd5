import {
  cidToText,
  ClusterError,
  defaultPinOptions,
  emptyPin,
  pinWithOptions,
  SCHEDULING_LABELS,
  Time,
  withPinChanges
} from '@ipfs-cluster/api'
import type { Multiaddr, PeerId, Pin, PinChanges, PinOptions } from '@ipfs-cluster/api'
import { BurstLog } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Denials } from '../../access/denylist/index.ts'
import { withChosenPeers } from '../../allocation/allocator/index.ts'
import type { AllocationExplanation, Allocator, PeerVerdict, StorageTrust } from '../../allocation/allocator/index.ts'
import { factorsOf } from '../../allocation/policies/index.ts'
import type { ChangeOptions, Consensus, PutOptions, UnpinOptions } from '../../consensus/interface.ts'
import type { ChildPin, PinAddedOptions, PinChildOptions } from '../../content/import/interface.ts'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import type { SchedulingStates } from '../../members/scheduling-states.ts'
import { encodePin } from '../../state/codec/index.ts'
import {
  asOperatorPin,
  asRequested,
  isBefore,
  isCodedItem,
  isExpired,
  isPinnedEverywhere,
  isReplicated,
  isRequested,
  neverExpires,
  notPinned,
  policyNameOf,
  unreadablePin,
  withPolicyName
} from '../../state/index.ts'
import type { ChangePinOptions, ResolveOptions } from './interface.ts'
import {
  checkChange,
  checkCodedRepin,
  checkExpiry,
  checkPinType,
  checkRepin,
  withReplicationFactors
} from './pin-checks.ts'
import type { ReplicationDefaults } from './pin-checks.ts'
import { PinPolicies } from './pin-policies.ts'
import type { PinPoliciesComponents, TransitionOptions } from './pin-policies.ts'
import type { ChildPins } from './sharded/child-pins.ts'
import { RecentShards } from './sharded/recent-shards.ts'

export interface PinningComponents extends PinPoliciesComponents {
  consensus: Pick<Consensus, 'state' | 'logPin' | 'swapPin' | 'logUnpin'>
  ipfs: Pick<IpfsConnector, 'resolve' | 'getBlock'>
  allocator: Allocator
  isTrustedToStore: StorageTrust
  childPins: ChildPins
  /** Resolves when these pins are pinned on their peers. */
  untilPinned(pins: AsyncIterable<Pin>, options: AbortOptions): Promise<void>
  /** Absent: nothing is denied. */
  denials?: Pick<Denials, 'check' | 'checkPath'>
  /** Absent: no peer is marked. */
  schedulingStates?: Pick<SchedulingStates, 'list'>
  log: Logger
}

export interface PinningInit extends ReplicationDefaults {
  followerMode: boolean
}

/** Options of a pin that the peer makes itself. */
export interface PinRequestOptions extends PutOptions {
  /** Peers that the pin must not be allocated to. */
  exclude?: readonly PeerId[]
  /** Bytes that each replica of an add is expected to need. */
  size?: number | undefined
}

/** The placement of a new pin for a pin request. Without a policy and factors, the defaults of the cluster apply. */
export interface RequestedPlacement {
  policy?: string | undefined
  /** 0 stands for the default. */
  factors?: ReplicationDefaults | undefined
}

/** Changes the pinset: checks and allocates pins, and passes them to the consensus. */
export class Pinning {
  readonly #components: PinningComponents
  readonly #childPins: ChildPins
  readonly #recentShards: RecentShards
  readonly #pinPolicies: PinPolicies
  readonly #init: PinningInit
  readonly #changeLog: BurstLog

  constructor(components: PinningComponents, init: PinningInit) {
    this.#components = components
    this.#childPins = components.childPins
    this.#recentShards = new RecentShards({
      consensus: components.consensus,
      childPins: components.childPins,
      pinChild: ({ pin, isAnchor }, options) => this.pinChild(pin, { ...options, isAnchor }),
      log: components.log
    })
    this.#pinPolicies = new PinPolicies(components, (pin, current, options) => this.#allocations(pin, current, options))
    this.#init = init
    this.#changeLog = new BurstLog({ log: components.log })
  }

  /** @throws ClusterError `ERR_NOT_PINNED`, `ERR_PIN_UNREADABLE` */
  async get(cid: CID, options?: AbortOptions): Promise<Pin> {
    const { state } = this.#components.consensus
    const pin = await state.get(cid, options)
    if (pin !== undefined) return pin
    if (await state.has(cid, options)) throw unreadablePin(cid)
    throw notPinned()
  }

  async pin(cid: CID, pinOptions: PinOptions, options: ChangeOptions = {}): Promise<Pin> {
    this.checkWritable()
    await this.#components.denials?.check(cid)
    const { pinUpdate } = pinOptions
    if (pinUpdate !== null && !pinUpdate.equals(cid)) return this.#update(pinUpdate, cid, pinOptions, options)
    const requested = pinWithOptions(cid, pinOptions)
    const existing = await this.#components.consensus.state.get(cid, options)
    if (existing !== undefined && isCodedItem(existing)) return this.#repinCoded(existing, requested, options)
    return this.#put(await this.#components.policies.select(requested, existing, options), existing, options)
  }

  /** Pins an erasure-coded item again: it gets the requested name, metadata and expiry, and keeps its code. */
  async #repinCoded(item: Pin, requested: Pin, options: ChangeOptions): Promise<Pin> {
    checkCodedRepin(requested)
    const { name, metadata, expireAt, origins } = requested
    const policy = policyNameOf(requested) ?? this.#components.policies.find(policyNameOf(item))?.name
    const changed = withPolicyName({ ...item, name, metadata, expireAt, origins, timestamp: Time.now() }, policy)
    const pin = await this.#prepare(await this.#pinPolicies.change(changed, item, { metadata }, options), item, options)
    await this.#pinPolicies.updateShards(pin, item, options)
    // No request: a concurrent unpin removes the shards, so the item must not outlive it.
    const isSwapped = await this.#components.consensus.swapPin(item, pin, options)
    return isSwapped ? pin : this.pin(item.cid, requested, options)
  }

  /**
   * Pins an item, whose type may be set already. Its allocations are kept if there are any, unless every peer holds the
   * pin (docs/spec/wire.md#111-checks-before-allocation).
   */
  async put(requested: Pin, options: PinRequestOptions = {}): Promise<Pin> {
    this.checkWritable()
    return this.#put(requested, await this.#components.consensus.state.get(requested.cid, options), options)
  }

  async #put(requested: Pin, existing: Pin | undefined, options: PinRequestOptions): Promise<Pin> {
    const pin = await this.#prepare({ ...requested, timestamp: Time.now() }, existing, options)
    await this.#components.consensus.logPin(pin, existing === undefined ? options : { ...options, isRepin: true })
    return pin
  }

  /** Changes some options of a pin. Concurrent changes by this and other peers are kept. */
  async change(
    cid: CID,
    changes: PinChanges,
    { create = false, ...options }: ChangePinOptions & TransitionOptions & Pick<PinRequestOptions, 'exclude'> = {}
  ): Promise<Pin> {
    this.checkWritable()
    const { consensus, denials } = this.#components
    if (create) await denials?.check(cid)
    for (;;) {
      const existing = create ? await consensus.state.get(cid, options) : await this.get(cid, options)
      if (existing !== undefined) checkChange(existing, changes)
      const changed = withPinChanges(
        create || existing === undefined ? asOperatorPin(existing ?? emptyPin(cid)) : existing,
        changes
      )
      const requested = await this.#pinPolicies.change(changed, existing, changes, options)
      const isReallocated = existing === undefined || requiresAllocation(existing, changes)
      const prepared = await this.#prepare(
        { ...requested, ...(isReallocated && { allocations: [] }) },
        existing,
        options
      )
      if (!create && existing !== undefined && isSamePin(existing, prepared)) return existing
      await this.#pinPolicies.updateShards(prepared, existing, options)
      // A concurrent unpin or expiry removes the shards of an item, so only a data pin can outlive it.
      const isRequest =
        prepared.type === 'pin' && (create || (existing !== undefined && isExtended(existing, prepared)))
      const isTransition = options.transitionFrom !== undefined
      if (await consensus.swapPin(existing, prepared, { ...options, isRequest, isTransition })) return prepared
    }
  }

  /**
   * Pins a CID for the pin requests of users. An existing pin keeps its options and its type. It is written again anyway,
   * so that it survives a concurrent removal.
   *
   * @param options - `allocations` and the placement apply only to a new pin. `isAccepted` skips the denylists for a
   *   request that was accepted earlier, because denying alone must not end a pin
   * @throws ClusterError `ERR_PIN_CONFLICT` for a shard or a cluster DAG, `ERR_DENIED`
   */
  async pinRequested(
    cid: CID,
    {
      allocations = [],
      origins = [],
      policy,
      factors,
      isAccepted = false,
      ...options
    }: AbortOptions &
      RequestedPlacement & {
        allocations?: readonly PeerId[] | undefined
        origins?: Multiaddr[]
        isAccepted?: boolean
      } = {}
  ): Promise<Pin> {
    this.checkWritable()
    const { consensus, policies, denials } = this.#components
    if (!isAccepted) await denials?.check(cid)
    const { replicationFactorMin = 0, replicationFactorMax = 0 } = factors ?? {}
    const defaultPolicy = replicationFactorMin === 0 && replicationFactorMax === 0 ? policies.defaultName : undefined
    const requested = asRequested(
      { ...emptyPin(cid), replicationFactorMin, replicationFactorMax },
      policy ?? defaultPolicy
    )
    for (;;) {
      const existing = (await consensus.state.has(cid, options)) ? await this.get(cid, options) : undefined
      const pin =
        existing === undefined
          ? await this.#prepare({ ...requested, allocations: [...allocations], origins }, undefined, options)
          : keptForRequest(existing, origins, policies.find(policyNameOf(existing))?.name)
      // A concurrent unpin removes the shards of an item, so only a data pin can outlive it.
      if (await consensus.swapPin(existing, pin, { ...options, isRequest: pin.type === 'pin' })) return pin
    }
  }

  /** @returns the removed pin; of type `bad-type` if it could not be decoded */
  async unpin(cid: CID, options: UnpinOptions = {}): Promise<Pin> {
    this.checkWritable()
    const { consensus } = this.#components
    const pin = await this.get(cid, options).catch((err: unknown): Pin => {
      if (err instanceof ClusterError && err.code === 'ERR_PIN_UNREADABLE')
        return { ...emptyPin(cid), type: 'bad-type' }
      throw err
    })
    checkUnpin(pin)
    const unpin = async (): Promise<Pin | undefined> => {
      await consensus.logUnpin(pin, options)
      // Its expiry may have been extended meanwhile, and then it keeps its child pins.
      return options.expiredBy && consensus.state.get(cid, options)
    }
    if (pin.type === 'meta-pin') await this.#childPins.remove(pin, unpin, options)
    else await unpin()
    this.#changeLog.debug('removed from the pinset', `removed ${cidToText(cid)} from the pinset`)
    return pin
  }

  /** The shards and the cluster DAG of a sharded item; empty for any other CID. */
  async *childPinsOf(cid: CID, options: AbortOptions = {}): AsyncIterable<CID> {
    yield* this.#childPins.of(await this.#components.consensus.state.get(cid, options), options)
  }

  /** Pins added content on the peers that have its blocks, see {@link pinItems}. */
  async pinAdded(
    roots: readonly CID[],
    pinOptions: PinOptions,
    allocations: readonly PeerId[],
    options: PinAddedOptions = {}
  ): Promise<void> {
    const items = roots.map((root): Pin => {
      const pin = pinWithOptions(root, { ...pinOptions, mode: 'recursive', pinUpdate: null })
      return { ...pin, allocations: [...allocations] }
    })
    await this.#putItems(items, options)
  }

  /**
   * Pins a child pin of a sharded item, before the item itself.
   *
   * @returns false if the CID was pinned already
   */
  async pinChild(pin: Pin, { isAnchor = false, ...options }: PinChildOptions = {}): Promise<boolean> {
    const isNew = !(await this.#components.consensus.state.has(pin.cid, options))
    await this.put(isAnchor ? this.#childPins.asPending(pin) : pin, options)
    return isNew
  }

  /** Pins sharded items after all of their child pins. */
  async pinItems(items: readonly Pin[], childPins: readonly ChildPin[], options: PinAddedOptions): Promise<void> {
    const anchors = childPins.filter(({ isAnchor }) => isAnchor).map(({ pin }) => pin.cid)
    await this.#childPins.check(anchors, options)
    // A conversion reports success only when the new shards are complete.
    const replaced = options.isConversion === true ? items : []
    for (const item of replaced) await this.#components.untilPinned(this.#childPins.pinsOf(item, options), options)
    await this.#putItems(items, options)
    await this.#childPins.complete(items, anchors)
    // Only items without an erasure code share parts with other adds.
    if (!items.some(isCodedItem)) this.#recentShards.add(items, childPins)
  }

  /** Pins child pins of new items again that another peer has removed, see {@link RecentShards}. */
  async restoreChildPins(options: AbortOptions): Promise<void> {
    await this.#recentShards.restore(options)
  }

  /** @throws ClusterError `ERR_BAD_PATH`, `ERR_DENIED`, or the error of the IPFS node */
  async resolve(path: string, { allowDenied = false, ...options }: ResolveOptions = {}): Promise<CID> {
    if (!allowDenied) await this.#components.denials?.checkPath(path)
    try {
      return await this.#components.ipfs.resolve(path, options)
    } catch (cause) {
      if (!(cause instanceof ClusterError) || cause.code !== 'ERR_BAD_REQUEST') throw cause
      throw new ClusterError('ERR_BAD_PATH', `error parsing path: ${cause.message}`, { cause })
    }
  }

  /** Allocates content that is about to be added. Empty if every peer gets it. */
  async allocate(pinOptions: PinOptions, cid: CID, options?: PinRequestOptions): Promise<PeerId[]> {
    this.checkWritable()
    return this.#allocations(
      withReplicationFactors(pinWithOptions(cid, pinOptions), this.#init),
      undefined,
      options ?? {}
    )
  }

  /**
   * Explains the current allocation for a CID, with the options of its pin or those of a new one. Undefined if every
   * peer gets it, or if the allocator does not support explanations.
   */
  async explain(cid: CID, options: AbortOptions = {}): Promise<AllocationExplanation | undefined> {
    const { allocator, consensus, policies } = this.#components
    const existing = await consensus.state.get(cid, options)
    const requested = existing ?? withPolicyName(pinWithOptions(cid, defaultPinOptions()), policies.defaultName)
    const policy = policies.find(policyNameOf(requested))
    if (policy === undefined && policyNameOf(requested) !== undefined && policies.isEnabled) return undefined
    const pin = withReplicationFactors(
      { ...requested, ...(policy && isReplicated(requested) && factorsOf(policy)) },
      this.#init
    )
    if (pin.type === 'meta-pin' || isPinnedEverywhere(pin)) return undefined
    const explanation = await allocator.explain?.(
      { pin, ...(existing !== undefined && { existing }), exclude: this.#unschedulablePeers(existing) },
      options
    )
    return (
      explanation && { ...explanation, peers: explanation.peers.map((verdict) => this.#withSchedulingState(verdict)) }
    )
  }

  /** Adds the mark of an excluded peer as the reason. */
  #withSchedulingState(verdict: PeerVerdict): PeerVerdict {
    const state = this.#components.schedulingStates?.list().find(({ peer }) => peer === verdict.peer)
    const cause = SCHEDULING_LABELS[state?.kind ?? '']
    return verdict.reason === 'excluded' && cause !== undefined ? { ...verdict, because: cause } : verdict
  }

  /** @throws ClusterError `ERR_BAD_REPLICATION_FACTOR` if no pin can have the factors, given the defaults of this peer */
  checkFactors(options: PinOptions): void {
    withReplicationFactors(options, this.#init)
  }

  /** @throws ClusterError `ERR_FOLLOWER_MODE` */
  checkWritable(): void {
    if (!this.#init.followerMode) return
    throw new ClusterError(
      'ERR_FOLLOWER_MODE',
      'this peer is configured to be in follower mode. Write operations are disabled'
    )
  }

  /**
   * Returns the pin as it will be stored, with replication factors and allocations. Checks are in the order of the Go
   * release.
   */
  async #prepare(
    requested: Pin,
    existing: Pin | undefined,
    { isNewContent = false, ...options }: PinRequestOptions & { isNewContent?: boolean }
  ): Promise<Pin> {
    const pin = withReplicationFactors(requested, this.#init)
    checkExpiry(pin, Time.now())
    if (existing !== undefined && !isNewContent) checkRepin(pin, existing)
    checkPinType(pin)
    const placed = (await this.#pinPolicies.place(pin, existing, options)) ?? {
      ...pin,
      allocations: await this.#allocations(pin, existing, options)
    }
    const where = isPinnedEverywhere(placed) ? 'everywhere' : `on ${placed.allocations?.join(', ')}`
    this.#changeLog.debug('added to the pinset', `pinning ${cidToText(pin.cid)} ${where}`)
    return withChosenPeers(placed, this.#components.isTrustedToStore)
  }

  /**
   * Pins added items, whatever pins the CIDs have. If one of them is invalid, none is pinned. The consensus gets them
   * together, and commits them in one change.
   */
  async #putItems(
    items: readonly Pin[],
    { isConversion = false, isPolicyNamed = false, ...options }: PinAddedOptions
  ): Promise<void> {
    const { consensus } = this.#components
    if (isConversion) {
      for (const item of items) await this.#convert(item, options)
      return
    }
    const changes = await Promise.all(
      items.map(async (item) => {
        await this.#components.denials?.check(item.cid)
        const existing = await consensus.state.get(item.cid, options)
        const added = { ...item, timestamp: Time.now() }
        const requested = isPolicyNamed ? added : this.#pinPolicies.inherit(added, existing)
        await this.#pinPolicies.updateShards(requested, item, options)
        return { existing, pin: await this.#prepare(requested, existing, { ...options, isNewContent: true }) }
      })
    )
    options.signal?.throwIfAborted()
    await this.#retireForms(changes)
    // Without the signal: an aborted caller could not know whether the item is pinned.
    await Promise.all(changes.map(({ existing, pin }) => consensus.logPin(pin, { isRepin: existing !== undefined })))
  }

  /** Replaces the pin of a converted item. Options that changed during the conversion are kept. */
  async #convert(item: Pin, options: AbortOptions): Promise<void> {
    for (let isConverted = false; !isConverted;) {
      const existing = await this.get(item.cid, options)
      const { name, expireAt, metadata, origins } = existing
      const requested = this.#pinPolicies.converted(
        { ...item, name, expireAt, metadata, origins, timestamp: Time.now() },
        item
      )
      const pin = await this.#prepare(requested, existing, { ...options, isNewContent: true })
      options.signal?.throwIfAborted()
      await this.#retireForms([{ existing, pin }])
      const isTransition = policyNameOf(pin) !== policyNameOf(existing)
      isConverted = await this.#components.consensus.swapPin(existing, pin, { isTransition })
    }
  }

  /** Marks the shards of items before their pins are replaced by others, so that no crash leaves the shards behind. */
  async #retireForms(changes: readonly { existing: Pin | undefined; pin: Pin }[]): Promise<void> {
    const replaced = changes.flatMap(({ existing, pin }) => {
      const clusterDag = existing?.type === 'meta-pin' ? existing.reference : null
      return clusterDag === null || clusterDag.equals(pin.reference) ? [] : { clusterDag, item: pin.cid }
    })
    for (const group of Map.groupBy(replaced, ({ clusterDag }) => cidToText(clusterDag)).values()) {
      const items = group.map(({ item }) => item)
      if (group[0] !== undefined) await this.#childPins.markReplaced(group[0].clusterDag, items)
    }
  }

  async #allocations(
    pin: Pin,
    existing: Pin | undefined,
    { exclude = [], size, ...options }: PinRequestOptions
  ): Promise<PeerId[]> {
    if (pin.type === 'meta-pin') return []
    if (isPinnedEverywhere(pin)) return []
    const requested = pin.allocations ?? []
    if (requested.length > 0) return requested
    if (existing !== undefined && exclude.length === 0 && this.#isOnMaintainedPeer(pin, existing)) {
      return [...(existing.allocations ?? [])]
    }
    const excluded = [...exclude, ...this.#unschedulablePeers(existing)]
    return this.#components.allocator.allocate(
      { pin, size, ...(existing !== undefined && { existing }), ...(excluded.length > 0 && { exclude: excluded }) },
      options
    )
  }

  /**
   * True if a pin keeps its allocations because one of its peers is under maintenance: that peer may have no metrics.
   */
  #isOnMaintainedPeer(pin: Pin, existing: Pin): boolean {
    const allocations = existing.allocations ?? []
    const kinds = (this.#components.schedulingStates?.list() ?? [])
      .filter(({ peer }) => allocations.includes(peer))
      .map(({ kind }) => kind)
    const isComplete = allocations.length >= pin.replicationFactorMin && allocations.length <= pin.replicationFactorMax
    if (!isComplete || !kinds.includes('maintenance') || kinds.includes('drain')) return false
    return this.#pinPolicies.complies({ ...pin, allocations })
  }

  /** Peers that a pin must not be allocated to. Marked peers get no new pins, and drained ones keep none. */
  #unschedulablePeers(existing: Pin | undefined): PeerId[] {
    const isAllocated = (peer: PeerId): boolean => existing?.allocations?.includes(peer) === true
    const schedulingStates = this.#components.schedulingStates?.list() ?? []
    return schedulingStates.filter(({ peer, kind }) => kind === 'drain' || !isAllocated(peer)).map(({ peer }) => peer)
  }

  /** Pins a CID with the options and allocations of another pin, except for name and expiry. */
  async #update(from: CID, to: CID, pinOptions: PinOptions, options: ChangeOptions): Promise<Pin> {
    const existing = await this.get(from, options)
    const replaced = await this.#components.consensus.state.get(to, options)
    if (existing.type !== 'pin' && !isCodedItem(existing)) {
      throw new ClusterError('ERR_PIN_CONFLICT', 'this pin type cannot be updated')
    }
    const pin = this.#pinPolicies.inherit(updatedPin(existing, to, pinOptions), replaced)
    const withoutCode: Pin = { ...pin, type: 'pin', reference: null, pinUpdate: null }
    if (replaced !== undefined && isCodedItem(replaced)) {
      return this.#repinCoded(replaced, { ...withoutCode, replicationFactorMin: 0, replicationFactorMax: 0 }, options)
    }
    // Content that is only named by its CID cannot be coded, so it gets the replicas that the item would have.
    if (isCodedItem(existing)) return this.#put(withoutCode, replaced, options)
    if (replaced !== undefined) checkRepin(pin, replaced)
    const placed = (await this.#pinPolicies.place(pin, replaced, options)) ?? pin
    await this.#components.consensus.logPin(placed, options)
    return placed
  }
}

/** The pin that `pin update` makes of an existing one. Of the requested options, only the name and the expiry apply. */
export function updatedPin(source: Pin, to: CID, { name, expireAt }: PinOptions): Pin {
  const existing = asOperatorPin(source)
  const now = Time.now()
  const isInFuture = !expireAt.isZero && expireAt.toUnixNanoseconds() > now.toUnixNanoseconds()
  return {
    ...existing,
    cid: to,
    pinUpdate: existing.cid,
    timestamp: now,
    name: name === '' ? existing.name : name,
    expireAt: isInFuture ? expireAt : existing.expireAt
  }
}

/**
 * True if changes require a new allocation. Otherwise a pin keeps its allocations, including peers that are offline.
 */
function requiresAllocation(pin: Pin, changes: PinChanges): boolean {
  const { replicationFactorMin: min, replicationFactorMax: max } = { ...pin, ...changes }
  const hasPreference = (changes.userAllocations ?? []).length > 0
  return min !== pin.replicationFactorMin || max !== pin.replicationFactorMax || hasPreference
}

/** An existing pin after a user has requested its CID. Requests are always recursive. */
function keptForRequest(existing: Pin, origins: Multiaddr[], policy: string | undefined): Pin {
  if (existing.type !== 'pin' && existing.type !== 'meta-pin') {
    throw new ClusterError('ERR_PIN_CONFLICT', 'this CID belongs to sharded content. Pin the root CID instead')
  }
  const pin = existing.type === 'pin' ? withPinChanges(existing, { mode: 'recursive' }) : existing
  if (isRequested(pin)) return { ...pin, expireAt: Time.ZERO, ...(origins.length > 0 && { origins }) }
  return isExpired(pin, Time.now()) ? asRequested(pin, policy) : pin
}

/** True if a pin expires later than before, or no longer at all. */
function isExtended(before: Pin, after: Pin): boolean {
  return !neverExpires(before) && (neverExpires(after) || isBefore(before.expireAt, after.expireAt))
}

/** True if two pins have the same stored form. */
function isSamePin(a: Pin, b: Pin): boolean {
  return Buffer.compare(encodePin(a), encodePin(b)) === 0
}

/** @throws ClusterError if the pin is part of a sharded item */
function checkUnpin({ type }: Pin): void {
  switch (type) {
    case 'pin':
    case 'meta-pin':
    // An undecodable pin must be removable.
    case 'bad-type':
      return
    case 'shard-pin':
      throw new ClusterError('ERR_SHARD_PIN', 'cannot unpin a shard directly. Unpin content root CID instead')
    case 'clusterdag-pin':
      throw new ClusterError('ERR_SHARD_PIN', 'cannot unpin a Cluster DAG directly. Unpin content root CID instead')
    case 'all':
      throw new ClusterError('ERR_BAD_PIN', 'unrecognized pin type')
  }
}
