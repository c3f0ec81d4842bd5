import { afterAll, beforeAll } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { inRegion, placementScenario, untilTagged } from './policies.shared.ts'

const cluster = new TestCluster()

beforeAll(async () => {
  for (const region of ['us', 'eu', 'asia'])
    await cluster.make(OUR_BINS, { ipfsPort: undefined, env: inRegion(region) })
  await cluster.joinAll(cluster.peers)
  await untilTagged(cluster)
})
afterAll(() => cluster[Symbol.asyncDispose]())

placementScenario(() => cluster)
