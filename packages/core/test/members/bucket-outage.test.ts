import { TrackerStatusBits } from '@ipfs-cluster/api'
import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it } from '@jest/globals'
import { infoOf } from '../../src/tracker/index.ts'

const peer = new TestPeer()
afterEach(() => peer.stop())

it('neither confirms nor counts a replica while its bucket is unreadable', async () => {
  const stat = { bucketBacklog: 0, bucketFault: 'full', isUnreadable: false }
  Object.assign(peer.ipfs, { bucketStat: () => stat }).up()
  await peer.start()
  await peer.cluster.ready()
  const { local } = peer.useCases
  const pin = testPin(testCid(1))
  await peer.consensus.logPin(pin)
  await until(async () => (await local.status(pin.cid)).status === 'pinned')

  stat.isUnreadable = true
  const failed = { status: 'cluster_error', error: expect.stringContaining('S3 bucket') }
  expect(await local.status(pin.cid)).toMatchObject(failed)
  const { pinned, pin_error: pinError, cluster_error: clusterError } = TrackerStatusBits
  for (const filter of [0, clusterError, pinned, pinError]) {
    const expected = filter === 0 || filter === clusterError ? [failed] : []
    expect(await Array.fromAsync(local.statusAll(filter))).toMatchObject(expected)
    expect((await Array.fromAsync(local.list(filter))).flat().map(infoOf)).toMatchObject(expected)
  }
  expect((await local.pinCounts()).statuses).toEqual({ cluster_error: 1 })
  expect((await peer.useCases.members.safety()).pins.uncertain).toBe(1)

  stat.isUnreadable = false
  expect((await local.status(pin.cid)).status).toBe('pinned')
})
