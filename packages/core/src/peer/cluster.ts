import {
  ACTIONS,
  defaultPinOptions,
  emptyPin,
  hasFactors,
  InvitationSettings,
  POLICY_KEY,
  withPinChanges
} from '@ipfs-cluster/api'
import type { LostBlocks, Pin, PinChanges, PinOptions, PinResult } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { gateFor, refusalOf } from '../access/admission/gate.ts'
import type { Admission, Gate } from '../access/admission/gate.ts'
import type { Caller } from '../access/admission/index.ts'
import { creatorFor } from '../access/creations.ts'
import { readHistories } from '../consensus/histories.ts'
import { clientRolesOf, countedStatus } from '../members/status/counted-peers.ts'
import type { CountedStatusComponents } from '../members/status/counted-peers.ts'
import { explainStatuses } from '../members/status/explain.ts'
import { upgradeCluster } from '../members/trust/upgrade.ts'
import type { PinCidOptions } from '../operations/pin/interface.ts'
import { preferenceWarning, skippedPeersWarning } from '../operations/pin/pin-checks.ts'
import { changesPlacement, updatedPin } from '../operations/pin/pinning.ts'
import { pinKey } from '../state/codec/index.ts'
import { byPlacement, withoutControl } from '../state/index.ts'
import type { Cluster } from './interface.ts'
import type { UseCases } from './use-cases.ts'
import { accessView } from './views/access-view.ts'
import { aliasesView } from './views/aliases-view.ts'
import { reads } from './views/bound-methods.ts'
import { contentView, denylistView } from './views/denylist-view.ts'
import { explainMissingRoot, explainNeverStored } from './views/never-stored.ts'
import { privacyOf } from './views/privacy.ts'
import { ownerView } from './views/owner-view.ts'
import { acceptLoss } from '../operations/accept-loss.ts'
import { policiesView } from './views/policies-view.ts'
import { callUnpin, trashView } from './views/removal-views.ts'
import { withWarnings } from './views/requested-upload.ts'
import { uploads } from './views/uploads.ts'
import { webhooksView } from './views/webhooks-view.ts'
import { missingBlocks } from './views/blocks-view.ts'

/**
 * The use cases of a peer as one caller sees them. APIs have no other access to them, so a new method of
 * {@link Cluster} does not compile until it is listed here: either as a read, or with the change that must be admitted
 * for it.
 */
export function clusterFor(useCases: UseCases, admission: Admission, caller: Caller): Cluster {
  const { peerId, peername, events, consensus, metrics, holdings, readiness } = useCases
  const gate = gateFor(admission, caller)
  const cluster: Cluster = {
    peerId,
    peername,
    events,
    state: consensus.state,
    metrics,
    holdings,
    confirmed: useCases.confirmed,
    content: contentView(useCases),
    denylist: denylistView(useCases, gate, (cid, options) => cluster.unpin(cid, options)),
    as: (other) => clusterFor(useCases, admission, other),
    admit: (change, options) => gate.call(change, options, () => {}),
    audit: gate.audit,
    access: accessView(useCases, gate),
    ready: (options) => readiness.wait(options),
    waitingFor: () => readiness.waitingFor,
    ...pinMethods(useCases, gate),
    missingBlocks: missingBlocks(useCases, gate),
    ...statusMethods(useCases, gate),
    verify: (cid, options) => gate.stream({ kind: 'verify', cid }, options, () => useCases.verify(cid, options)),
    acceptLoss: async (cid, blocks, options) => {
      const accept = (): Promise<LostBlocks> => acceptLoss(useCases, cid, blocks, options)
      if (options?.dryRun !== true) return gate.call({ kind: 'accept-loss', cid }, options, accept)
      gate.authorize(ACTIONS['accept-loss'], 'accept-loss')
      return accept()
    },
    local: localView(useCases, gate),
    members: membersView(useCases, gate),
    facts: factsView(useCases),
    invite: (settings, options) =>
      gate.call(
        { kind: 'invite-peer' },
        options,
        () => {
          useCases.pinning.checkWritable()
          const origin = { ...creatorFor(caller), notAfter: caller.expiresAt, creator: caller.token }
          return useCases.invitations.create({ ...InvitationSettings.zero(), ...settings }, origin)
        },
        ({ id }) => id
      ),
    upgrade: (options) =>
      gate.call({ kind: 'upgrade-cluster' }, options, () => {
        useCases.pinning.checkWritable()
        return upgradeCluster(useCases, options)
      }),
    repair: repairView(useCases, gate),
    erasure: erasureView(useCases, gate),
    backup: backupView(useCases, gate),
    trash: trashView(useCases, gate),
    owners: (cids) =>
      Promise.all(
        cids.map(async (cid) => (refusalOf(caller, 'cluster:read') === undefined ? useCases.owners.list(cid) : []))
      ),
    filterOwned: async (keys) =>
      refusalOf(caller, 'cluster:read') === undefined ? useCases.owners.filter(keys) : new Set(),
    mayHaveOwners: () => useCases.owners.mayExist,
    policies: policiesView(useCases, gate),
    aliases: aliasesView(useCases, gate, (path, options) => useCases.pinning.resolve(path, options)),
    sizes: sizesView(useCases, gate),
    webhooks: webhooksView(useCases, gate),
    consensus: consensusView(useCases, gate)
  }
  return caller.role === 'user' ? ownerView(useCases, gate, cluster, caller.user ?? '') : cluster
}

