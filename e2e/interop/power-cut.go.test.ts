import { it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { losePower } from '../consensus/power-cut.shared.ts'

needs('go-release').describe('two peers and a Go peer that lose power together', () => {
  const goBins = pathOf('go-release')
  it('reconnect', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    for (const bins of [OUR_BINS, goBins, OUR_BINS]) await cluster.add(bins)
    await losePower(cluster)
    for (const peer of cluster.peers) await peer.start('rest')
    await cluster.settled()
  })
})
