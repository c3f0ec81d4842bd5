/** The alarm for pins without a replica, when their machine is replaced as in docs/how-to/peers.md. */
import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import type { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { RAFT_ENV, startAsRaftPeerset } from '../harness/raft.ts'
import { until } from '../harness/until.ts'
import {
  clusterWithShortFetches,
  only,
  pinDeadLink,
  putBlock,
  untilAlarm,
  untilNotFetched
} from './dead-links.shared.ts'

/** Milliseconds for a test that waits for several peers to expire. */
const TIMEOUT = 600_000

function make(cluster: TestCluster, consensus = 'crdt'): Promise<Peer> {
  const env = consensus === 'raft' ? { ...RAFT_ENV } : {}
  return cluster.make(OUR_BINS, { ipfsPort: undefined, init: ['--consensus', consensus], env })
}

async function startThree(cluster: TestCluster, consensus = 'crdt'): Promise<[Peer, Peer, Peer]> {
  const peers: [Peer, Peer, Peer] = [
    await make(cluster, consensus),
    await make(cluster, consensus),
    await make(cluster, consensus)
  ]
  await (consensus === 'raft' ? startAsRaftPeerset(peers) : cluster.joinAll(peers))
  await cluster.settled()
  return peers
}

it.each(['crdt', 'raft'])(
  'a dead link becomes a warning, and stored content stays critical (%s)',
  async (consensus) => {
    await using cluster = clusterWithShortFetches()
    const [first, second, lost] = await startThree(cluster, consensus)
    const dead = [
      await pinDeadLink(first, only(lost)),
      await pinDeadLink(lost, only(lost)),
      await pinDeadLink(first, '--replication=-1')
    ]
    await untilNotFetched(first, dead.length)
    const recursive = await putBlock(lost)
    const direct = await putBlock(lost)
    await ctl(first, `pin add --wait ${only(lost)} ${recursive}`)
    await ctl(first, `pin add --wait --mode=direct ${only(lost)} ${direct}`)
    await lost.killWithNode()
    const stored = [recursive, direct]
    await untilAlarm([first], { check: 'critical', unavailable: [...dead, ...stored], doubted: [] })

    await until(async () => (await first.ctl('peers', 'rm', '--revoke', lost.id)).code === 0)
    const spare = await make(cluster, consensus)
    await cluster.join(spare)
    const peers = [first, second, spare]
    await untilAlarm(peers, { check: 'critical', unavailable: stored, doubted: dead })

    await ctl(second, `pin rm ${direct}`)
    await ctl(second, `pin add --no-status --mode=direct ${only(spare)} ${direct}`)
    await Promise.all(peers.map((peer) => peer.stop()))
    await Promise.all(peers.map((peer) => peer.start()))
    await untilAlarm(peers, { check: 'critical', unavailable: stored, doubted: dead })

    for (const cid of stored) await ctl(first, `pin rm ${cid}`)
    await untilAlarm(peers, { check: 'warning', unavailable: [], doubted: dead })
    await until(async () => (await spare.ctl('health', 'checks')).code === 1)
    expect((await spare.ctl('health', 'checks')).stdout).toMatch(/^WARNING: 3 pins have not been fetched, unless/)
    expect(await spare.ctl('safety')).toMatchObject({ code: 0, stdout: expect.stringContaining('removed peer') })
    expect((await ctl(spare, `status --why ${dead[0]}`)).replaceAll(/\s+/g, ' ')).toContain('A removed peer never')

    for (const cid of dead) await ctl(first, `pin rm ${cid}`)
    await untilAlarm([first], { check: 'ok', unavailable: [], doubted: [] })
  },
  TIMEOUT
)

it(
  'a direct pin stays critical if it was completed while the peer that accepted it was down',
  async () => {
    await using cluster = clusterWithShortFetches()
    const [accepting, witness, lost] = await startThree(cluster)
    const late = rawCid('arrives late').toString()
    await ctl(accepting, `pin add --no-status --mode=direct ${only(lost)} ${late}`)
    const dead = await pinDeadLink(accepting, only(lost))
    // The accepting peer polls last, and so learns that the witness watches the pins.
    for (const peer of [witness, accepting]) await untilNotFetched(peer, 2)
    await accepting.stop()
    await putBlock(lost, 'arrives late')
    await ctl(lost, `recover --local ${late}`)
    await untilNotFetched(witness, 1)
    await until(async () => (await witness.ctl('overview')).stdout.includes('1 healthy'))
    await lost.killWithNode()
    await witness.stop()
    await cluster.joinAll([witness, accepting])
    await ctl(accepting, `peers rm --revoke ${lost.id}`)
    await untilAlarm([accepting, witness], { check: 'critical', unavailable: [late], doubted: [dead] })
  },
  TIMEOUT
)

/** Starts a writer and a follower, and pins a block that only the follower stores. */
async function storeOnFollower(cluster: TestCluster, bins: string): Promise<[Peer, Peer, string]> {
  const options = { ipfsPort: undefined, init: [] }
  const writer = await cluster.make(bins, { ...options, env: { CLUSTER_DISABLEREPINNING: 'false' } })
  const follower = await cluster.make(bins, { ...options, env: { CLUSTER_FOLLOWERMODE: 'true' } })
  for (const { env } of cluster.peers) env['CLUSTER_CRDT_TRUSTEDPEERS'] = writer.id
  await cluster.joinAll([writer, follower])
  const stored = await putBlock(follower)
  await ctl(writer, `pin add --no-status ${only(follower)} ${stored}`)
  await until(async () => (await writer.ctl('overview')).stdout.includes('1 replica on untrusted peers'))
  return [writer, follower, stored]
}

it(
  'content that only a follower has stored stays critical after its removal',
  async () => {
    await using cluster = clusterWithShortFetches()
    const [writer, follower, stored] = await storeOnFollower(cluster, OUR_BINS)
    const dead = await pinDeadLink(writer, only(follower))
    await untilNotFetched(writer, 1)
    await follower.killWithNode()
    await untilAlarm([writer], { check: 'critical', unavailable: [stored, dead], doubted: [] })
    await ctl(writer, `peers rm ${follower.id}`)
    await untilAlarm([writer], { check: 'critical', unavailable: [stored], doubted: [dead] })
  },
  TIMEOUT
)

needs('previous-main').it(
  'an upgrade ends no alarm for content that was lost before it',
  async () => {
    await using cluster = clusterWithShortFetches()
    const [writer, follower, stored] = await storeOnFollower(cluster, pathOf('previous-main'))
    await follower.killWithNode()
    await writer.stop()
    writer.bins = OUR_BINS
    // A dead link on another peer shows when the removals have taken effect.
    const lost = await make(cluster)
    for (const { env } of [writer, lost]) env['CLUSTER_CRDT_TRUSTEDPEERS'] = [writer.id, lost.id].join()
    await cluster.joinAll([writer, lost])
    const dead = await pinDeadLink(writer, only(lost))
    await untilNotFetched(writer, 1)
    await lost.killWithNode()
    for (const { id } of [follower, lost]) await ctl(writer, `peers rm --revoke ${id}`)
    await untilAlarm([writer], { check: 'critical', unavailable: [stored], doubted: [dead] })
  },
  TIMEOUT
)