type PinMethod = 'pin' | 'pinPath' | 'pinProvisionally' | 'changePin' | 'unpin' | 'unpinPath' | 'add' | 'convert'

function pinMethods(useCases: UseCases, gate: Gate): Pick<Cluster, PinMethod | 'pinGet' | 'resolve' | 'replacements'> {
  const { consensus, pinning, placements, policies, replacements, requests, adder, removals, owners } = useCases
  const { recipients, peers } = useCases
  const { call, stream } = gate
  /**
   * Checks the preferred peers of a request before it changes anything.
   *
   * @returns a function that warns if the resulting pin lacks them
   */
  const checkPreference = async (
    cid: CID,
    preference: Pick<PinChanges, 'userAllocations'>,
    options: AbortOptions | undefined
  ): Promise<(pin: Pin) => string | undefined> => {
    if (!preference.userAllocations?.length) return () => undefined
    const existing = await consensus.state.get(cid, options)
    recipients.checkPreferred(preference.userAllocations, existing?.allocations ?? [])
    return (pin) => (existing ? preferenceWarning(pin, preference) : skippedPeersWarning(pin, preference, peers.nameOf))
  }
  const warningFor = async (pin: Pin | undefined): Promise<string | undefined> =>
    pin !== undefined && (await owners.exist(pinKey(pin.cid))) ? placements.warningForOperator(pin) : undefined
  const withWarning = (pin: Pin, ...warnings: (string | undefined)[]): PinResult => {
    const warning = warnings.filter(Boolean).join('; ')
    return warning === '' ? pin : { ...pin, warning }
  }
  /** The pin that a request overwrites, if it could lose the default policy. */
  const pinWithDefault = async (cid: CID, options?: AbortOptions): Promise<Pin | undefined> =>
    policies.defaultName === undefined ? undefined : consensus.state.get(cid, options)
  const upload = uploads(useCases, gate, async function* (entries, params, options) {
    recipients.checkPreferred(params.userAllocations)
    const existing: [CID, Pin | undefined][] = []
    let isAllocated = false
    const beforePin = async (roots: readonly CID[]): Promise<void> => {
      for (const root of params.noPin ? [] : roots) {
        const before = await pinWithDefault(root)
        if (before !== undefined || (await owners.exist(pinKey(root)))) existing.push([root, before])
      }
      await options?.beforePin?.(roots)
    }
    for await (const output of adder.add(entries, params, { ...options, beforePin })) {
      const warnings = new Set<string | undefined>()
      if (!isAllocated && output.allocations.length > 0) {
        isAllocated = true
        const skipped = skippedPeersWarning(output, params, peers.nameOf)
        if (skipped !== undefined) warnings.add(skipped)
      }
      for (const [root, before] of existing.splice(0)) {
        const after = await consensus.state.get(root)
        warnings.add(placements.replacementWarning(before, after)).add(await warningFor(after))
      }
      yield withWarnings(output, warnings)
    }
  })
  async function pin(
    cid: CID,
    input: PinOptions,
    { supersedes, isAdded = false, ...options }: PinCidOptions = {}
  ): Promise<PinResult> {
    const pinOptions = withoutControl(input)
    const { pinUpdate } = pinOptions
    const source =
      pinUpdate === null || pinUpdate.equals(cid) ? undefined : await consensus.state.get(pinUpdate, options)
    const replaced = supersedes?.equals(cid) === false ? supersedes : undefined
    const pinAdmitted = async (): Promise<PinResult> => {
      // The unpin is admitted now, because the peer removes the old pin later, on behalf of this caller.
      const old =
        replaced && (await call({ kind: 'unpin', cid: replaced }, options, () => pinning.get(replaced, options)))
      if (old !== undefined) replacements.checkLimit()
      const isNewContent = isAdded && !(await consensus.state.has(cid, options))
      const ignoredIn = await checkPreference(cid, pinOptions, options)
      const before = hasFactors(pinOptions) ? await pinWithDefault(cid, options) : undefined
      const pinned = await (isNewContent
        ? adder.pinStored(cid, pinOptions, options)
        : pinning.pin(cid, pinOptions, { ...options, isByCid: !isAdded }))
      if (old !== undefined) await replacements.start(old.cid, cid)
      return withWarning(
        pinned,
        placements.replacementWarning(before, pinned),
        await warningFor(pinned),
        ignoredIn(pinned)
      )
    }
    const effectiveOptions = source ? updatedPin(source, cid, pinOptions, options) : pinOptions
    return call({ kind: 'pin', cid, options: effectiveOptions }, options, pinAdmitted)
  }
  const unpin: Cluster['unpin'] = (cid, options) => callUnpin(gate, cid, options, () => removals.unpin(cid, options))
  return {
    pin,
    pinPath: async (path, pinOptions, options) => pin(await pinning.resolve(path, options), pinOptions, options),
    pinProvisionally: (cid, options) =>
      call({ kind: 'pin', cid, options: defaultPinOptions() }, options, () => adder.pinProvisionally(cid, options)),
    async changePin(cid, input, options) {
      const changes = withoutControl(input)
      const change = async (): Promise<PinResult> => {
        const write = (): Promise<Pin> => pinning.change(cid, changes, options)
        const isNew = options?.create === true && !(await consensus.state.has(cid, options))
        const mayReplace = hasFactors(changes) && changes.metadata?.[POLICY_KEY] === undefined
        const before = mayReplace ? await pinWithDefault(cid, options) : undefined
        const ignoredIn = await checkPreference(cid, changes, options)
        const changed = await (isNew ? useCases.accepted.accept(cid, write) : write())
        const ignored = ignoredIn(changed)
        if (!changesPlacement(changes)) return withWarning(changed, ignored)
        if (options?.create !== true) await requests.dropDefaults(cid)
        return withWarning(changed, placements.replacementWarning(before, changed), await warningFor(changed), ignored)
      }
      if (options?.create !== true) return call({ kind: 'change-pin', cid, changes }, options, change)
      const changed = withPinChanges((await consensus.state.get(cid, options)) ?? emptyPin(cid), changes)
      return call({ kind: 'pin', cid, options: changed }, options, change)
    },
    unpin,
    unpinPath: async (path, options) => unpin(await pinning.resolve(path, { ...options, allowDenied: true }), options),
    add: (entries, params, options) =>
      stream(
        { kind: 'add', params },
        options,
        () => upload(entries, withoutControl(params), options),
        ({ cid }) => cid?.toString()
      ),
    convert: (cid, redundancy, options) =>
      stream({ kind: 'convert', cid, redundancy }, options, () => adder.convert(cid, redundancy, options)),
    pinGet: (cid, options) => pinning.get(cid, options),
    resolve: (path, options) => pinning.resolve(path, options),
    replacements: () => replacements.list()
  }
}

