import { it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { pinUntilExpired } from '../removal/expiry.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'

needs('go-release', 'namespaces').describe('a peer among two Go peers', () => {
  it('expires pins on time while one of them is down', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    for (const bins of [OUR_BINS, pathOf('go-release'), pathOf('go-release')]) await cluster.add(bins)
    await cluster.settled()
    await cluster.at(2).kill()
    await pinUntilExpired([cluster.at(0), cluster.at(1)])
  })
})
