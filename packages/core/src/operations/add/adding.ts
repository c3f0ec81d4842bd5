import { ClusterError, UNDEFINED_CID } from '@ipfs-cluster/api'
import type { AddParams, PeerId } from '@ipfs-cluster/api'
import { fewestPeers, MAX_SHARDS, placeShards, planRedundancy } from '@ipfs-cluster/erasure'
import type { RedundancyPlan, ShardSite } from '@ipfs-cluster/erasure'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { isShortage, orNone, Spread } from '../../allocation/allocator/index.ts'
import type { GroupsOf, StorageTrust } from '../../allocation/allocator/index.ts'
import { failureDomainsOf, peersWithMetrics } from '../../allocation/failure-domains.ts'
import { BlockSinks } from '../../content/import/block-sinks.ts'
import type { BlockSink, GroupOptions, RelocateOptions, SinkOptions } from '../../content/import/interface.ts'
import { ipfsSink } from '../../content/import/ipfs-sink.ts'
import { UNTRUSTED_LIMITS } from '../../members/defaults.ts'
import type { Member } from '../../members/member.ts'
import type { ClusterMetrics } from '../../members/metrics.ts'
import { reportedShares } from '../../tracker/volunteer/index.ts'
import type { AllocateOptions, Pinning } from '../pin/pinning.ts'
import { MAX_UNTRUSTED_SINKS } from './defaults.ts'
import { deliver } from './deliver.ts'
import type { DeliveryComponents } from './deliver.ts'

/** Components for allocating the content of an add. */
export interface AddingComponents {
  peerId: PeerId
  ipfs: DeliveryComponents['ipfs']
  pinning: Pick<Pinning, 'allocate'>
  metrics: ClusterMetrics
  groupsOf: GroupsOf
  livePeers: () => PeerId[]
  isTrustedToStore: StorageTrust
  /** True if a peer must not get content. */
  isExposed: (peer: PeerId) => boolean
  /** Fails if a peer must not get content. Unlike `isExposed`, it detects a peer that has just changed its node. */
  confirmRecipient: (peer: PeerId, options?: AbortOptions) => Promise<void>
  /** False if the IPFS node of a peer is known to be unable to change pins now. */
  canPin: (peer: PeerId) => boolean
  log: Logger
  /** Logs once that a call to an untrusted member was cut off. */
  onCutOff: (peer: PeerId, reason: string) => void
  member(peer: PeerId): Member
  /** True if a peer can rebuild lost shards. Go peers cannot. */
  canRebuild(peer: PeerId): boolean
}

type AllocationComponents = Pick<AddingComponents, 'pinning' | 'metrics' | 'isTrustedToStore'>

/**
 * Selects the erasure code for an add, by the available peers and their failure domains.
 *
 * @returns undefined if no redundancy is requested
 * @throws ClusterError `ERR_NOT_ENOUGH_PEERS` if too few peers are available
 */
export async function planAdd(
  components: AllocationComponents,
  params: AddParams,
  options: AbortOptions
): Promise<RedundancyPlan | undefined> {
  if (params.redundancy === 'none') return undefined
  return planRedundancy(params.redundancy, await findSites(components, params, options))
}

/** Allocates the content of an add, and opens a sink to the peers. */
export async function openSink(
  components: AddingComponents,
  params: AddParams,
  options: SinkOptions
): Promise<BlockSink> {
  const { allocations, recipients } = await allocateUpload(components, params, options)
  return sinkTo(components, recipients, allocations)
}

/** Returns the peers that the content of an add is allocated to, and the peers that receive its blocks. */
export async function allocateUpload(
  components: AddingComponents,
  params: AddParams,
  options: SinkOptions
): Promise<Record<'allocations' | 'recipients', readonly PeerId[]>> {
  const allocations = await allocate(components, params, options)
  return { allocations, recipients: params.local && !params.shard ? [components.peerId] : allocations }
}

/**
 * Allocates each shard of a group to a different peer if there are enough, and the index shard to one peer more than
 * may be lost. The roles rotate from group to group, since data shards are read more often than parity shards.
 *
 * @throws ClusterError `ERR_NOT_ENOUGH_PEERS` if the loss of one peer could exceed the tolerance of the code
 */
export async function openGroup(
  components: AddingComponents,
  params: AddParams,
  { code, group, ...options }: GroupOptions
): Promise<BlockSink[]> {
  const shards = code.data + code.parity
  const sites = await findSites(components, params, { ...options, atLeast: fewestPeers(code) })
  const peers = placeShards(sites, shards).map(({ peer }) => peer)
  const rotated = peers.map((_, i) => peers.slice((i + group) % shards).slice(0, 1))
  const index = [...new Set(rotated.flat())].slice(0, code.parity + 1)
  return [...rotated, index].map((allocations) => sinkTo(components, allocations, allocations))
}

