import {
  cidToText,
  clientMetadata,
  ClusterError,
  controlOf,
  defaultAddParams,
  defaultPinOptions,
  emptyPin,
  isReleased,
  pickLabels,
  pinWithOptions,
  POLICY_KEY,
  SCHEDULING_LABELS,
  Time,
  UNDEFINED_CID,
  withControl,
  withPinChanges
} from '@ipfs-cluster/api'
import type { Multiaddr, PeerId, Pin, PinChanges, PinOptions } from '@ipfs-cluster/api'
import { BurstLog, messageOf, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Denials } from '../../access/denylist/index.ts'
import { isShortage, withChosenPeers } from '../../allocation/allocator/index.ts'
import type { AllocationExplanation, Allocator, PeerVerdict, StorageTrust } from '../../allocation/allocator/index.ts'
import { factorsOf, haveSameFactors } from '../../allocation/policies/index.ts'
import type { Cause, PinWriter } from '../../consensus/index.ts'
import type { ChangeOptions, Consensus } from '../../consensus/interface.ts'
import type { ChildPin, PinAddedOptions, PinChildOptions } from '../../content/import/interface.ts'
import type { AcceptedPins } from '../../content/replicas/index.ts'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import type { SchedulingStates } from '../../members/scheduling-states.ts'
import { isSamePin } from '../../state/codec/pin.ts'
import {
  asRequested,
  isChildPin,
  isCodedPin,
  isPinnedEverywhere,
  isReplicated,
  isRequested,
  moveOf,
  notPinned,
  policyNameOf,
  unreadablePin,
  withLabels,
  withMove,
  withPolicyName,
  withUnknownControl
} from '../../state/index.ts'
import { asOperatorPin, isHeldForRequests, keepsAllOf, retentionOf, sharedPin } from '../../state/retention.ts'
import { MAX_PARALLEL_CHANGES } from './defaults.ts'
import type { ChangePinOptions, ResolveOptions, UpdateOptions } from './interface.ts'
import {
  checkChange,
  checkCodedRepin,
  checkExpiry,
  checkFactors,
  checkPinType,
  checkPreferenceApplied,
  checkRepin,
  withReplicationFactors
} from './pin-checks.ts'
import type { ReplicationDefaults } from './pin-checks.ts'
import { PinPolicies } from './pin-policies.ts'
import type { PinPoliciesComponents, TransitionOptions } from './pin-policies.ts'
import type { PlacedRequest, Placements } from './placements.ts'
import type { ChildPins } from './sharded/child-pins.ts'
import { RecentShards } from './sharded/recent-shards.ts'

export interface PinningComponents extends PinPoliciesComponents {
  consensus: Pick<Consensus, 'state'>
  writer: PinWriter
  ipfs: Pick<IpfsConnector, 'resolve' | 'getBlock'>
  allocator: Allocator
  accepted: Pick<AcceptedPins, 'accept'>
  isTrustedToStore: StorageTrust
  childPins: ChildPins
  placements: Placements
  /** Resolves when these pins are pinned on their peers. */
  untilPinned(pins: AsyncIterable<Pin>, options: AbortOptions): Promise<void>
  denials: Pick<Denials, 'check' | 'checkPath'>
  schedulingStates: Pick<SchedulingStates, 'list'>
  log: Logger
}

export interface PinningInit extends ReplicationDefaults {
  followerMode: boolean
  disableRepinning: boolean
}

/** Options of a pin that the peer makes itself. */
export interface AllocateOptions extends ChangeOptions {
  /** Peers that the pin must not be allocated to. */
  exclude?: readonly PeerId[]
  /** See `AllocationRequest.staying`. */
  staying?: readonly PeerId[]
  /** Bytes that each replica of an add is expected to need. */
  size?: number | undefined
}

/** Options of a pin for pin requests. */
export interface PinRequestedOptions extends AbortOptions {
  /**
   * The new request. If it is omitted, the pin is for requests that were accepted earlier. The denylists are then
   * skipped, because denying alone must not end a pin.
   */
  request?: PlacedRequest
  /** Peers that store the content. @default chosen by the allocator */
  allocations?: readonly PeerId[] | undefined
  origins?: Multiaddr[]
}

/** Changes the pinset: checks and allocates pins, and passes them to the consensus. */
export class Pinning {
  readonly recentShards: RecentShards
  readonly #components: PinningComponents
  readonly #childPins: ChildPins
  readonly #pinPolicies: PinPolicies
  readonly #init: PinningInit
  readonly #changeLog: BurstLog

