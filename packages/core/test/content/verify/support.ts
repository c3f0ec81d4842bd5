import type { PeerId, Pin } from '@ipfs-cluster/api'
import { blockKey, cborBlock, rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { CodedCluster } from '@ipfs-cluster/testing/core/content/shards/support'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import { testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import type { IpfsConnector } from '../../../src/ipfs/index.ts'
import { LocalShards, ShardFinder } from '../../../src/content/shards/index.ts'
import { DamageRecord, LocalReplicas } from '../../../src/content/verify/index.ts'

export const LEAF: Block = rawBlock(Buffer.from('a leaf that occurs twice'))
const DEEP = rawBlock(Buffer.from('a leaf below the interior block'))
const INTERIOR = cborBlock([LEAF.cid, DEEP.cid])
export const TOP: Block = cborBlock([INTERIOR.cid, LEAF.cid])
export const BLOCKS: readonly Block[] = [TOP, INTERIOR, LEAF, DEEP]

/** Pins {@link TOP} on some peers. */
export function replicate(cluster: CodedCluster, allocations: PeerId[], fields: Partial<Pin> = {}): void {
  cluster.hold(
    TOP.cid,
    allocations,
    null,
    BLOCKS.map(({ cid, data }) => [blockKey(cid), data])
  )
  cluster.state.put(testPin(TOP.cid, { allocations, replicationFactorMin: 1, replicationFactorMax: 9, ...fields }))
}

export interface Holder {
  shards: LocalShards
  damaged: DamageRecord
  replicas: LocalReplicas
}

export function holderOf(
  cluster: CodedCluster,
  peer: PeerId,
  datastore: Datastore = scratchDatastore(),
  readStored?: IpfsConnector['readStored']
): Holder {
  const components = cluster.components(peer)
  Object.assign(components.ipfs, { readStored })
  const { pinStatus } = components.ipfs
  components.ipfs.pinStatus = async (pin) => (pin.maxDepth === 0 ? 'direct' : pinStatus(pin))
  const finder = new ShardFinder(components)
  const shards = new LocalShards(components, finder)
  const damaged = new DamageRecord({ ...components, ipfs: { findPins: async (_, cids) => new Set(cids) }, datastore })
  return {
    shards,
    damaged,
    replicas: new LocalReplicas({ ...components, finder, shards, damaged, isTrusted: () => true })
  }
}
