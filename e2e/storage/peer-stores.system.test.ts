import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ipfsPins, pinMany, pinnedCids, pinset, untilHeld } from '../harness/pins.ts'
import { until } from '../harness/until.ts'
import { testPeerStores } from './peer-stores.shared.ts'

testPeerStores([
  ['pinset', 'empty', 1],
  ['pinset', 'older', 3],
  ['records', 'foreign', 1],
  ['raft', 'missing', 3]
])

it.each(['crdt', 'raft'])('removes nothing because of "state import", with %s', async (consensus) => {
  await using cluster = new TestCluster({ env: { CLUSTER_ACCESS_UNPINAFTER: '1s' } })
  const peer = await cluster.make(OUR_BINS, { init: ['--consensus', consensus] })
  await cluster.join(peer)
  await peer.ctl('user', 'add', 'alice')
  const token = (await peer.ctl('token', 'add', '--user', 'alice')).stdout.trim()
  const released = String(rawCid('released'))
  const owned = String(rawCid('owned'))
  for (const cid of [released, owned]) await peer.ctl('--token', token, 'pin', 'add', '--no-status', cid)
  const exported = (await pinset(peer)).join('\n')
  await peer.ctl('--token', token, 'pin', 'rm', released)
  const newer = await pinMany(peer, 'newer', 1)
  await untilHeld([peer], [owned, ...newer])
  await peer.stop()
  expect(await peer.service(['state', 'import', '--force'], exported)).toMatchObject({ code: 0 })
  await peer.start()

  // The release of this pin shows that the earlier one has had its chance too.
  await until(async () => (await peer.ctl('--token', token, 'pin', 'rm', owned)).code === 0)
  await until(async () => !(await ipfsPins(peer.ipfsRpc)).includes(owned))
  expect([...(await pinnedCids(peer))]).toEqual([released])
  expect((await ipfsPins(peer.ipfsRpc)).sort()).toEqual([released, ...newer].sort())
})

it('refuses backups and fails a check until a peer with an empty datastore has synced', async () => {
  await using cluster = new TestCluster()
  const a = await cluster.add()
  const b = await cluster.add()
  const cids = await pinMany(a, 'pin', 3)
  await untilHeld([a, b], cids)
  for (const peer of [b, a]) await peer.stop()
  rmSync(join(b.directory, 'peer/leveldb'), { recursive: true })
  await b.start()
  const backup = ['backup', 'export', join(b.directory, 'backup')]
  expect(await b.ctl(...backup)).toMatchObject({ code: 2, stderr: expect.stringContaining('the first sync') })
  await until(async () => (await b.ctl('health', 'checks')).stdout.includes('has reached no other member'))

  await a.start()
  await until(async () => (await b.ctl(...backup)).code === 0)
  await untilHeld([b], cids)
})