  constructor(components: PinningComponents, init: PinningInit) {
    this.#components = components
    this.#childPins = components.childPins
    this.recentShards = new RecentShards({
      consensus: components.consensus,
      childPins: components.childPins,
      pinChild: ({ pin, isIndexPin }, options) => this.pinChild(pin, { ...options, isIndexPin }),
      log: components.log
    })
    this.#pinPolicies = new PinPolicies(components, (pin, current, options) => this.#allocations(pin, current, options))
    this.#init = init
    this.#changeLog = new BurstLog({ log: components.log })
  }

  /**
   * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset, `ERR_PIN_UNREADABLE` if the stored pin
   *   cannot be decoded
   */
  async get(cid: CID, options?: AbortOptions): Promise<Pin> {
    const pin = await this.#components.consensus.state.lookup(cid, options)
    if (pin === undefined) throw notPinned()
    if (pin === 'damaged') throw unreadablePin(cid)
    return pin
  }

  /**
   * Pins a CID with the options of a client.
   *
   * @param options - `isByCid` is set if the client has only named the content, so the cluster may never have stored it
   */
  async pin(
    cid: CID,
    pinOptions: PinOptions,
    { isByCid = false, ...options }: ChangeOptions & UpdateOptions & { isByCid?: boolean } = {}
  ): Promise<Pin> {
    this.checkWritable()
    const { denials, consensus, accepted } = this.#components
    await denials.check(cid)
    const existing = await consensus.state.lookup(cid, options)
    const readable = existing === 'damaged' ? undefined : existing
    const write = (): Promise<Pin> => this.#pin(cid, pinOptions, readable, options)
    return isByCid && existing === undefined ? accepted.accept(cid, write) : write()
  }

