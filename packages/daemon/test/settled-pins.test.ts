import { Time } from '@ipfs-cluster/api'
import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { OTHER_PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it } from '@jest/globals'
import { settledPins } from '../src/settled-pins.ts'

const peer = new TestPeer()
afterEach(() => peer.stop())

it('lists older pins, and only while no peer lacks a replica', async () => {
  peer.ipfs.up()
  const { cluster, consensus } = await peer.start()
  consensus.state.countByCreation = () => consensus.state.count()
  const old = { ...testPin(testCid(1)), timestamp: new Time(1) }
  await consensus.logPin(old)
  await consensus.logPin({ ...testPin(testCid(2)), timestamp: new Time(5) })
  await until(async () => (await settledPins(cluster, 5500)).length > 0)
  expect(await settledPins(cluster, 5500)).toEqual([old.cid.toString()])
  await consensus.logPin({
    ...testPin(testCid(3)),
    replicationFactorMin: 1,
    replicationFactorMax: 1,
    allocations: [OTHER_PEER]
  })
  expect(await settledPins(cluster, 5500)).toEqual([])
})
