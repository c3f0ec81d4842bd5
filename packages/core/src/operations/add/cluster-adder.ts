import { ClusterError, defaultAddParams, pinWithOptions, quote, UNDEFINED_CID } from '@ipfs-cluster/api'
import type {
  AddedOutput,
  AddParams,
  MissingBlocks,
  PeerId,
  Pin,
  PinOptions,
  Policy,
  Redundancy
} from '@ipfs-cluster/api'
import { fewestPeers, planRedundancy } from '@ipfs-cluster/erasure'
import type { ErasureCode, RedundancyPlan } from '@ipfs-cluster/erasure'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Denials } from '../../access/denylist/index.ts'
import type { SpaceGuard } from '../../allocation/allocator/index.ts'
import { peersWithMetrics } from '../../allocation/failure-domains.ts'
import { exclusionOf, policyConflict } from '../../allocation/policies/index.ts'
import type { Policies } from '../../allocation/policies/index.ts'
import type { ChangeOptions } from '../../consensus/interface.ts'
import type { ClusterContent } from '../../content/content.ts'
import type { AddEntry, Adder, AdderComponents, AddOptions, SinkOptions } from '../../content/import/interface.ts'
import type { ShardFinder } from '../../content/shards/index.ts'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import { policyNameOf, withPolicyName } from '../../state/index.ts'
import type { Pinning } from '../pin/pinning.ts'
import type { ChildPins } from '../pin/sharded/child-pins.ts'
import { allocateReplicas, allocateUpload, findSites, openGroup, openSink, planAdd, relocate } from './adding.ts'
import type { AddingComponents } from './adding.ts'
import { convert, openReader } from './converting.ts'
import { ReservingSink } from './reserving-sink.ts'
import { checkFits, shardBytes } from './size-hint.ts'
import type { BlockHolders, SelectOptions } from './holders.ts'

/** First output of an add, which only reports its redundancy. */
const NO_OUTPUT: AddedOutput = { name: '', cid: null, bytes: 0, size: 0, allocations: [] }

export interface ClusterAdderComponents extends Omit<AddingComponents, 'pinning'> {
  adder: (components: AdderComponents) => Adder
  ipfs: Pick<IpfsConnector, 'getBlock' | 'pin' | 'pinStatus' | 'id' | 'transfers'>
  /** Stores blocks in the IPFS node of this peer. */
  blockWriter: Pick<IpfsConnector, 'putBlocks'>
  pinning: Pinning
  policies: Policies
  denials: Pick<Denials, 'check'>
  holders: BlockHolders
  childPins: ChildPins
  finder: ShardFinder
  space: SpaceGuard
  /** Names a peer in messages. @default its ID */
  nameOf?: (peer: PeerId) => string
  content: Pick<ClusterContent, 'open'>
  /** Receives the size in bytes of each pinned root, unless the caller of the add takes it. */
  recordSize: (root: CID, bytes: number) => void
}

/** Adds content to the peers that it is allocated to, and pins it there. */
export class ClusterAdder {
  readonly #components: ClusterAdderComponents
  readonly #adder: Adder

