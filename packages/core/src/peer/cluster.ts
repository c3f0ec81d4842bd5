import { defaultPinOptions, emptyPin, withPinChanges } from '@ipfs-cluster/api'
import type { Pin, PinOptions } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { AdmissionCheck, Caller, Change } from '../admission/index.ts'
import type { PinCidOptions } from '../pinning/interface.ts'
import { updatedPin } from '../pinning/pinning.ts'
import { explainStatuses } from '../status/explain.ts'
import type { Cluster } from './interface.ts'
import type { UseCases } from './use-cases.ts'

/** Runs an action once its change is admitted. */
interface Gate {
  readonly admit: Cluster['admit']
  readonly call: <T>(change: Change, options: AbortOptions | undefined, action: () => Promise<T> | T) => Promise<T>
  readonly stream: <T>(
    change: Change,
    options: AbortOptions | undefined,
    action: () => AsyncIterable<T>
  ) => AsyncIterable<T>
}

/**
 * The use cases of a peer as one caller sees them. APIs have no other access to them, so a new method of {@link Cluster}
 * does not compile until it is listed here: either as a read, or with the change that it needs admitted.
 */
export function clusterFor(useCases: UseCases, checks: readonly AdmissionCheck[], caller: Caller): Cluster {
  const { peerId, peername, events, consensus, metrics, holdings, content, readiness } = useCases
  const gate = gateFor(checks, caller)
  return {
    peerId,
    peername,
    events,
    state: consensus.state,
    metrics,
    holdings,
    content,
    as: (other) => clusterFor(useCases, checks, other),
    admit: gate.admit,
    ready: (options) => readiness.wait(options),
    waitingFor: () => readiness.waitingFor,
    ...pinMethods(useCases, gate),
    ...statusMethods(useCases, gate),
    local: localView(useCases, gate),
    members: membersView(useCases, gate),
    repair: repairView(useCases, gate),
    erasure: erasureView(useCases, gate),
    consensus: consensusView(useCases, gate)
  }
}

function gateFor(checks: readonly AdmissionCheck[], caller: Caller): Gate {
  const admit: Gate['admit'] = async (change, { signal } = {}) => {
    for (const check of checks) await check(change, caller, { signal })
  }
  return {
    admit,
    async call(change, options, action) {
      await admit(change, options)
      return action()
    },
    async *stream(change, options, action) {
      await admit(change, options)
      yield* action()
    }
  }
}

type PinMethod = 'pin' | 'pinPath' | 'pinProvisionally' | 'changePin' | 'unpin' | 'unpinPath' | 'add' | 'convert'

function pinMethods(
  { consensus, pinning, replacements, adder }: UseCases,
  { admit, call, stream }: Gate
): Pick<Cluster, PinMethod | 'pinGet' | 'resolve' | 'replacements'> {
  async function pin(cid: CID, pinOptions: PinOptions, request: PinCidOptions = {}): Promise<Pin> {
    const { supersedes, isAdded = false, ...options } = request
    const { pinUpdate } = pinOptions
    const source =
      pinUpdate === null || pinUpdate.equals(cid) ? undefined : await consensus.state.get(pinUpdate, options)
    await admit({ kind: 'pin', cid, options: source ? updatedPin(source, cid, pinOptions) : pinOptions }, options)
    let old: Pin | undefined
    if (supersedes !== undefined && !supersedes.equals(cid)) {
      // The peer removes it later, on behalf of this caller.
      await admit({ kind: 'unpin', cid: supersedes }, options)
      old = await pinning.get(supersedes, options)
      replacements.checkLimit()
    }
    await replacements.cancel(cid)
    const isNewContent = isAdded && !(await consensus.state.has(cid, options))
    const pinned = await (isNewContent
      ? adder.pinStored(cid, pinOptions, options)
      : pinning.pin(cid, pinOptions, options))
    if (old !== undefined) await replacements.add(old, cid)
    return pinned
  }
  const unpin: Cluster['unpin'] = (cid, options) =>
    call({ kind: 'unpin', cid }, options, () => pinning.unpin(cid, options))
  return {
    pin,
    pinPath: async (path, pinOptions, options) => pin(await pinning.resolve(path, options), pinOptions, options),
    pinProvisionally: (cid, options) =>
      call({ kind: 'pin', cid, options: defaultPinOptions() }, options, () => adder.pinProvisionally(cid, options)),
    async changePin(cid, changes, options) {
      if (options?.create === true) {
        const existing = await consensus.state.get(cid, options)
        await admit({ kind: 'pin', cid, options: withPinChanges(existing ?? emptyPin(cid), changes) }, options)
        await replacements.cancel(cid)
      } else {
        await admit({ kind: 'change-pin', cid, changes }, options)
      }
      return pinning.change(cid, changes, options)
    },
    unpin,
    unpinPath: async (path, options) => unpin(await pinning.resolve(path, options), options),
    add: (entries, params, options) =>
      stream({ kind: 'add', params }, options, () => adder.add(entries, params, options)),
    convert: (cid, redundancy, options) =>
      stream({ kind: 'convert', cid, redundancy }, options, () => adder.convert(cid, redundancy, options)),
    pinGet: (cid, options) => pinning.get(cid, options),
    resolve: (path, options) => pinning.resolve(path, options),
    replacements: () => replacements.list()
  }
}

