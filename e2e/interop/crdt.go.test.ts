import { pinOf } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { SECRET, TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it } from '@jest/globals'
import { crdt, crdtTopic } from '@ipfs-cluster/core/consensus/crdt'
import type { CrdtConsensus } from '@ipfs-cluster/core/consensus/crdt'
import { deltaExchange } from '@ipfs-cluster/merkle-crdt'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { needs } from '../../scripts/jest/needs.ts'
import { startGoPeer } from './go-peer.ts'

needs('go-release').describe('a peer of the Go release', () => {
  const cleanups: (() => Promise<void>)[] = []
  const networks = new TestNetworks()

  afterEach(async () => {
    for (const clean of cleanups.splice(0).reverse()) await clean()
    await networks.stop()
  })

  /** One of our replicas with some pins, on its own network. */
  async function ours(pins: number): Promise<{ consensus: CrdtConsensus; address: string }> {
    // The interval used in production: the new peer is not in the mesh when the heads are rebroadcast for it.
    const { net, address } = await networks.start({ pubsub: { heartbeatInterval: 10_000 } })
    const datastore = memoryDatastore()
    const hooks = { onPut: () => {}, onDelete: () => {} }
    const deltas = deltaExchange()({ network: net, logger: nullLogger, dag: () => consensus.set })
    const broadcaster = net.pubsub.topic(crdtTopic('ipfs-cluster'))
    const components = { peerId: net.peerId, datastore, hooks, logger: nullLogger, deltas, broadcaster }
    const consensus: CrdtConsensus = crdt({ trustedPeers: ['*'] })(components)
    const parts: Startable[] = [datastore, deltas, consensus]
    await startAll(parts)
    cleanups.push(() => stopAll(parts))
    for (let i = 0; i < pins; i++) await consensus.logPin(pinOf(someCid(`pin ${i}`)))
    return { consensus, address }
  }

  it('syncs all pins within seconds of joining an idle TypeScript peer', async () => {
    const { address } = await ours(20)
    const go = await startGoPeer(SECRET, ['--bootstrap', address])
    cleanups.push(() => go.stop())
    const since = performance.now()
    await until(async () => {
      const text = await (await fetch(`${go.rest}/allocations`)).text()
      return text.split('\n').filter((line) => line !== '').length === 20
    })
    // Far shorter than the rebroadcast interval of at least 42 s.
    expect(performance.now() - since).toBeLessThan(15_000)
  })
})
