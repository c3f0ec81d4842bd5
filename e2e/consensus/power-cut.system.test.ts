import { describe, expect, it } from '@jest/globals'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { losePower } from './power-cut.shared.ts'

describe('peers that lose power together', () => {
  it('reconnect without mDNS or --bootstrap and accept pins immediately', async () => {
    await using cluster = new TestCluster()
    const first = await cluster.add()
    for (let others = 0; others < 2; others++) {
      await (await cluster.make()).start('ready', ['--bootstrap', first.swarmAddress])
    }
    await losePower(cluster)
    // One after the other, so that the first finds nobody.
    for (const peer of cluster.peers) await peer.start('rest')
    const cid = rawCid('at once').toString()
    const pinned = await fetch(`${cluster.at(2).rest}/pins/${cid}?replication=3`, { method: 'POST' })
    expect([pinned.status, await pinned.text()]).toEqual([200, expect.anything()])
    await cluster.settled()
  })
})