  constructor(components: ClusterAdderComponents) {
    const { pinning, childPins, ipfs, blockWriter, space } = components
    this.#components = components
    this.#adder = components.adder({
      openSink: async (params, options) => {
        const size = params.shard ? undefined : params.sizeHint
        return new ReservingSink(await openSink(components, params, { ...options, size }), space.free, size)
      },
      pin: (roots, pinOptions, allocations, options) =>
        options.pinRoots?.(roots, allocations) ?? pinning.pinAdded(roots, pinOptions, allocations, options),
      shards: {
        openGroup: async (params, options) => {
          const size = shardBytes(params, options.code, options.group)
          const sinks = await openGroup(components, params, { ...options, size })
          return sinks.map((sink) => new ReservingSink(sink, space.free))
        },
        nameOf: components.nameOf,
        relocate: (params, options) => relocate(components, params, options),
        putLocal: (blocks, options) => blockWriter.putBlocks(blocks, options),
        pinLocal: async (pin, block, options) => {
          await blockWriter.putBlocks([block], options)
          try {
            await ipfs.pin(pin, options)
          } catch (err) {
            // Kubo refuses a direct pin beside a recursive one, and a Go peer under Raft pins a cluster DAG
            // recursively. Such a pin protects the block already, so the error is ignored.
            if ((await ipfs.pinStatus({ cid: pin.cid, maxDepth: -1 }, options)) !== 'recursive') throw err
          }
        },
        pinChild: (pin, options) => pinning.pinChild(pin, options),
        pinRootPins: (rootPins, children, options) => pinning.pinRootPins(rootPins, children, options),
        unpinChildren: (pins, indexPins) => childPins.rollBack(pins, indexPins)
      }
    })
  }

  /**
   * Protects a DAG in the IPFS node of this peer from garbage collection until the cluster pins it. To do so, it stores
   * the root again with a pin, which the block writer records as provisional.
   */
  async pinProvisionally(cid: CID, options?: AbortOptions): Promise<void> {
    const { pinning, ipfs, blockWriter } = this.#components
    pinning.checkWritable()
    await this.#components.denials.check(cid)
    const data = await ipfs.getBlock(cid, { ...options, isLocal: true })
    await blockWriter.putBlocks([{ cid, data, pin: true }], options)
  }

  /** Pins content that is in the IPFS node of this peer, with the allocations of an add. */
  async pinStored(cid: CID, requested: PinOptions, options: ChangeOptions): Promise<Pin> {
    await this.#components.denials.check(cid)
    const pinOptions = await this.#components.policies.select(requested, undefined, options)
    const allocations = await this.allocateStored(pinOptions, options)
    return this.#components.pinning.put({ ...pinWithOptions(cid, pinOptions), allocations: [...allocations] }, options)
  }

  /** Returns the allocations that {@link pinStored} would choose. */
  async allocateStored(requested: PinOptions, options: SinkOptions): Promise<readonly PeerId[]> {
    const pinOptions = await this.#components.policies.select(requested, undefined, options)
    return allocateReplicas(this.#components, { ...defaultAddParams(), ...pinOptions }, options)
  }

  async *add(
    entries: AsyncIterable<AddEntry>,
    requested: AddParams,
    options: AddOptions = {}
  ): AsyncIterable<AddedOutput> {
    this.#components.pinning.checkWritable()
    const params = await this.#applyPolicy(requested, { ...options, isRequested: options.pinRoots !== undefined })
    const isIncremental = params.format === 'blocks'
    if (isIncremental && !isReplicated(params))
      throw new ClusterError(
        'ERR_BAD_REQUEST',
        'sharded and erasure-coded content needs all blocks. Omit format=blocks'
      )
    const redundancy = options.redundancy ?? (await this.#planWithHint(params, options))
    // The code may tolerate fewer losses than requested if there are too few peers, so the first output reports it.
    if (typeof params.redundancy === 'object') yield { ...NO_OUTPUT, redundancy: redundancy?.text }
    const sizes: [CID, number][] = []
    const collectSize = (root: CID, bytes: number | undefined): void => {
      if (bytes !== undefined) sizes.push([root, bytes])
    }
    // The IPFS nodes report the size of a replicated CAR when they pin it, which saves decoding its blocks here.
    const isCounted = !params.noPin && (params.format !== 'car' || params.shard || redundancy !== undefined)
    const onSize: AddOptions['onSize'] = isCounted ? collectSize : undefined
    const checkBlock: AddOptions['checkBlock'] = (cid) => this.#components.denials.check(cid)
    const checkStored = isIncremental ? this.#storedCheck(params, options) : undefined
    yield* this.#adder.add(entries, params, {
      onSize,
      ...options,
      checkBlock,
      checkStored,
      redundancy,
      requested
    })
    for (const [root, bytes] of sizes) this.#components.recordSize(root, bytes)
  }

  /**
   * Selects the holders of an incremental upload. There are none if the content needs a regular upload.
   *
   * @param options - `isRequested` is set for the upload of a pin request. For `previous`, see `BlockHolders.select`
   */
  async selectHolders(
    sample: readonly CID[],
    requested: AddParams,
    { isRequested = false, ...options }: Omit<SelectOptions, 'allocate'> & { isRequested?: boolean }
  ): Promise<MissingBlocks> {
    const { pinning, holders } = this.#components
    pinning.checkWritable()
    const params = await this.#applyPolicy(requested, { isRequested, signal: options.signal })
    if (!isReplicated(params)) return { missing: [...sample.keys()], holders: [], allocations: [] }
    return holders.select(sample, params, {
      ...options,
      allocate: (each) => allocateUpload(this.#components, each, { signal: options.signal, size: each.sizeHint })
    })
  }

  /**
   * Builds the check that an incremental upload is complete. The check also pins the content provisionally, so it
   * queries only the recipients of the upload. Those in `params.holders`, which store blocks of the content already,
   * come first.
   */
  #storedCheck(
    { local, noPin, holders: best = [] }: AddParams,
    { base, signal }: AddOptions
  ): AddOptions['checkStored'] {
    const { peerId, holders } = this.#components
    return (root, peers) => {
      const candidates = local ? [peerId] : [...best.filter((peer) => peers.includes(peer)), ...peers]
      return holders.secure({ root, base }, candidates, { noPin, signal })
    }
  }

  /**
   * Converts a pin to another redundancy, which must match its policy if it has one.
   *
   * @param options - `policy` replaces the policy of the pin
   */
  async *convert(
    root: CID,
    redundancy: Redundancy,
    { policy: next, ...options }: AbortOptions & { policy?: Policy } = {}
  ): AsyncIterable<AddedOutput> {
    const { pinning, ipfs, finder, content, metrics, isTrustedToStore } = this.#components
    pinning.checkWritable()
    const current = await pinning.get(root, options)
    const policy = next ?? (await this.#components.policies.of(current, options))
    if (policy !== undefined && redundancy !== (policy.redundancy ?? 'none'))
      throw policyConflict(policy, 'the redundancy', current)
    const components = {
      policy,
      pinning,
      ipfs,
      adder: this.#adder,
      untrusted: (pin: Pin) => peersWithMetrics(metrics).filter((peer) => !isTrustedToStore(peer, pin)),
      plan: (params: AddParams, each: AbortOptions) => this.#plan(params, each),
      reader: (pin: Pin, each: AbortOptions) => openReader(pin, { finder, content: content.open(root, each) }, each)
    }
    yield* convert(components, root, redundancy, options)
  }

  /**
   * Rejects an add whose size hint does not fit. An erasure code is selected without the peers that cannot take a
   * shard.
   */
  async #planWithHint(params: AddParams, options: AbortOptions): Promise<RedundancyPlan | undefined> {
    const { peerId, livePeers, space, isTrustedToStore } = this.#components
    const widest = await this.#plan(params, options)
    if (params.sizeHint === undefined) return widest
    if (widest === undefined) {
      const isUsable = (peer: PeerId): boolean =>
        isTrustedToStore(peer) || params.userAllocations?.includes(peer) === true
      checkFits(space, params.local && !params.shard ? [peerId] : livePeers().filter(isUsable), params)
      return undefined
    }
    const { code } = widest
    const atLeast = typeof params.redundancy === 'object' ? fewestPeers(code) : code.parity + 1
    const sites = await findSites(this.#components, params, { ...options, atLeast, size: shardBytes(params, code) })
    const plan = planRedundancy(params.redundancy, sites)
    const peers = sites.map(({ peer }) => peer)
    checkFits(space, peers, params, plan?.code)
    return plan
  }

  /**
   * The erasure code that an add with a policy would get now.
   *
   * @throws ClusterError `ERR_NOT_ENOUGH_PEERS` if too few peers are available
   */
  async codeFor({ name, redundancy }: Policy, options: AbortOptions): Promise<ErasureCode | undefined> {
    if (redundancy === undefined) return undefined
    return (await this.#plan(withPolicyName({ ...defaultAddParams(), redundancy }, name), options))?.code
  }

  async #applyPolicy(
    requested: AddParams,
    { isRequested, signal }: AbortOptions & { isRequested: boolean }
  ): Promise<AddParams> {
    const { policies, pinning, peerId } = this.#components
    const params = await policies.select(requested, undefined, { signal })
    const policy = policies.find(policyNameOf(params))
    if (policy === undefined) return params
    const exclusion = params.local ? exclusionOf(policy, policies.peers().get(peerId)) : undefined
    // If the policy excludes this peer, `local` is ignored: scripts must keep working when a default policy is set, and
    // users cannot tell which peers are eligible. The add fails only if it names the policy and is not for a pin
    // request.
    if (exclusion !== undefined && policyNameOf(requested) !== undefined && !isRequested) {
      throw new ClusterError(
        'ERR_POLICY_CONFLICT',
        `the policy ${quote(policy.name)} excludes this peer (${exclusion}). Omit --local, or send the request to an eligible peer`
      )
    }
    // A trial allocation fails before the upload starts, and its error names the setting.
    await pinning.allocate(params, UNDEFINED_CID, { signal })
    // Only replicas can be pinned for a pin request. They are converted later.
    const { redundancy = 'none' } = isRequested ? {} : policy
    const local = params.local && exclusion === undefined && redundancy === 'none'
    // `local` makes this peer only a preferred allocation. Otherwise, `allocate` in adding.ts would put it in place of
    // the last allocated peer, which the spread may require.
    return {
      ...params,
      redundancy,
      local,
      shard: params.shard && redundancy === 'none',
      userAllocations: local && !params.shard ? [peerId] : null
    }
  }

  #plan(params: AddParams, options: AbortOptions): Promise<RedundancyPlan | undefined> {
    return planAdd(this.#components, params, options)
  }
}

function isReplicated({ shard, redundancy }: AddParams): boolean {
  return !shard && redundancy === 'none'
}
