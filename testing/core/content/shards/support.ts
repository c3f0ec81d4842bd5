import { ClusterError, withControl } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { encodeManifest } from '../../../../packages/lib/erasure/src/manifest.ts'
import { range, StoredContent } from '../../../erasure/shards.ts'
import { memoryLogger } from '../../../memory-logger.ts'
import { Holders } from '../../../../packages/core/src/content/replicas/index.ts'
import type { HolderState } from '../../../../packages/core/src/content/replicas/index.ts'
import { ShardFinder, ShardRebuilder } from '../../../../packages/core/src/content/shards/index.ts'
import type { LocalShardsComponents } from '../../../../packages/core/src/content/shards/local-shards.ts'
import type { Block } from '../../../../packages/core/src/ipfs/interface.ts'
import { KuboError } from '../../../../packages/core/src/ipfs/kubo-error.ts'
import { pinKey } from '../../../../packages/core/src/state/codec/index.ts'
import { FakeState, testCid, testPin } from '../../tracker/fakes.ts'
import { noise } from '../import/support.ts'
import { nodeUp } from '../replicas/support.ts'

export const CODE = { data: 4, parity: 2 }

/** The peers of the data and parity shards, and one without a shard. */
export const HOLDERS = ['a', 'b', 'c', 'd', 'e', 'f'] as const
export const SPARE = 'g'

/** CID of the pin. */
export const ROOT: CID = CID.createV1(dagPb.code, testCid(1).multihash)

export interface CodedClusterInit {
  /** Blocks of the pin, the root last; or a number of blocks without links. */
  blocks?: readonly Block[] | number
  seed?: number
  shardSize?: number
}

/** An erasure-coded pin in a simulated cluster of seven peers. */
export class CodedCluster {
  readonly state = new FakeState()
  /** Peers under maintenance. */
  readonly maintained = new Set<PeerId>()
  readonly live = new Set<PeerId>([...HOLDERS, SPARE])
  /** Peers that are listed as up, but do not respond. */
  readonly unresponsive = new Set<PeerId>()
  /** Peers that are up, but whose IPFS nodes are not. */
  readonly stoppedNodes = new Set<PeerId>()
  readonly stored = new Map<PeerId, Map<string, Uint8Array>>()
  readonly pinned = new Set<string>()
  /** Pins that the pin trackers were asked to recover. */
  readonly recovered: string[] = []
  readonly lines: string[]
  /** Blocks of the pin. */
  readonly blocks: readonly Block[]
  readonly coded: StoredContent
  readonly manifest: Block
  /** Shards of the first group, the index shard last. */
  readonly shards: readonly CID[]
  /** Bytes that were read from other peers. */
  read = 0
  /** The peer of each requested block. */
  readonly asked: PeerId[] = []
  readonly #log = memoryLogger()

  constructor({ seed = 1, blocks = 40, shardSize = 1 << 30 }: CodedClusterInit = {}) {
    this.lines = this.#log.lines
    const isDag = typeof blocks !== 'number'
    this.blocks = isDag ? blocks : range(0, blocks).map((i) => rawBlock(noise(5000 + i, seed + i)))
    this.coded = new StoredContent(this.blocks, CODE, { shardSize, root: isDag ? blocks.at(-1)?.cid : undefined })
    this.shards = this.coded.manifest.groups[0]!
    this.manifest = encodeManifest(this.coded.manifest)
    for (const [group, shards] of this.coded.manifest.groups.entries()) {
      for (const [i, cid] of shards.entries()) {
        const allocations = i === 6 ? ['a', 'b', 'c'] : [HOLDERS[i]!]
        this.hold(cid, allocations, i === 6 ? null : shards[6]!, this.coded.groups[group]![i])
      }
    }
  }

  /** Pins the root. Its shards are pinned from the start. */
  pinContent(): void {
    this.state.put(testPin(ROOT, { type: 'meta-pin', name: 'film', reference: this.manifest.cid }))
  }

  /** Pins a shard on peers, and stores its blocks there. */
  hold(cid: CID, allocations: PeerId[], reference: CID | null, blocks: Iterable<[string, Uint8Array]> = []): void {
    const stored = new Map(blocks)
    const shardSize = bytesOf(stored)
    const replicas = { replicationFactorMin: allocations.length, replicationFactorMax: allocations.length }
    const fields = { type: 'shard-pin', maxDepth: 1 } as const
    this.state.put(
      withControl(testPin(cid, { ...fields, allocations, reference, shardSize, ...replicas }), {
        tolerance: CODE.parity
      })
    )
    for (const peer of allocations) {
      this.pinned.add(`${peer} ${cid.toString()}`)
      this.blocksOf(peer, stored)
    }
  }

  /** Returns the blocks of a peer, after adding others. */
  blocksOf(peer: PeerId, added: Iterable<[string, Uint8Array]> = []): Map<string, Uint8Array> {
    const blocks = this.stored.get(peer) ?? new Map<string, Uint8Array>()
    for (const [key, data] of added) blocks.set(key, data)
    this.stored.set(peer, blocks)
    return blocks
  }

