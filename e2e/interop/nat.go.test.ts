import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { expectStatusThroughRelay, WanCluster } from '../network/nat.shared.ts'

needs('go-release', 'namespaces', 'nftables').it(
  'a public Go peer relays calls between two of our peers behind separate NATs',
  async () => {
    await using cluster = await WanCluster.open()
    const { peer: relay } = await cluster.add('public', pathOf('go-release'))
    const { peer: a } = await cluster.add('nat')
    const { peer: b } = await cluster.add('nat')
    await expectStatusThroughRelay(relay, [a, b])
  }
)
