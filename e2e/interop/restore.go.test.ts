import { it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { everyPin } from '../harness/replicas.ts'
import { Namespace } from '../harness/namespace.ts'
import { CIDS, TWO_REPLICAS, succeeds } from '../removal/restore.shared.ts'

needs('go-release').describe('restored pins', () => {
  const goBins = pathOf('go-release')
  it('are also replicated to a Go peer', async () => {
    const allocations = [
      '12D3KooWH3uVF6wv47WnArKHk5p6cvgCJEb74UTmxztmQDc298L3',
      '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'
    ]
    const factors = { replication_factor_min: 2, replication_factor_max: 2 }
    const lines = CIDS.map((cid) => JSON.stringify({ cid, type: 'pin', max_depth: -1, allocations, ...factors }))
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace, env: TWO_REPLICAS })
    const ours = await cluster.make()
    const go = await cluster.make(goBins)
    await succeeds(ours.service(['state', 'import', '-f'], lines.join('\n')))
    await cluster.join(ours)
    await cluster.join(go)
    // The former allocations stay until the replica of the Go peer is a minute old.
    await everyPin(
      CIDS,
      { peers: [ours, go], asked: go },
      ({ allocations: listed, live }) => listed.length === 2 && live === 2,
      200_000
    )
  })
})