  /** Stops peers, and reallocates the shard of the first one to the spare peer. */
  lose(...peers: PeerId[]): CID {
    for (const peer of peers) this.live.delete(peer)
    const cid = this.shards[HOLDERS.indexOf(peers[0] as 'a')]!
    const pin = this.state.now(cid)!
    this.state.put({ ...pin, allocations: [SPARE, ...(pin.allocations ?? [])] })
    return cid
  }

  /** What the peers report about their IPFS nodes. */
  holders(): Holders {
    const stateOf = (peer: PeerId): HolderState => {
      if (this.unresponsive.has(peer)) return { node: 'unknown' }
      if (this.stoppedNodes.has(peer)) return { node: 'down' }
      const shards = this.coded.manifest.groups.flat()
      const missing = shards.filter((cid) => this.#isAllocated(peer, cid) && !this.#isPinned(peer, cid))
      const retained = shards.filter((cid) => !this.#isAllocated(peer, cid) && this.#isPinned(peer, cid))
      return nodeUp({ missing: new Set(missing.map(pinKey)), retained: new Set(retained.map(pinKey)) })
    }
    const live = [...this.live]
    return new Holders({ peers: new Map(live.map((peer) => [peer, stateOf(peer)])), everywhere: live })
  }

  /** Rebuilds a shard on the spare peer. */
  async rebuildLost(
    cid: CID,
    options: { signal?: AbortSignal; onProgress?(blocks: number): void } = {}
  ): Promise<void> {
    const components = this.components()
    await new ShardRebuilder(components, new ShardFinder(components)).rebuildLost(this.state.now(cid)!, options)
  }

  /** @param self - the peer that uses the components */
  components(self: PeerId = SPARE): LocalShardsComponents {
    return {
      logger: this.#log.logger,
      peerId: self,
      state: this.state,
      livePeers: () => [...this.live],
      retainersOf: (cid) => [...this.live].filter((peer) => !this.#isAllocated(peer, cid) && this.#isPinned(peer, cid)),
      label: (peer) => `peer ${peer}`,
      recover: async (cid) => this.recovered.push(`${self} ${cid.toString()}`),
      canRebuild: () => true,
      isMaintained: (peer) => this.maintained.has(peer),
      hasContent: async (peer, cid) =>
        this.unresponsive.has(peer) ? undefined : this.pinned.has(`${peer} ${cid.toString()}`),
      readBlock: async (peer, cid) => {
        this.asked.push(peer)
        const data = this.stored.get(peer)?.get(blockKey(cid))
        if (!this.live.has(peer) || this.unresponsive.has(peer))
          throw new ClusterError('ERR_PEER_UNREACHABLE', 'it does not answer')
        if (data === undefined) throw new KuboError('block/get', 500, 'block was not found locally')
        if (peer !== self) this.read += data.length
        return data
      },
      ipfs: {
        getBlock: async (cid) => {
          if (cid.equals(this.manifest.cid)) return this.manifest.data
          throw new Error('the IPFS node has the manifest only')
        },
        pinStatus: async ({ cid }) => (this.pinned.has(`${self} ${cid.toString()}`) ? 'recursive' : 'unpinned'),
        putBlocks: async (blocks) => this.#put(self, blocks),
        replaceBlocks: async (blocks) => {
          for (const { cid, data } of blocks) this.blocksOf(self).set(blockKey(cid), Buffer.from(data))
        }
      }
    }
  }

  #isAllocated(peer: PeerId, cid: CID): boolean {
    return this.state.now(cid)?.allocations?.includes(peer) === true
  }

  #isPinned(peer: PeerId, cid: CID): boolean {
    return this.pinned.has(`${peer} ${cid.toString()}`)
  }

  /** Ignores existing blocks, like Kubo. */
  async #put(peer: PeerId, blocks: AsyncIterable<Block> | Iterable<Block>): Promise<void> {
    for await (const { cid, data, pin = false } of blocks) {
      if (!this.blocksOf(peer).has(blockKey(cid))) this.blocksOf(peer, [[blockKey(cid), Buffer.from(data)]])
      if (pin) this.#pin(peer, cid)
    }
  }

  /** Fails if blocks are missing, for which a real IPFS node would wait. */
  #pin(peer: PeerId, cid: CID): void {
    const shard = this.coded.groups[0]![this.shards.findIndex((each) => each.equals(cid))] ?? new Map<string, never>()
    if ([...shard.keys()].some((key) => !this.blocksOf(peer).has(key))) throw new Error('blocks are missing')
    this.pinned.add(`${peer} ${cid.toString()}`)
  }
}

function bytesOf(blocks: ReadonlyMap<string, Uint8Array>): number {
  return [...blocks.values()].reduce((sum, { length }) => sum + length, 0)
}
