import { CodedCluster } from '@ipfs-cluster/testing/core/content/shards/support'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import { ShardFinder } from '../../../src/content/shards/index.ts'

it('finds the peers of the other shards of a group, and the number of shards that is needed', async () => {
  const cluster = new CodedCluster()
  const finder = new ShardFinder(cluster.components())
  const [first, second] = cluster.shards
  // The second shard is being moved from b to f.
  cluster.state.put({ ...cluster.state.now(second!)!, allocations: ['f', 'b'] })
  const neighbours = await finder.neighbours(cluster.state.now(first!)!, {})
  expect(neighbours).toEqual({ needed: 4, holders: [['f'], ['c'], ['d'], ['e'], ['f']] })
  expect(await finder.neighbours(testPin(testCid(1)), {})).toBeUndefined()
})
