import { ClusterError, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { cborBlock } from '@ipfs-cluster/dag'
import { nullLogger } from '@ipfs-cluster/runtime'
import { FakeIpfsNode, SyncingConsensus } from '@ipfs-cluster/testing/core/peer/fakes'
import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { beforeEach, describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { PinWriter } from '../../../src/consensus/index.ts'
import { MAX_GO_SHARD_INTERVAL } from '../../../src/operations/pin/defaults.ts'
import { ChildPins } from '../../../src/operations/pin/sharded/child-pins.ts'
import { withAddLease, withOwnShards } from '../../../src/state/child-pin-metadata.ts'

const FIRST = testCid(11)
const SECOND = testCid(12)
const OTHER = testCid(13)

let consensus: SyncingConsensus
let ipfs: FakeIpfsNode
let hasGoPeers: boolean
let now: number
let lost: Pin

beforeEach(() => {
  consensus = new SyncingConsensus()
  ipfs = new FakeIpfsNode()
  hasGoPeers = false
  now = Date.now()
  putShard(FIRST, 'photos-shard-0')
  putShard(SECOND, 'photos-shard-1', FIRST)
  lost = putClusterDag([FIRST, SECOND])
})

function putShard(cid: CID, name: string, reference: CID | null = null): Pin {
  const timestamp = Time.fromDate(new Date(Date.now() - 2 * MAX_GO_SHARD_INTERVAL))
  return consensus.state.put(testPin(cid, { type: 'shard-pin', name, reference, timestamp }))
}

/** Pins a shard as the add of a Go peer does: now, and without a lease. */
function putGoShard(): void {
  hasGoPeers = true
  consensus.state.put(testPin(OTHER, { type: 'shard-pin', name: 'photos-shard-2', reference: SECOND }))
}

/** Pins a cluster DAG, without storing its block. */
function putClusterDag(shards: readonly CID[]): Pin {
  const { cid } = cborBlock({ ...shards })
  return consensus.state.put(testPin(cid, { type: 'clusterdag-pin', name: 'photos-clusterDAG' }))
}

function putRoot({ cid }: Pin): void {
  consensus.state.put(testPin(testCid(1), { type: 'meta-pin', reference: cid }))
}

/** Sweeps the lost cluster DAG, and returns those of the CIDs that are still pinned. */
async function leftOf(...cids: CID[]): Promise<CID[]> {
  const log = nullLogger.forComponent('cluster')
  const writer = new PinWriter(consensus)
  await new ChildPins({
    peerId: PEER,
    consensus,
    writer,
    ipfs,
    log,
    hasGoPeers: () => hasGoPeers,
    now: () => now
  }).sweep([lost], {})
  return cids.filter((cid) => consensus.state.now(cid) !== undefined)
}

describe('the sweep of a cluster DAG whose block is lost', () => {
  it.each([false, true])('removes it with the shards of its name (Go peers: %s)', async (isMixed) => {
    hasGoPeers = isMixed
    putShard(OTHER, 'other-photos-shard-0')
    expect(await leftOf(lost.cid, FIRST, SECOND, OTHER)).toEqual([OTHER])
  })

  it.each([false, true])('keeps the shards of another pin with that name (erasure-coded: %s)', async (isCoded) => {
    putShard(OTHER, 'photos-shard-0')
    const other = putClusterDag([OTHER])
    if (isCoded) consensus.state.put(withOwnShards(other, 1))
    await ipfs.putBlocks([cborBlock({ 0: OTHER })])
    putRoot(other)
    expect(await leftOf(lost.cid, FIRST, SECOND, OTHER, other.cid)).toEqual([OTHER, other.cid])
  })

  it('does not wait for a Go peer whose add of that name has ended', async () => {
    putGoShard()
    await ipfs.putBlocks([cborBlock({ 0: OTHER })])
    putRoot(putClusterDag([OTHER]))
    expect(await leftOf(lost.cid, FIRST, SECOND, OTHER)).toEqual([OTHER])
  })

  it.each<[string, () => unknown]>([
    ['a sharded pin still refers to it', () => putRoot(lost)],
    ['the cluster DAG of another sharded pin is lost too', () => putRoot(putClusterDag([SECOND]))],
    [
      'an add of that name is in progress',
      () => consensus.state.put(withAddLease(putShard(OTHER, 'photos-shard-0'), OTHER_PEER))
    ],
    ['a Go peer may be adding', putGoShard],
    [
      'the shards are old only on the clock of this peer',
      () => {
        hasGoPeers = true
        now -= 2 * MAX_GO_SHARD_INTERVAL
      }
    ],
    [
      'the IPFS node is down',
      () => (ipfs.getBlock = () => Promise.reject(new ClusterError('ERR_IPFS_UNAVAILABLE', 'connection refused')))
    ]
  ])('removes nothing while %s', async (_, prepare) => {
    prepare()
    expect(await leftOf(lost.cid, FIRST, SECOND)).toEqual([lost.cid, FIRST, SECOND])
  })
})