function statusMethods(
  useCases: UseCases,
  { call, stream }: Gate
): Pick<
  Cluster,
  | 'status'
  | 'statusAll'
  | 'listStatuses'
  | 'countedStatus'
  | 'peerRoles'
  | 'missingRoot'
  | 'privacy'
  | 'explain'
  | 'recover'
  | 'recoverLocal'
  | 'recoverAll'
> {
  const { statuses, pinning, local, recoverLocal, consensus, policySurvey, peers, peerTable, confirmations } = useCases
  const counting: CountedStatusComponents = {
    state: consensus.state,
    peers,
    members: () => peerTable.members().map(({ id }) => id),
    checkShards: (pin, options) => confirmations.confirm(pin, { ...options, proof: 'none' })
  }
  return {
    ...reads(statuses, 'status', 'statusAll'),
    listStatuses: (filter, options) => statuses.list(filter, options),
    countedStatus: (status, options) => countedStatus(counting, status, options),
    peerRoles: () =>
      clientRolesOf(
        peers,
        counting.members().filter((peer) => peer !== peers.peerId)
      ),
    missingRoot: (cid, options) => explainMissingRoot(useCases, consensus.state, cid, options),
    privacy: (options) => privacyOf(useCases, options),
    async explain(cid, options) {
      const [info, allocation, ids] = await Promise.all([
        statuses.statusEverywhere(cid, options),
        pinning.explain(cid, options),
        Array.fromAsync(local.peers(options))
      ])
      // A status gets the name of a peer from its ping. A peer that is down sends none, so its name is filled in here.
      for (const [peer, entry] of Object.entries(info.peerMap)) entry.peername ||= peers.nameOf(peer)
      explainStatuses(info, ids, consensus)
      const policy = await policySurvey.explain(await consensus.state.get(cid, options), options)
      const neverStored = await explainNeverStored(useCases, info, options)
      return { info, ...(allocation && { allocation }), ...(policy && { policy }), ...(neverStored && { neverStored }) }
    },
    recover: (cid, options) => call({ kind: 'recover', cid }, options, () => statuses.recover(cid, options)),
    recoverLocal: (cid, options) => call({ kind: 'recover', cid }, options, () => recoverLocal(cid, options)),
    recoverAll: (options) => stream({ kind: 'recover', cid: undefined }, options, () => statuses.recoverAll(options))
  }
}