/** Allocates a shard whose peer failed to store it to another peer that can rebuild it. */
export async function relocate(
  components: AllocationComponents & Pick<AddingComponents, 'canRebuild'>,
  params: AddParams,
  { held, ...options }: RelocateOptions
): Promise<PeerId[]> {
  const sites = await orNone(findSites(components, params, options))
  const domainsOf = failureDomainsOf(components.metrics)
  const able = sites.filter(({ peer }) => components.canRebuild(peer))
  const others = held.map((peer) => ({ peer, domains: domainsOf(peer) }))
  return placeShards(able, 1, others).map(({ peer }) => peer)
}

/** Peers that can store shards, best first: trusted ones, and those that the user names. */
export async function findSites(
  components: AllocationComponents,
  params: AddParams,
  { atLeast = 1, load, ...options }: SinkOptions & { atLeast?: number }
): Promise<ShardSite[]> {
  const all = { ...params, replicationFactorMin: atLeast, replicationFactorMax: MAX_SHARDS }
  const peers = await allocateTrusted(components, all, options)
  const domainsOf = failureDomainsOf(components.metrics)
  return peers.map((peer) => ({
    peer,
    domains: domainsOf(peer),
    isPreferred: params.userAllocations?.includes(peer) === true,
    load: load?.get(peer) ?? 0
  }))
}

/**
 * Allocates without untrusted peers, except those that the user names.
 *
 * @throws ClusterError `ERR_NOT_ENOUGH_PEERS` if too few of these peers are available
 */
async function allocateTrusted(
  { pinning, metrics, isTrustedToStore }: AllocationComponents,
  params: AddParams,
  { exclude = [], ...options }: SinkOptions & Pick<AllocateOptions, 'staying'>
): Promise<PeerId[]> {
  const isUntrusted = (peer: PeerId): boolean =>
    !isTrustedToStore(peer) && params.userAllocations?.includes(peer) !== true
  const untrusted = new Set(peersWithMetrics(metrics).filter(isUntrusted))
  for (;;) {
    const all = { ...options, exclude: [...exclude, ...untrusted] }
    const peers = await pinning.allocate(params, UNDEFINED_CID, all).catch((cause: unknown) => {
      if (!isShortage(cause) || untrusted.size === 0) throw cause
      const reason =
        `Added content needs a replica on a trusted peer, so untrusted peers (${untrusted.size}) were ` +
        'excluded. Add a trusted peer, or select peers with --allocations.'
      throw new ClusterError(cause.code, `${cause.message} ${reason}`, { cause })
    })
    // The allocator may have waited for metrics, so the result can include untrusted peers that were not excluded yet.
    const late = peers.filter((peer) => isUntrusted(peer) && !untrusted.has(peer))
    if (late.length === 0) return peers
    for (const peer of late) untrusted.add(peer)
  }
}

/** Replaces a peer that the user has not named by the best trusted one, unless one of them is trusted. */
async function withTrustedPeer(
  components: AddingComponents,
  peers: readonly PeerId[],
  params: AddParams,
  options: SinkOptions
): Promise<readonly PeerId[]> {
  const named = peers.filter((peer) => params.userAllocations?.includes(peer) === true)
  if (named.length === peers.length || peers.some((peer) => components.isTrustedToStore(peer))) return peers
  const one = { ...params, replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: null }
  const trusted = await allocateTrusted(components, one, { ...options, staying: named })
  const others = peers.filter((peer) => !named.includes(peer))
  const replaced = new Spread(components.groupsOf, [...trusted, ...peers]).drop(others)
  // The trusted peer comes first, because a lower replication factor keeps the first allocations among equals.
  return [...trusted, ...peers.filter((peer) => peer !== replaced)]
}

/**
 * Opens a sink to `peers` for content that is pinned on `allocations`. If one of the peers is trusted, the untrusted
 * ones can neither complete the add nor hold it up.
 */
function sinkTo(components: AddingComponents, peers: readonly PeerId[], allocations: readonly PeerId[]): BlockSink {
  const { peerId, ipfs, log, isTrustedToStore, onCutOff } = components
  const open = (peer: PeerId): BlockSink => {
    const holder = components.member(peer)
    const putBlocks: Member['putBlocks'] = async (blocks, options) => {
      if (peer === peerId) return holder.putBlocks(blocks, options)
      await components.confirmRecipient(peer, options)
      return deliver({ ipfs, holder }, blocks, options)
    }
    const sink = ipfsSink({ allocations, isAllocated: allocations.includes(peer) })({ ipfs: { putBlocks } })
    sink.failed.addEventListener(
      'abort',
      () => {
        // An aborted add is no failure of the peer.
        const reason: unknown = sink.failed.reason
        if (!(reason instanceof ClusterError) || reason.code !== 'ERR_BLOCK_PUT') return
        const text = `failed to store blocks: ${messageOf(reason.cause)}`
        if (isTrustedToStore(peer)) log.warn(`adding: ${peer} ${text}`)
        else onCutOff(peer, text)
      },
      { once: true }
    )
    return sink
  }
  const trusted = peers.filter((peer) => isTrustedToStore(peer))
  const required = trusted.length > 0 ? trusted : peers
  const optional = peers.filter((peer) => !required.includes(peer)).slice(0, MAX_UNTRUSTED_SINKS)
  const [only] = peers
  if (peers.length === 1 && only !== undefined) return open(only)
  return new BlockSinks(required.map(open), allocations, {
    sinks: optional.map(open),
    timeout: UNTRUSTED_LIMITS.timeout
  })
}

