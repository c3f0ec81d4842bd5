import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { addRandomFile } from '../harness/replicas.ts'
import { HostileFollower } from '../harness/hostile-follower.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ipfsPins, pin } from '../harness/pins.ts'
import { failingChecks } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'
import { attackWithFollowers } from './hostile-followers.shared.ts'

needs('linux', 'curl').it(
  'followers that lie, stall and drop blocks neither lose content nor forge statuses',
  async () => {
    expect((await attackWithFollowers(4, 0)).warnings).toBeGreaterThan(0)
  }
)

it('a block that is stored through the IPFS proxy gets a trusted replica', async () => {
  await using cluster = new TestCluster()
  const env = { CLUSTER_REPLICATIONFACTORMIN: '1', CLUSTER_REPLICATIONFACTORMAX: '1' }
  const peer = await cluster.make(OUR_BINS, { ipfsPort: undefined, env })
  peer.env['CLUSTER_CRDT_TRUSTEDPEERS'] = peer.id
  await cluster.joinAll([peer])
  await using follower = await HostileFollower.join(peer, 'lying')
  await until(async () => (await (await fetch(`${peer.rest}/monitor/metrics/tag:group`)).text()).includes(follower.id))
  const body = new FormData()
  body.append('file', new Blob(['{"a":1}']))
  const response = await fetch(`${peer.ipfsProxy}/dag/put?pin=true`, { method: 'POST', body })
  const { Cid } = (await response.json()) as { Cid: { '/': string } }
  await until(async () => (await ipfsPins(peer.ipfsRpc)).includes(Cid['/']))
})

it('a trusted peer releases its replica to a follower only if the user allocated that follower', async () => {
  await using cluster = new TestCluster()
  const writer = await cluster.make(OUR_BINS, { env: { CLUSTER_TAGS_TAGS: 'group:writers' } })
  const follower = await cluster.make(OUR_BINS, { env: { CLUSTER_FOLLOWERMODE: 'true' } })
  for (const { env } of cluster.peers) env['CLUSTER_CRDT_TRUSTEDPEERS'] = writer.id
  await cluster.joinAll([writer, follower])
  const ranked = rawCid('ranked').toString()
  const chosen = rawCid('chosen').toString()
  const one = { 'replication-min': '1', 'replication-max': '1' }
  for (const cid of [ranked, chosen]) await pin(writer, cid)
  await until(async () => (await ipfsPins(writer.ipfsRpc)).length === 2)

  // Only the follower can get new allocations now.
  expect(await writer.ctl('peers', 'cordon', writer.id)).toMatchObject({ code: 0 })
  await pin(writer, ranked, one)
  await pin(writer, chosen, { ...one, 'user-allocations': follower.id })
  await until(async () => !(await ipfsPins(writer.ipfsRpc)).includes(chosen))
  await until(async () => (await writer.ctl('status', '--why', ranked)).stdout.includes('only untrusted peers'))
  expect(await ipfsPins(writer.ipfsRpc)).toEqual([ranked])
  await until(
    async () => (await failingChecks(writer))['untrusted']?.includes('1 pin has no replica on a trusted') === true
  )
  expect((await writer.ctl('safety')).stdout).toContain('2 replicas on untrusted peers, not counted')

  const add = addRandomFile(writer, join(writer.directory, 'file'), ['--rmin', '1', '--rmax', '1'])
  await expect(add).rejects.toThrow()
})