function localView({ local }: UseCases, { stream }: Gate): Cluster['local'] {
  return {
    ...reads(local, 'id', 'version', 'peers', 'bandwidthByProtocol', 'isFull', 'diskUsage'),
    ...reads(local, 'status', 'list', 'pinCounts', 'queuedSince', 'workers', 'setCertificate'),
    recoverAll: (options) => stream({ kind: 'recover', cid: undefined }, options, () => local.recoverAll(options)),
    repoGc: (options) => stream({ kind: 'repo-gc' }, options, () => local.repoGc(options))
  }
}

function factsView({ facts, records }: UseCases): Cluster['facts'] {
  return {
    get requiresCredentials() {
      return facts.requiresCredentials
    },
    get unsupported() {
      return facts.unsupported
    },
    events: facts.events,
    // The wait for the facts keeps an open API from handing out the tokens of users, so it is skipped if there are no
    // users.
    untilCurrent: async (options) => (records.hasUsers ? facts.untilCurrent(options) : undefined)
  }
}

function membersView(
  { members, sizes, facts, pinning, creations }: UseCases,
  { caller, call, stream }: Gate
): Cluster['members'] {
  const change: Cluster['members']['change'] = async (peer, changes) => {
    members.checkChange(peer, changes)
    if (changes.trust === true) await creations.recordPeer(peer, creatorFor(caller))
    await members.change(peer, changes)
  }
  return {
    ...reads(members, 'rows', 'listed', 'apis', 'healthChecks', 'retained', 'connectGraph', 'repoStat'),
    ...reads(members, 'trends', 'timeline', 'logs'),
    overview: async (options) => ({ ...(await members.overview(options)), size: await sizes.total(options) }),
    safety: async (options) => ({ ...(await members.safety(options)), size: await sizes.total(options) }),
    add: (peer, options) =>
      call({ kind: 'add-peer', peer }, options, async () => {
        if (facts.current.requiresInvitation) {
          // Trust ends only by a revocation, so a request that fails must not leave it behind.
          await members.checkReachable(peer, options)
          await change(peer, { trust: true })
        }
        return members.add(peer, options)
      }),
    change: (peer, changes, options) =>
      call({ kind: changes.trust === true ? 'trust-peer' : 'tag-peer', peer }, options, () => {
        pinning.checkWritable()
        return change(peer, changes)
      }),
    remove: (peer, options) =>
      call({ kind: 'remove-peer', peer }, options, () => {
        if (options?.revoke === true || facts.current.requiresInvitation) pinning.checkWritable()
        else facts.checkSupported()
        return members.remove(peer, options)
      }),
    release: (peer, cid, options) =>
      call({ kind: 'release', peer, cid }, options, () => members.release(peer, cid, options)),
    repoGc: (options) => stream({ kind: 'repo-gc' }, options, () => members.repoGc(options))
  }
}

