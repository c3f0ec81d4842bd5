import { cidToText, defaultAddParams } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { cborBlock } from '@ipfs-cluster/dag'
import { cidOfBlockId } from '@ipfs-cluster/merkle-crdt'
import { nullLogger } from '@ipfs-cluster/runtime'
import { dump, testReplica, TestTopic } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestBlocks, TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { HOLDERS } from '@ipfs-cluster/testing/core/peer/coded-peer'
import { FakeIpfsNode } from '@ipfs-cluster/testing/core/peer/fakes'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import type { CID } from 'multiformats/cid'
import { encodeBroadcast } from '../../../lib/merkle-crdt/src/sync/broadcast.ts'
import type { CrdtConsensus } from '../../src/consensus/crdt/index.ts'
import { PinWriter } from '../../src/consensus/index.ts'
import { ShardedPins } from '../../src/content/import/sharding/sharded-pins.ts'
import type { Block } from '../../src/ipfs/interface.ts'
import { Pinning } from '../../src/operations/pin/pinning.ts'
import { ChildPins } from '../../src/operations/pin/sharded/child-pins.ts'
import { isChildPin, leaseHolderOf } from '../../src/state/child-pin-metadata.ts'
import { NO_PLACEMENTS, NO_POLICIES } from '../allocation/policies/no-policies.ts'
import { NO_ACCEPTED } from '../helpers/accepted.ts'

/** Shards of a group, the index shard first. */
const SHARDS = 3

/** CIDs of the shards of a group, which are the same in all pins that have it. */
export function shardsOf(group: number): CID[] {
  return Array.from({ length: SHARDS }, (_, i) => testCid(group * 100 + i))
}

/** CID of the pin that consists of these groups. */
export function shardedCid(groups: readonly number[]): CID {
  return testCid(Number(`9${groups.join('')}`))
}

export function clusterDagOf(groups: readonly number[]): Block {
  return cborBlock({ ...groups.flatMap(shardsOf) })
}

/**
 * A peer that adds and removes pins of shards without content. It learns of the changes of others by {@link pull} only.
 */
export class ShardingPeer {
  readonly peerId: PeerId
  readonly consensus: CrdtConsensus
  readonly ipfs = new FakeIpfsNode()
  readonly #replica: TestReplica
  readonly #topic = new TestTopic()
  readonly #pinning: Pinning
  readonly #childPins: ChildPins

  constructor(peerId: PeerId, deltas: TestBlocks) {
    this.peerId = peerId
    this.#replica = testReplica({}, { peerId, deltas, broadcaster: this.#topic.broadcaster(peerId) })
    const { consensus } = this.#replica
    this.consensus = consensus
    deltas.peers.push(consensus.set)
    this.ipfs.up()
    const log = nullLogger.forComponent('cluster')
    const writer = new PinWriter(consensus)
    this.#childPins = new ChildPins({ writer, peerId, consensus, ipfs: this.ipfs, log, hasGoPeers: () => false })
    this.#pinning = new Pinning(
      {
        policies: NO_POLICIES,
        placements: NO_PLACEMENTS,
        accepted: NO_ACCEPTED,
        denials: { check: async () => {}, checkPath: async () => {} },
        writer,
        schedulingStates: { list: () => [] },
        goPeers: () => [],
        consensus,
        ipfs: this.ipfs,
        allocator: { allocate: async () => [] },
        childPins: this.#childPins,
        isTrustedToStore: () => true,
        untilPinned: async () => {},
        log
      },
      { disableRepinning: true, followerMode: false, replicationFactorMin: 1, replicationFactorMax: 1 }
    )
  }

  async start(): Promise<void> {
    await this.#replica.start()
  }

  async stop(): Promise<void> {
    await this.#replica.stop()
  }

  async add(groups: readonly number[]): Promise<void> {
    const pinning = this.#pinning
    const pins = new ShardedPins(
      {
        putLocal: (blocks) => this.ipfs.putBlocks(blocks),
        pinChild: (pin, options) => pinning.pinChild(pin, options),
        pinRootPins: (rootPins, childPins, options) => pinning.pinRootPins(rootPins, childPins, options),
        unpinChildren: (created, dagPins) => this.#childPins.rollBack(created, dagPins)
      },
      defaultAddParams()
    )
    const shard = { size: 1, replicas: 1, allocations: HOLDERS.slice(0, 1), index: 0 }
    try {
      for (const group of groups) {
        const [reference = null, ...others] = shardsOf(group)
        await pins.pinShard({ ...shard, cid: reference!, reference: null }, { isIndexPin: true })
        for (const cid of others) await pins.pinShard({ ...shard, cid, reference }, {})
      }
      await pins.complete(clusterDagOf(groups), [shardedCid(groups)], {})
    } finally {
      await pins.revert()
    }
  }

  async unpin(groups: readonly number[]): Promise<void> {
    const pin = await this.#pinning.get(shardedCid(groups))
    await this.#childPins.removeWith(pin, () => this.consensus.logUnpin(pin), {})
  }

  /** Merges the changes that another peer knows. */
  async pull(other: ShardingPeer): Promise<void> {
    const heads = Object.keys(await dump(other.#replica.datastore, '/c/h/'))
    const data = encodeBroadcast(heads.map((key) => cidOfBlockId(key.slice('/c/h/'.length))))
    this.#topic.deliver({ from: other.peerId, data })
    await this.consensus.set.settled()
  }

  /** Does with pins what a scan of the pinset does. */
  async walk(): Promise<void> {
    const pins = await this.pins()
    const left = pins.filter((pin) => leaseHolderOf(pin) === this.peerId && !this.#childPins.isActive(pin.cid))
    await this.#childPins.sweep(left, {})
    const { recentShards } = this.#pinning
    for (const key of recentShards.keys()) await recentShards.restore(key, {})
  }

  pins(): Promise<Pin[]> {
    return Array.fromAsync(this.consensus.state.list())
  }

  /** Missing child pins of sharded pins, and child pins that no pin needs. */
  async faults(groupLists: readonly (readonly number[])[]): Promise<string[]> {
    const pins = new Map((await this.pins()).map((pin) => [cidToText(pin.cid), pin]))
    const pinned = groupLists.filter((groups) => pins.has(cidToText(shardedCid(groups))))
    const needed = pinned.flatMap((groups) => [...groups.flatMap(shardsOf), clusterDagOf(groups).cid]).map(cidToText)
    const lost = needed.filter((childPin) => !pins.has(childPin)).map((childPin) => `lost: ${childPin}`)
    const unused = Array.from(pins.values())
      .filter((pin) => isChildPin(pin) && !needed.includes(cidToText(pin.cid)))
      .map((pin) => `unused: ${cidToText(pin.cid)} ${JSON.stringify(pin.metadata)}`)
    return [...lost, ...unused]
  }
}