function statusMethods(
  { statuses, pinning, local, recoverLocal, consensus }: UseCases,
  { call, stream }: Gate
): Pick<Cluster, 'status' | 'statusAll' | 'listStatuses' | 'explain' | 'recover' | 'recoverLocal' | 'recoverAll'> {
  return {
    ...reads(statuses, 'status', 'statusAll'),
    listStatuses: (filter, options) => statuses.list(filter, options),
    async explain(cid, options) {
      const [info, allocation, ids] = await Promise.all([
        statuses.statusEverywhere(cid, options),
        pinning.explain(cid, options),
        Array.fromAsync(local.peers(options))
      ])
      explainStatuses(info, ids, consensus.quorum)
      return { info, ...(allocation !== undefined && { allocation }) }
    },
    recover: (cid, options) => call({ kind: 'recover', cid }, options, () => statuses.recover(cid, options)),
    recoverLocal: (cid, options) => call({ kind: 'recover', cid }, options, () => recoverLocal(cid, options)),
    recoverAll: (options) => stream({ kind: 'recover', cid: undefined }, options, () => statuses.recoverAll(options))
  }
}

function localView({ local }: UseCases, { call, stream }: Gate): Cluster['local'] {
  return {
    ...reads(local, 'id', 'version', 'peers', 'bandwidthByProtocol', 'isFull', 'diskUsage'),
    ...reads(local, 'status', 'list', 'pinCounts', 'queuedSince'),
    recoverAll: (options) => stream({ kind: 'recover', cid: undefined }, options, () => local.recoverAll(options)),
    repoGc: (options) => call({ kind: 'repo-gc' }, options, () => local.repoGc(options))
  }
}

function membersView({ members }: UseCases, { call }: Gate): Cluster['members'] {
  return {
    ...reads(members, 'down', 'overview', 'healthChecks', 'safety', 'retained', 'connectGraph', 'repoStat'),
    add: (peer, options) => call({ kind: 'add-peer', peer }, options, () => members.add(peer, options)),
    remove: (peer, options) => call({ kind: 'remove-peer', peer }, options, () => members.remove(peer, options)),
    release: (peer, cid, options) =>
      call({ kind: 'release', peer, cid }, options, () => members.release(peer, cid, options)),
    repoGc: (options) => call({ kind: 'repo-gc' }, options, () => members.repoGc(options))
  }
}

function repairView({ repair }: UseCases, { call }: Gate): Cluster['repair'] {
  return {
    ...reads(repair, 'schedulingStates', 'progress', 'drainProgress', 'planRebalance', 'rebalanceProgress'),
    setMaintenance: (peer, options) =>
      call({ kind: 'maintenance', peer }, options, () => repair.setMaintenance(peer, options)),
    cordon: (peer, options) => call({ kind: 'cordon', peer }, options, () => repair.cordon(peer, options)),
    drain: (peer, options) => call({ kind: 'drain', peer }, options, () => repair.drain(peer, options)),
    uncordon: (peer, options) => call({ kind: 'uncordon', peer }, options, () => repair.uncordon(peer, options)),
    startRebalance: (plan, options) => call({ kind: 'start-rebalance' }, options, () => repair.startRebalance(plan)),
    stopRebalance: (options) => call({ kind: 'stop-rebalance' }, options, () => repair.stopRebalance(options))
  }
}

function erasureView({ erasure }: UseCases, { stream }: Gate): Cluster['erasure'] {
  return {
    ...reads(erasure, 'items', 'status', 'refresh', 'counts'),
    check: (cid, options) => stream({ kind: 'check-shards', cid }, options, () => erasure.check(cid, options)),
    repair: (cid, options) => stream({ kind: 'repair-shards', cid }, options, () => erasure.repair(cid, options))
  }
}

function consensusView({ consensus }: UseCases, { call }: Gate): Cluster['consensus'] {
  return {
    get outage() {
      return consensus.outage
    },
    get progress() {
      return consensus.progress
    },
    announcedHeights: consensus.announcedHeights?.bind(consensus),
    giveUpUnavailable: () => call({ kind: 'give-up-sync' }, undefined, () => consensus.giveUpUnavailable?.())
  }
}

/** Methods that change nothing, bound to their object. */
function reads<K extends string, T extends Record<K, (...args: never[]) => unknown>>(
  target: T,
  ...names: K[]
): Pick<T, K> {
  return Object.fromEntries(names.map((name) => [name, target[name].bind(target)])) as Pick<T, K>
}
