import { expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { addBytes, call } from '../harness/public-network.ts'

const RATE = 5_000_000
const SECONDS = 60
const PINS = 10

it.each(['UPLOADRATE', 'DOWNLOADRATE'])(
  'holds CLUSTER_IPFSNODE_%s within 10%, and reports no peer as down',
  async (name) => {
    await using cluster = new TestCluster({ env: { [`CLUSTER_IPFSNODE_${name}`]: '5MB' } })
    const source = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    const target = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    await cluster.settled()
    const cids: string[] = []
    while (cids.length < PINS) cids.push(await addBytes(source.ipfsRpc, randomBytes((RATE * SECONDS) / PINS)))
    // Waits until the nodes are connected.
    await call(target.ipfsRpc, `block/get?arg=${cids[0]}`)

    const startedAt = performance.now()
    await Promise.all(
      cids.map(async (cid) => {
        const response = await fetch(`${target.ipfsRpc}/pin/add?arg=${cid}`, { method: 'POST' })
        expect(await response.json()).toEqual({ Pins: [cid] })
      })
    )
    const rate = (RATE * SECONDS * 1000) / (performance.now() - startedAt)
    console.log(`${name}: ${Math.round(rate)} bytes per second`)
    expect(Math.abs(rate / RATE - 1)).toBeLessThan(0.1)
    for (const peer of cluster.peers) {
      expect(await (await fetch(`${peer.rest}/health/alerts`)).json()).toEqual([])
      expect(peer.daemon.stderr).not.toContain('failed to send a block')
    }
  }
)