/**
 * Peers that the content is allocated to. With `local`, this peer is one of them unless the user prefers others, since
 * it stores the blocks already.
 */
async function allocate(
  components: AddingComponents,
  params: AddParams,
  options: SinkOptions
): Promise<readonly PeerId[]> {
  const { peerId, groupsOf } = components
  const hasPreference = (params.userAllocations ?? []).length > 0
  const allocated = await preferHolders(components, params, options)
  const peers = allocated.length > 0 ? allocated : recipientsForEveryPeer(components)
  if (params.shard || !params.local || hasPreference || peers.includes(peerId)) return peers
  const replaced = new Spread(groupsOf, [...peers, peerId]).drop(peers)
  return [...peers.filter((peer) => peer !== replaced), peerId]
}

/** Prefers the peers that the user names, and among equally good groups, the peers that store blocks of the content. */
async function preferHolders(
  components: AddingComponents,
  params: AddParams,
  options: SinkOptions
): Promise<readonly PeerId[]> {
  const { holders = [], userAllocations } = params
  const ranked = await allocateReplicas(components, params, options)
  const named = ranked.filter((peer) => userAllocations?.includes(peer) === true)
  const others = holders.filter((peer) => components.isTrustedToStore(peer) && !named.includes(peer))
  const chosen = new Spread(components.groupsOf, named).add([...others, ...ranked], ranked.length - named.length)
  const preferred = chosen.filter((peer) => others.includes(peer))
  if (preferred.every((peer) => ranked.includes(peer))) return ranked
  return allocateReplicas(components, { ...params, userAllocations: [...named, ...preferred] }, options)
}

/**
 * Returns the recipients of content that is pinned on every peer. Volunteers fetch their share later, because an upload
 * bypasses their budget. A peer whose IPFS node would stall the upload also fetches the content later.
 */
function recipientsForEveryPeer({ peerId, metrics, livePeers, isExposed, canPin }: AddingComponents): PeerId[] {
  const volunteers = reportedShares(metrics)
  const peers = livePeers().filter((peer) => peer === peerId || !(volunteers.has(peer) || isExposed(peer)))
  return peers.some(canPin) ? peers.filter(canPin) : peers
}

/**
 * Allocates the replicas of an add. Small content is stored in replicas even if an erasure code is requested. Those
 * replicas are spread over failure domains like shards.
 */
export async function allocateReplicas(
  components: AddingComponents,
  params: AddParams,
  options: SinkOptions
): Promise<readonly PeerId[]> {
  const { pinning, groupsOf } = components
  if (params.redundancy !== 'none') {
    const sites = await findSites(components, params, { ...options, atLeast: params.replicationFactorMin })
    return placeShards(sites, params.replicationFactorMax).map(({ peer }) => peer)
  }
  const ranked: Allocate = (wanted, each) => pinning.allocate(wanted, UNDEFINED_CID, each)
  const spread = (choose: Allocate): Promise<PeerId[]> =>
    (params.userAllocations ?? []).length > 0
      ? choose(params, options)
      : allocateSpread(choose, groupsOf, params, options)
  if (params.shard) {
    // Each shard is needed, so all of their replicas go to trusted peers if there are enough.
    const peers = await orNone(spread((wanted, each) => allocateTrusted(components, wanted, each)))
    if (peers.length > 0) return peers
  }
  return withTrustedPeer(components, await spread(ranked), params, options)
}

type Allocate = (params: AddParams, options: SinkOptions) => Promise<PeerId[]>

/**
 * Allocates a child pin of an add, preferring peers with few other child pins of it: the allocator relies on metrics,
 * which do not include them yet. A group whose peers all have many still gets its replica.
 */
async function allocateSpread(
  choose: Allocate,
  groupsOf: GroupsOf,
  params: AddParams,
  { load = new Map(), exclude = [], ...options }: SinkOptions
): Promise<PeerId[]> {
  const peers = await choose(params, { ...options, exclude })
  const loaded = Array.from(load)
    .sort(([, a], [, b]) => b - a)
    .map(([peer]) => peer)
  while (peers.length > 0 && loaded.length > 0) {
    const others = await orNone(choose(params, { ...options, exclude: [...exclude, ...loaded] }))
    loaded.pop()
    if (others.length !== peers.length) continue
    const mixed = new Spread(groupsOf).add([...others, ...peers], peers.length)
    if (mixed.every((peer) => others.includes(peer))) return others
    return choose({ ...params, userAllocations: mixed }, { ...options, exclude })
  }
  return peers
}
