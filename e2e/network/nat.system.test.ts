import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { pinMany, untilPinsetsMatch } from '../harness/pins.ts'
import { until } from '../harness/until.ts'
import { addressesOf, expectStatusThroughRelay, WanCluster } from './nat.shared.ts'

needs('namespaces', 'nftables').describe('a cluster with one public peer', () => {
  it('relays calls between peers behind separate NATs, but not to a peer with a forwarded port', async () => {
    await using cluster = await WanCluster.open()
    const { peer: relay } = await cluster.add('public')
    const { peer: a } = await cluster.add('nat')
    const { peer: b } = await cluster.add('nat')
    await expectStatusThroughRelay(relay, [a, b])

    const forwarded = await cluster.add('forwarded')
    const external = forwarded.peer.swarmAddress.replace('0.0.0.0', forwarded.ip)
    await until(async () => (await addressesOf(forwarded.peer)).includes(external))

    // More than the 128 KiB that a relay allows by default.
    const cids = await pinMany(a, 'many', 600)
    await untilPinsetsMatch([a, b], cids, 120_000)
    await until(async () => {
      const { stdout } = await a.ctl('status')
      return stdout.split('\n').filter((line) => /peer\d.*: PINNED/.test(line)).length === 4 * (cids.length + 1)
    })
    for (const peer of [relay, forwarded.peer]) expect((await addressesOf(peer)).join()).not.toContain('circuit')
  })
})