function repairView(
  { repair, sizes, pinning, removalGate, consensus: { state } }: UseCases,
  { call }: Gate
): Cluster['repair'] {
  const { drains } = repair
  return {
    schedulingStates: () => drains.schedulingStates(),
    ...reads(repair, 'progress', 'rebalanceProgress'),
    async drainProgress(peer, options) {
      const progress = await drains.progress(peer, options)
      if (progress.left === 0) return progress
      const pins = state.list({
        ...options,
        skips: byPlacement(({ allocations }) => allocations?.includes(peer) !== true)
      })
      return { ...progress, size: await sizes.sum(pins, options) }
    },
    planRebalance: (options) => repair.planRebalance(options),
    setMaintenance: (peer, options) =>
      call({ kind: 'maintenance', peer }, options, () => {
        removalGate.checkDeadline(options?.until ?? 0)
        return drains.setMaintenance(peer, options)
      }),
    cordon: (peer, options) => call({ kind: 'cordon', peer }, options, () => drains.cordon(peer, options)),
    drain: (peer, options) => call({ kind: 'drain', peer }, options, () => drains.drain(peer, options)),
    uncordon: (peer, options) => call({ kind: 'uncordon', peer }, options, () => drains.uncordon(peer, options)),
    startRebalance: (plan, options) =>
      call({ kind: 'start-rebalance' }, options, () => {
        pinning.checkWritable()
        repair.startRebalance(plan)
      }),
    stopRebalance: (options) => call({ kind: 'stop-rebalance' }, options, () => repair.stopRebalance(options))
  }
}

function erasureView({ erasure }: UseCases, { stream }: Gate): Cluster['erasure'] {
  return {
    ...reads(erasure, 'codedPins', 'status', 'refresh', 'counts', 'shardsPerPeer'),
    repair: (cid, options) => stream({ kind: 'repair-shards', cid }, options, () => erasure.repair(cid, options))
  }
}

function sizesView({ sizes, pinning }: UseCases, { stream }: Gate): Cluster['sizes'] {
  return {
    ...reads(sizes, 'attach', 'bytesOf', 'overheadsOf'),
    measure: (cid, options) =>
      stream({ kind: 'measure', cid }, options, () => {
        pinning.checkWritable()
        return sizes.measure(cid, options)
      })
  }
}

function backupView({ backups }: UseCases, { caller, authorize, stream }: Gate): Cluster['backup'] {
  return {
    async *create(options) {
      authorize('admin:read', 'create-backup')
      yield* backups.create({ ...options, hasKeys: refusalOf(caller, 'aliases:publish') === undefined })
    },
    restore: (lines, options) =>
      stream({ kind: 'restore-backup' }, options, () =>
        backups.restore(lines, { ...options, notAfter: caller.expiresAt ?? Infinity, restorer: creatorFor(caller) })
      )
  }
}

function consensusView({ consensus, records }: UseCases, { call }: Gate): Cluster['consensus'] {
  return {
    get outage() {
      return consensus.outage
    },
    get progress() {
      return consensus.progress
    },
    announcedHeights: consensus.announcedHeights?.bind(consensus),
    histories: () => readHistories({ consensus, records }),
    giveUpUnavailable: () =>
      call({ kind: 'give-up-sync' }, undefined, async () => {
        await consensus.giveUpUnavailable?.()
        await records.giveUpUnavailable()
      })
  }
}
