import { defaultAddParams, pinWithOptions } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, PeerId, Pin, PinOptions, Redundancy } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { AddEntry, Adder, AdderComponents, AddOptions } from '../adder/interface.ts'
import type { SpaceGuard } from '../allocator/index.ts'
import type { ChangeOptions } from '../consensus/interface.ts'
import { fewestPeers, planRedundancy } from '@ipfs-cluster/erasure'
import type { RedundancyPlan } from '@ipfs-cluster/erasure'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { livePeers } from '../members/metrics.ts'
import { peersWithMetrics } from '../repair/index.ts'
import type { ShardFinder } from '../shards/index.ts'
import type { AddingComponents } from './adding.ts'
import { allocateReplicas, findSites, openGroup, openSink, planAdd, relocate } from './adding.ts'
import { convert, openReader } from './converting.ts'
import type { ClusterContent } from './interface.ts'
import { ReservingSink } from './reserving-sink.ts'
import { checkFits, shardBytes } from './size-hint.ts'
import type { ChildPins } from '../pinning/sharded/child-pins.ts'
import type { Pinning } from '../pinning/pinning.ts'

/** First output of an add, which only reports its redundancy. */
const NO_OUTPUT: AddedOutput = { name: '', cid: null, bytes: 0, size: 0, allocations: [] }

export interface ClusterAdderComponents extends Omit<AddingComponents, 'pinning'> {
  adder: (components: AdderComponents) => Adder
  ipfs: Pick<IpfsConnector, 'getBlock' | 'pin' | 'pinStatus'>
  /** Stores blocks in the IPFS node of this peer. */
  blockWriter: Pick<IpfsConnector, 'putBlocks'>
  pinning: Pinning
  childPins: ChildPins
  finder: ShardFinder
  space: SpaceGuard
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
        relocate: (params, options) => relocate(components, params, options),
        putLocal: (blocks, options) => blockWriter.putBlocks(blocks, options),
        pinLocal: async (pin, block, options) => {
          await blockWriter.putBlocks([block], options)
          try {
            await ipfs.pin(pin, options)
          } catch (err) {
            // Kubo refuses a direct pin beside a recursive one, which a Go peer under Raft makes of a cluster DAG.
            if ((await ipfs.pinStatus({ cid: pin.cid, maxDepth: -1 }, options)) !== 'recursive') throw err
          }
        },
        pinChild: (pin, options) => pinning.pinChild(pin, options),
        pinItems: (items, itemChildPins, options) => pinning.pinItems(items, itemChildPins, options),
        unpinChildren: (pins, anchors) => childPins.rollBack(pins, anchors)
      }
    })
  }

  /** Stores the root again with a pin, which the block writer records as provisional. */
  async pinProvisionally(cid: CID, options?: AbortOptions): Promise<void> {
    const { pinning, ipfs, blockWriter } = this.#components
    pinning.checkWritable()
    const data = await ipfs.getBlock(cid, { ...options, isLocal: true })
    await blockWriter.putBlocks([{ cid, data, pin: true }], options)
  }

  /** Pins content that is in the IPFS node of this peer, with the allocations of an add. */
  async pinStored(cid: CID, pinOptions: PinOptions, options: ChangeOptions): Promise<Pin> {
    const allocations = await this.allocateStored(pinOptions, options)
    return this.#components.pinning.put({ ...pinWithOptions(cid, pinOptions), allocations: [...allocations] }, options)
  }

  /** The allocations of {@link pinStored}. */
  allocateStored(pinOptions: PinOptions, options: AbortOptions): Promise<readonly PeerId[]> {
    return allocateReplicas(this.#components, { ...defaultAddParams(), ...pinOptions }, options)
  }

  async *add(
    entries: AsyncIterable<AddEntry>,
    params: AddParams,
    options: AddOptions = {}
  ): AsyncIterable<AddedOutput> {
    this.#components.pinning.checkWritable()
    const redundancy = options.redundancy ?? (await this.#planWithHint(params, options))
    // The code may tolerate fewer losses than requested, if there are too few peers.
    if (typeof params.redundancy === 'object') yield { ...NO_OUTPUT, redundancy: redundancy?.text }
    const sizes: [CID, number][] = []
    // The IPFS nodes report the size of a replicated CAR when they pin it, which saves decoding its blocks here.
    const isCounted = !params.noPin && (params.format !== 'car' || params.shard || redundancy !== undefined)
    const onSize: AddOptions['onSize'] = isCounted ? (root, bytes) => void sizes.push([root, bytes]) : undefined
    yield* this.#adder.add(entries, params, { onSize, ...options, redundancy })
    for (const [root, bytes] of sizes) this.#components.recordSize(root, bytes)
  }

  async *convert(root: CID, redundancy: Redundancy, options: AbortOptions = {}): AsyncIterable<AddedOutput> {
    const { pinning, ipfs, finder, content, metrics, isTrustedToStore } = this.#components
    pinning.checkWritable()
    const components = {
      pinning,
      ipfs,
      adder: this.#adder,
      untrusted: (pin: Pin) => peersWithMetrics(metrics).filter((peer) => !isTrustedToStore(peer, pin)),
      plan: (params: AddParams, each: AbortOptions) => this.#plan(params, each),
      reader: (pin: Pin, each: AbortOptions) => openReader(pin, { finder, content: content.open(root, each) }, each)
    }
    yield* convert(components, root, redundancy, options)
  }

  /** Rejects an add whose size hint does not fit. An erasure code is selected without the peers that cannot take a shard. */
  async #planWithHint(params: AddParams, options: AbortOptions): Promise<RedundancyPlan | undefined> {
    const { peerId, metrics, space, isTrustedToStore } = this.#components
    const widest = await this.#plan(params, options)
    if (params.sizeHint === undefined) return widest
    if (widest === undefined) {
      const isUsable = (peer: PeerId): boolean =>
        isTrustedToStore(peer) || params.userAllocations?.includes(peer) === true
      checkFits(space, params.local && !params.shard ? [peerId] : livePeers(metrics, peerId).filter(isUsable), params)
      return undefined
    }
    const { code } = widest
    const atLeast = typeof params.redundancy === 'object' ? fewestPeers(code) : code.parity + 1
    const sites = await findSites(this.#components, params, { ...options, atLeast, size: shardBytes(params, code) })
    const plan = planRedundancy(params.redundancy, sites)
    checkFits(
      space,
      sites.map(({ peer }) => peer),
      params,
      plan?.code
    )
    return plan
  }

  #plan(params: AddParams, options: AbortOptions): Promise<RedundancyPlan | undefined> {
    return planAdd(this.#components, params, options)
  }
}