  async #pin(
    cid: CID,
    pinOptions: PinOptions,
    existing: Pin | undefined,
    options: ChangeOptions & UpdateOptions
  ): Promise<Pin> {
    const { pinUpdate } = pinOptions
    if (pinUpdate !== null && !pinUpdate.equals(cid)) return this.#update(pinUpdate, cid, pinOptions, options)
    checkFactors(pinOptions)
    const desired = pinWithOptions(cid, pinOptions)
    if (existing !== undefined && isCodedPin(existing)) return this.#repinCoded(existing, desired, options)
    const own = existing && this.#components.placements.unshared(existing)
    const selected = await this.#components.policies.select(desired, own, options)
    return this.#put(selected, existing, options)
  }

  /** Pins an erasure-coded pin again: it gets the requested labels, and keeps its code. */
  async #repinCoded(rootPin: Pin, desired: Pin, options: ChangeOptions): Promise<Pin> {
    const known = this.#pinPolicies.withKnownPolicy(rootPin)
    checkCodedRepin(desired, known)
    const policy = policyNameOf(desired) ?? policyNameOf(known)
    const labeled = withPolicyName({ ...rootPin, ...pickLabels(desired), timestamp: Time.now() }, policy)
    const changed = await this.#pinPolicies.change(labeled, rootPin, { metadata: desired.metadata }, options)
    const pin = await this.#prepare(changed, rootPin, options)
    await this.#pinPolicies.updateShards(pin, rootPin, options)
    const isSwapped = await this.#components.writer.swap(rootPin, pin, 'keep', options)
    return isSwapped ? pin : this.pin(rootPin.cid, desired, options)
  }

  /**
   * Checks and writes a pin, whose type may be set already. Its allocations are kept if there are any, unless every
   * peer holds the pin (docs/dev/spec/wire.md#111-checks-before-allocation).
   */
  async put(desired: Pin, options: AllocateOptions = {}): Promise<Pin> {
    this.checkWritable()
    return this.#put(desired, await this.#components.consensus.state.get(desired.cid, options), options)
  }

  async #put(desired: Pin, existing: Pin | undefined, options: AllocateOptions): Promise<Pin> {
    const shared = await this.#share({ ...desired, timestamp: Time.now() }, existing)
    const pin = await this.#prepare(shared, existing, options)
    await this.#components.writer.put(pin, existing === undefined ? options : { ...options, isRepin: true })
    return pin
  }

  /**
   * Adds a pin from a backup, with its timestamp. Its allocations are kept if it has any.
   *
   * @returns false if the CID is pinned already
   */
  async restore(pin: Pin, options: AbortOptions): Promise<boolean> {
    const edit = async (existing: Pin | undefined): Promise<Pin | undefined> =>
      existing === undefined ? this.#prepare(pin, undefined, options) : undefined
    return (await this.#components.writer.update(pin.cid, 'keep', edit, { ...options, isRestore: true })).isWritten
  }

  /** Changes some options of a pin. Concurrent changes by this and other peers are kept. */
  async change(
    cid: CID,
    changes: PinChanges,
    { create = false, ...options }: ChangePinOptions & TransitionOptions & Pick<AllocateOptions, 'exclude'> = {}
  ): Promise<Pin> {
    this.checkWritable()
    const { writer, denials } = this.#components
    if (create) await denials.check(cid)
    const edit = async (existing: Pin | undefined): Promise<Pin> => {
      const current = existing ?? (create ? emptyPin(cid) : await this.get(cid))
      // An expiry from an operator applies to the claim of the operator, and creates that claim if necessary.
      const { claim, end } = retentionOf(current)
      const createsClaim = create || (changes.expireAt !== undefined && claim < end)
      const base = createsClaim ? asOperatorPin(current) : current
      const changed = await this.#changed(base, existing, changes, { ...options, ignoresDefaults: !create })
      if (!create) checkPreferenceApplied(changed, changes)
      return changed
    }
    const causeOf = (before: Pin | undefined, after: Pin): Cause => {
      if (options.transitionFrom !== undefined) return 'placement'
      return create || (before !== undefined && isExtended(before, after)) ? 'keep' : 'edit'
    }
    return (await writer.update(cid, causeOf, edit, { ...options, isRequest: create })).pin
  }

  /** Applies changes to `base`, and returns the pin as it will be stored. Returns `base` if nothing differs. */
  async #changed(
    base: Pin,
    existing: Pin | undefined,
    changes: PinChanges,
    { ignoresDefaults = false, ...options }: TransitionOptions & AllocateOptions & { ignoresDefaults?: boolean }
  ): Promise<Pin> {
    const { placements } = this.#components
    checkFactors(changes)
    checkChange(this.#pinPolicies.withKnownPolicy(base), changes)
    const isPlaced = changesPlacement(changes) && base.type !== 'meta-pin'
    const isByOperator = isPlaced && options.transitionFrom === undefined
    const own = isByOperator ? placements.unshared(base) : base
    const changed = withControl(withPinChanges(own, changes), controlOf(own))
    const selected = await this.#pinPolicies.change(changed, existing, changes, options)
    const claimed = isByOperator ? placements.claim(selected) : selected
    const wanted = isPlaced
      ? await this.#share(claimed, existing, { ignoresDefaults: ignoresDefaults && isByOperator })
      : claimed
    const isReallocated =
      existing === undefined || hasPreference(changes) || (isPlaced && !haveSameFactors(existing, wanted))
    const prepared = await this.#prepare({ ...wanted, ...(isReallocated && { allocations: [] }) }, existing, options)
    await this.#pinPolicies.updateShards(prepared, existing, options)
    return isSamePin(base, prepared) ? base : prepared
  }

  /** Reallocates the pins of a peer that is about to be removed, as the Go release does. Logs failures. */
  async reallocateFrom(peer: PeerId, options: AbortOptions): Promise<void> {
    const { log, consensus, writer } = this.#components
    if (this.#init.disableRepinning) return log.warn(`repinning is disabled. Will not re-allocate cids from ${peer}`)
    log.info(`re-allocating all CIDs directly associated to ${peer}`)
    const edit = async (pin: Pin | undefined): Promise<Pin | undefined> => {
      this.checkWritable()
      if (pin?.allocations?.includes(peer) !== true) return undefined
      return this.#prepare({ ...pin, allocations: [], timestamp: Time.now() }, pin, { ...options, exclude: [peer] })
    }
    const reallocate = async (cid: CID): Promise<void> => {
      try {
        const { isWritten } = await writer.update(cid, 'placement', edit, options)
        if (isWritten) this.#changeLog.info('re-allocated', `repinned ${cidToText(cid)} out of ${peer}`)
      } catch (err) {
        if (options.signal?.aborted === true) return
        this.#changeLog.warn('failed to be re-allocated', `could not repin ${cidToText(cid)}: ${messageOf(err)}`)
      }
    }
    await using limiter = new TaskLimiter(MAX_PARALLEL_CHANGES)
    for await (const { cid, allocations } of consensus.state.list(options))
      if (allocations?.includes(peer) === true) await limiter.add(() => reallocate(cid), options)
    await limiter.idle()
    options.signal?.throwIfAborted()
  }

  /**
   * Pins a CID for pin requests. An existing pin keeps its labels and its type, and gets the replicas that a new
   * request adds. The pin is written again anyway, so that it survives a concurrent removal.
   *
   * @throws ClusterError `ERR_PIN_CONFLICT` for a shard or a cluster DAG, `ERR_PIN_OWNED` if the pin cannot get the
   *   minimum of the request, `ERR_DENIED`
   */
  async pinRequested(
    cid: CID,
    { request, allocations = [], origins = [], ...options }: PinRequestedOptions = {}
  ): Promise<Pin> {
    this.checkWritable()
    const { consensus, writer, policies, denials, placements } = this.#components
    if (request !== undefined) await denials.check(cid)
    const edit = async (read: Pin | undefined): Promise<Pin> => {
      // An unreadable pin may belong to an operator, so it is not overwritten.
      const existing = read ?? (await consensus.state.lookup(cid, options))
      if (existing === 'damaged') throw unreadablePin(cid)
      if (existing !== undefined) {
        const kept = keptForRequest(existing, origins)
        return request === undefined ? kept : this.#raise(kept, existing, request, { ...options, allocations })
      }
      const bare = asRequested(emptyPin(cid), policies.defaultName)
      const desired = request === undefined ? await placements.share(bare) : placements.assign(bare, request)
      return this.#prepare({ ...desired, allocations: [...allocations], origins }, undefined, options)
    }
    return (await writer.update(cid, 'keep', edit, { ...options, isRequest: request !== undefined })).pin
  }

  /** Fails if a new pin for a request cannot be allocated. Without a CID, the allocation reserves no disk space. */
  async tryRequested(cid: CID, request: PlacedRequest, options: AbortOptions): Promise<void> {
    await this.allocate(this.#components.placements.assign(emptyPin(cid), request), UNDEFINED_CID, options)
  }

  /** Adds the replicas of a new request to an existing pin. */
  async #raise(
    kept: Pin,
    existing: Pin,
    request: PlacedRequest,
    options: AbortOptions & { allocations: readonly PeerId[] }
  ): Promise<Pin> {
    const { placements } = this.#components
    // The placement of former owners does not apply to the new one.
    const wanted = isReleased(existing) ? placements.assign(kept, request) : placements.raise(kept, request)
    const own = placements.assign(emptyPin(kept.cid), request)
    // A pin for every peer satisfies a minimum only if the cluster has that many peers, so a trial allocation checks
    // that.
    if (isPinnedEverywhere(wanted)) await this.#allocations(withReplicationFactors(own, this.#init), undefined, options)
    const pin = await this.#replace(kept, wanted, options).catch((cause: unknown) => {
      if (!isShortage(cause)) throw cause
      // The shortage is no error if the pin meets the request. The controller adds the rest when there are enough
      // peers.
      if (placements.meets(kept, request)) return kept
      // The error of another policy is replaced, because it would reveal the name of that policy.
      throw policyNameOf(wanted) === policyNameOf(own) ? cause : cannotRaise(kept.cid)
    })
    if (!placements.meets(pin, request)) throw cannotRaise(kept.cid)
    return pin
  }

  /** Gives a pin the placement that its owners need now. Does nothing if the pin has changed since it was read. */
  async follow(pin: Pin, shared: Pin, options: AbortOptions): Promise<boolean> {
    this.checkWritable()
    const reallocated = await this.#replace(pin, shared, options)
    return this.#components.writer.swap(pin, reallocated, 'edit', options)
  }

  /**
   * Allocates a stored pin again for other factors or another policy. A sharded pin can only get the policy, for which
   * it is converted later.
   *
   * @param options - `allocations` are preferred for added replicas
   */
  async #replace(
    pin: Pin,
    wanted: Pin,
    { allocations = [], ...options }: AbortOptions & { allocations?: readonly PeerId[] }
  ): Promise<Pin> {
    const name = policyNameOf(wanted)
    const hasNewPolicy = name !== policyNameOf(pin)
    if (pin.type === 'meta-pin') {
      if (!hasNewPolicy || name === undefined || !isRequested(pin)) return pin
      return this.#changed(pin, pin, { metadata: { [POLICY_KEY]: name } }, options)
    }
    if (!hasNewPolicy && haveSameFactors(pin, wanted)) return wanted
    const unallocated = { ...toReallocate(wanted, allocations), ...(hasNewPolicy && { timestamp: Time.now() }) }
    return this.#prepare(unallocated, pin, options)
  }

  /**
   * Adds the demands of the pin requests to the placement that an operator has given a pin.
   *
   * @throws ClusterError `ERR_PIN_OWNED` for shards with too little redundancy
   */
  async #share(requested: Pin, existing: Pin | undefined, { ignoresDefaults = false } = {}): Promise<Pin> {
    const { placements } = this.#components
    const desired = withUnknownControl(requested, existing)
    if (existing === undefined || isChildPin(desired) || desired.mode === 'direct') return desired
    if (desired.type === 'meta-pin') {
      if (existing.type !== 'meta-pin' || !haveSameFactors(desired, existing)) await placements.checkSharded(desired)
      return withControl(desired, { raised: undefined })
    }
    const pin = withReplicationFactors(desired, this.#init)
    const shared = await placements.share(pin, { ignoresDefaults })
    const isSame = haveSameFactors(shared, pin) && policyNameOf(shared) === policyNameOf(pin)
    return isSame ? shared : toReallocate(shared, pin.allocations ?? [])
  }

  /** The shards and the cluster DAG of a sharded pin; empty for any other CID. */
  async *childPinsOf(cid: CID, options: AbortOptions = {}): AsyncIterable<CID> {
    yield* this.#childPins.of(await this.#components.consensus.state.get(cid, options), options)
  }

  /** Pins added content on the peers that store its blocks. For sharded content, see {@link pinRootPins}. */
  async pinAdded(
    roots: readonly CID[],
    pinOptions: PinOptions,
    allocations: readonly PeerId[],
    options: PinAddedOptions = {}
  ): Promise<void> {
    const rootPins = roots.map((root): Pin => {
      const pin = pinWithOptions(root, { ...pinOptions, mode: 'recursive', pinUpdate: null })
      return { ...pin, allocations: [...allocations] }
    })
    await this.#putRootPins(rootPins, options)
  }

  /**
   * Pins a child pin of a sharded pin, before the pin itself.
   *
   * @returns false if the CID was pinned already
   */
  async pinChild(pin: Pin, { isIndexPin = false, ...options }: PinChildOptions = {}): Promise<boolean> {
    const isNew = !(await this.#components.consensus.state.has(pin.cid, options))
    await this.put(isIndexPin ? this.#childPins.leaseForAdd(pin) : pin, options)
    return isNew
  }

  /** Pins sharded pins after all of their child pins. */
  async pinRootPins(rootPins: readonly Pin[], childPins: readonly ChildPin[], options: PinAddedOptions): Promise<void> {
    const indexPins = childPins.filter(({ isIndexPin }) => isIndexPin).map(({ pin }) => pin.cid)
    await this.#childPins.check(indexPins, options)
    // A conversion reports success only when the new shards are complete.
    const replaced = options.isConversion === true ? rootPins : []
    for (const rootPin of replaced)
      await this.#components.untilPinned(this.#childPins.pinsOf(rootPin, options), options)
    await this.#putRootPins(rootPins, options)
    await this.#childPins.complete(rootPins, indexPins)
    // Only pins without an erasure code share shards with other adds.
    if (!rootPins.some(isCodedPin)) this.recentShards.add(rootPins, childPins)
  }

  /**
   * @throws ClusterError `ERR_BAD_PATH` if the path is malformed, `ERR_DENIED` if it is denied, or the error of the
   *   IPFS node
   */
  async resolve(path: string, { allowDenied = false, ...options }: ResolveOptions = {}): Promise<CID> {
    if (!allowDenied) await this.#components.denials.checkPath(path)
    try {
      return await this.#components.ipfs.resolve(path, options)
    } catch (cause) {
      if (!(cause instanceof ClusterError) || cause.code !== 'ERR_BAD_REQUEST') throw cause
      throw new ClusterError('ERR_BAD_PATH', `error parsing path: ${cause.message}`, { cause })
    }
  }

  /** Allocates content that is about to be added. Empty if every peer gets it. */
  async allocate(pinOptions: PinOptions, cid: CID, options?: AllocateOptions): Promise<PeerId[]> {
    this.checkWritable()
    const pin = withReplicationFactors(pinWithOptions(cid, pinOptions), this.#init)
    return this.#allocations(pin, undefined, options ?? {})
  }

  /**
   * Explains the current allocation for a CID, with the options of its pin or the defaults of a new pin. Returns
   * undefined if every peer gets it, or if the allocator does not support explanations.
   */
  async explain(cid: CID, options: AbortOptions = {}): Promise<AllocationExplanation | undefined> {
    const { allocator, consensus, policies } = this.#components
    const existing = await consensus.state.get(cid, options)
    const desired = existing ?? withPolicyName(pinWithOptions(cid, defaultPinOptions()), policies.defaultName)
    const policy = policies.findFor(desired)
    if (policy === undefined && policyNameOf(desired) !== undefined && policies.isEnabled) return undefined
    const factors = policy !== undefined && isReplicated(desired) ? factorsOf(policy) : {}
    const pin = withReplicationFactors({ ...desired, ...factors }, this.#init)
    if (pin.type === 'meta-pin' || isPinnedEverywhere(pin)) return undefined
    const explanation = await allocator.explain?.(
      { pin, ...(existing !== undefined && { existing }), exclude: this.#unschedulablePeers(existing) },
      options
    )
    if (explanation === undefined) return undefined
    return { ...explanation, peers: explanation.peers.map((verdict) => this.#withSchedulingState(verdict)) }
  }

  /** Adds the scheduling state of an excluded peer as the reason. */
  #withSchedulingState(verdict: PeerVerdict): PeerVerdict {
    const state = this.#components.schedulingStates.list().find(({ peer }) => peer === verdict.peer)
    const cause = SCHEDULING_LABELS[state?.kind ?? '']
    return verdict.reason === 'excluded' && cause !== undefined ? { ...verdict, because: cause } : verdict
  }

  /**
   * Replaces each replication factor that is 0 by the default of this peer.
   *
   * @throws ClusterError `ERR_BAD_REPLICATION_FACTOR` if no pin can have the resulting factors
   */
  withFactors<T extends PinOptions>(options: T): T {
    return withReplicationFactors(options, this.#init)
  }

  /** @throws ClusterError `ERR_FOLLOWER_MODE` if this peer is a follower */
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
    desired: Pin,
    existing: Pin | undefined,
    { isNewContent = false, ...options }: AllocateOptions & { isNewContent?: boolean }
  ): Promise<Pin> {
    this.#components.policies.checkReadable(policyNameOf(existing))
    const pin = withReplicationFactors(desired, this.#init)
    checkExpiry(pin, Time.now())
    if (existing !== undefined && !isNewContent) checkRepin(pin, existing)
    checkPinType(pin)
    const placed =
      (await this.#pinPolicies.place(pin, existing, options)) ??
      withMoveOf(existing, { ...pin, allocations: await this.#allocations(pin, existing, options) })
    const where = isPinnedEverywhere(placed) ? 'everywhere' : `on ${placed.allocations?.join(', ')}`
    this.#changeLog.debug('added to the pinset', `pinning ${cidToText(pin.cid)} ${where}`)
    return withChosenPeers(withRequestsOf(existing, placed), this.#components.isTrustedToStore)
  }

  /**
   * Pins the roots of an add, and replaces any existing pins of their CIDs. If one root is invalid, none is pinned. The
   * consensus receives them together, and commits them in one change.
   */
  async #putRootPins(
    rootPins: readonly Pin[],
    { isConversion = false, requested = defaultAddParams(), ...options }: PinAddedOptions
  ): Promise<void> {
    const { consensus, writer } = this.#components
    if (isConversion) {
      for (const rootPin of rootPins) await this.#convert(rootPin, options)
      return
    }
    const changes = await Promise.all(
      rootPins.map(async (rootPin) => {
        await this.#components.denials.check(rootPin.cid)
        const existing = await consensus.state.get(rootPin.cid, options)
        const added = { ...rootPin, timestamp: Time.now() }
        const own = existing && this.#components.placements.unshared(existing)
        // The peers of an add are only a preference, so they contradict no policy.
        const selected =
          policyNameOf(requested) === undefined
            ? this.#pinPolicies.inherit(added, own, { ...requested, userAllocations: null })
            : added
        const desired = await this.#share(selected, existing)
        return { rootPin, existing, pin: await this.#prepare(desired, existing, { ...options, isNewContent: true }) }
      })
    )
    for (const { pin, rootPin } of changes) await this.#pinPolicies.updateShards(pin, rootPin, options)
    options.signal?.throwIfAborted()
    await this.#recordConversions(changes)
    // The writes ignore the signal, because an aborted caller could not determine whether the content is pinned.
    await Promise.all(changes.map(({ existing, pin }) => writer.put(pin, { isRepin: existing !== undefined })))
  }

  /** Replaces a converted pin. Options that changed during the conversion are kept. */
  async #convert(rootPin: Pin, options: AbortOptions): Promise<void> {
    const edit = async (read: Pin | undefined): Promise<Pin> => {
      const existing = read ?? (await this.get(rootPin.cid, options))
      const { replacedBy } = controlOf(existing)
      const labeled = withControl(withLabels({ ...rootPin, timestamp: Time.now() }, existing), { replacedBy })
      const wanted = await this.#share(this.#pinPolicies.converted(labeled, rootPin), existing)
      const pin = await this.#prepare(wanted, existing, { ...options, isNewContent: true })
      options.signal?.throwIfAborted()
      await this.#recordConversions([{ existing, pin }])
      return pin
    }
    const causeOf = (before: Pin | undefined, after: Pin): Cause =>
      policyNameOf(before) === policyNameOf(after) ? 'edit' : 'placement'
    await this.#components.writer.update(rootPin.cid, causeOf, edit)
  }

  /** Marks the shards of sharded pins before those pins are replaced, so that no crash leaves the shards behind. */
  async #recordConversions(changes: readonly { existing: Pin | undefined; pin: Pin }[]): Promise<void> {
    const replaced = changes.flatMap(({ existing, pin }) => {
      const clusterDag = existing?.type === 'meta-pin' ? existing.reference : null
      return clusterDag === null || clusterDag.equals(pin.reference) ? [] : { clusterDag, rootPin: pin.cid }
    })
    for (const group of Map.groupBy(replaced, ({ clusterDag }) => cidToText(clusterDag)).values()) {
      const rootPins = group.map(({ rootPin }) => rootPin)
      if (group[0] !== undefined) await this.#childPins.recordConverted(group[0].clusterDag, rootPins)
    }
  }

  async #allocations(
    pin: Pin,
    existing: Pin | undefined,
    { exclude = [], size, staying, ...options }: AllocateOptions
  ): Promise<PeerId[]> {
    if (pin.type === 'meta-pin') return []
    if (isPinnedEverywhere(pin)) return []
    const desired = pin.allocations ?? []
    if (desired.length > 0) return desired
    if (existing !== undefined && exclude.length === 0 && this.#isOnMaintainedPeer(pin, existing)) {
      return [...(existing.allocations ?? [])]
    }
    const excluded = [...exclude, ...this.#unschedulablePeers(existing)]
    return this.#components.allocator.allocate(
      {
        pin,
        size,
        ...(existing && { existing }),
        ...(staying && { staying }),
        ...(excluded.length > 0 && { exclude: excluded })
      },
      options
    )
  }

  /**
   * True if a pin keeps its allocations because one of its peers is under maintenance: that peer may have no metrics.
   */
  #isOnMaintainedPeer(pin: Pin, existing: Pin): boolean {
    const allocations = existing.allocations ?? []
    const kinds = this.#components.schedulingStates
      .list()
      .filter(({ peer }) => allocations.includes(peer))
      .map(({ kind }) => kind)
    const isComplete = allocations.length >= pin.replicationFactorMin && allocations.length <= pin.replicationFactorMax
    if (!isComplete || !kinds.includes('maintenance') || kinds.includes('drain')) return false
    return this.#pinPolicies.complies({ ...pin, allocations })
  }

  /**
   * Peers that a pin must not be allocated to. Peers with a scheduling state get no new pins, and drained ones keep
   * none.
   */
  #unschedulablePeers(existing: Pin | undefined): PeerId[] {
    const isAllocated = (peer: PeerId): boolean => existing?.allocations?.includes(peer) === true
    const schedulingStates = this.#components.schedulingStates.list()
    return schedulingStates.filter(({ peer, kind }) => kind === 'drain' || !isAllocated(peer)).map(({ peer }) => peer)
  }

  /** Pins a CID with the options and allocations of another pin, except for name and expiry. */
  async #update(
    from: CID,
    to: CID,
    pinOptions: PinOptions,
    { replacesLabels, ...options }: ChangeOptions & UpdateOptions
  ): Promise<Pin> {
    const existing = await this.get(from, options)
    const replaced = await this.#components.consensus.state.get(to, options)
    if (existing.type !== 'pin' && !isCodedPin(existing)) {
      throw new ClusterError('ERR_PIN_CONFLICT', 'this pin type cannot be updated')
    }
    const updated = updatedPin(existing, to, pinOptions, { replacesLabels })
    const pin = this.#pinPolicies.inherit(await this.#pinPolicies.afterUpdate(updated, existing, options), replaced)
    const withoutCode: Pin = {
      ...pin,
      metadata: clientMetadata(pin.metadata),
      type: 'pin',
      reference: null,
      pinUpdate: null
    }
    if (replaced !== undefined && isCodedPin(replaced)) {
      return this.#repinCoded(replaced, { ...withoutCode, replicationFactorMin: 0, replicationFactorMax: 0 }, options)
    }
    // Content that is only named by its CID cannot be coded, so it gets the replicas that the pin would need.
    if (isCodedPin(existing)) return this.#put(withoutCode, replaced, options)
    if (replaced !== undefined) checkRepin(pin, replaced)
    // Other owners can need a placement that differs from the placement of the source. The pin then takes the path of a
    // regular pin, which adds their demands.
    if (replaced !== undefined && (await this.#components.placements.share(pin)) !== pin)
      return this.#put(pin, replaced, options)
    const placed = (await this.#pinPolicies.place(pin, replaced, options)) ?? pin
    await this.#components.writer.put(withRequestsOf(replaced, placed), {
      ...options,
      ...(replaced && { isRepin: true })
    })
    return placed
  }
}

/**
 * Returns the pin that `pin update` derives from an existing pin. Of the requested options, only the name and the
 * expiry apply by default.
 */
export function updatedPin(
  source: Pin,
  to: CID,
  { name, expireAt, origins, metadata }: PinOptions,
  { replacesLabels = false }: UpdateOptions
): Pin {
  const existing = asOperatorPin(source)
  const now = Time.now()
  const isInFuture = !expireAt.isZero && expireAt.toUnixNanoseconds() > now.toUnixNanoseconds()
  const pin: Pin = {
    ...existing,
    metadata: clientMetadata(existing.metadata),
    ...(replacesLabels && { origins, metadata }),
    cid: to,
    pinUpdate: existing.cid,
    timestamp: now,
    name: name === '' ? existing.name : name,
    expireAt: isInFuture ? expireAt : existing.expireAt
  }
  // The allocations are copied, so the move that explains them is too.
  return withControl(pin, { ...moveOf(source), chosen: controlOf(source).chosen })
}

/** True if changes set the replication factors or the policy. */
export function changesPlacement({
  replicationFactorMin: min,
  replicationFactorMax: max,
  metadata
}: PinChanges): boolean {
  return min !== undefined || max !== undefined || metadata === null || metadata?.[POLICY_KEY] !== undefined
}

function hasPreference({ userAllocations }: PinChanges): boolean {
  return (userAllocations ?? []).length > 0
}

/** Leaves the peers of a pin to the allocator. A policy allows no preference. */
function toReallocate(pin: Pin, preferred: readonly PeerId[]): Pin {
  const userAllocations = policyNameOf(pin) === undefined ? [...(pin.userAllocations ?? []), ...preferred] : []
  return { ...pin, allocations: [], userAllocations: userAllocations.length > 0 ? userAllocations : null }
}

function cannotRaise(cid: CID): ClusterError {
  return new ClusterError(
    'ERR_PIN_OWNED',
    `cannot give ${cidToText(cid)} the requested replicas: they cannot be combined with the placement or the shards that the CID has. ` +
      'Request fewer replicas, or ask an operator to change the pin'
  )
}

/** An existing pin after a user has requested its CID. Requests are always recursive. */
function keptForRequest(existing: Pin, origins: Multiaddr[]): Pin {
  if (existing.type !== 'pin' && existing.type !== 'meta-pin') {
    throw new ClusterError('ERR_PIN_CONFLICT', 'this CID belongs to sharded content. Pin the root CID instead')
  }
  const shared = withControl(sharedPin(existing, Infinity), { isImported: undefined })
  return { ...shared, ...(isRequested(existing) && origins.length > 0 && { origins }) }
}

/** Keeps a pin alive for its pin requests: the expiry of an operator does not end a pin that has other owners. */
function withRequestsOf(existing: Pin | undefined, pin: Pin): Pin {
  return existing !== undefined && isHeldForRequests(existing) ? sharedPin(pin, Infinity) : pin
}

/** True if a pin is kept for longer than before, or for another owner. */
function isExtended(before: Pin, after: Pin): boolean {
  return !keepsAllOf(retentionOf(before), retentionOf(after))
}

/** A change that keeps the peers and the factors of a pin lets its move continue. Any other change ends it. */
function withMoveOf(existing: Pin | undefined, pin: Pin): Pin {
  if (existing === undefined) return pin
  const hasSamePeers = pin.allocations?.toSorted().join() === existing.allocations?.toSorted().join()
  if (hasSamePeers && haveSameFactors(pin, existing)) return withMove(pin, moveOf(existing))
  // The allocator keeps peers that are down, even beyond the maximum, so a new move trims the pin to that maximum.
  const { allocations, replicationFactorMax: max } = pin
  return withMove(pin, max > 0 && (allocations ?? []).length > max ? { replicas: max } : {})
}
