import { startAll, stopAll } from '@ipfs-cluster/runtime'
import type { TestNetwork } from '@ipfs-cluster/testing/core/network/networks'
import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it } from '@jest/globals'
import type { Monitor } from '../../../src/allocation/monitor/index.ts'
import { monitor } from '../../../src/allocation/monitor/index.ts'

const networks = new TestNetworks()
const monitors: Monitor[] = []

afterEach(async () => {
  await stopAll(monitors.splice(0))
  await networks.stop()
})

async function startMonitor({ net }: TestNetwork): Promise<Monitor> {
  const { logger } = memoryLogger()
  const ping = async (): Promise<string> => `{"peer_name":"${net.peerId}"}`
  const metrics = monitor()({ logger, peerId: net.peerId, pubsub: net.pubsub, ping, informers: [] })
  monitors.push(metrics)
  await startAll([metrics])
  return metrics
}

it('lets peers discover each other soon after they connect', async () => {
  const all: TestNetwork[] = []
  for (let i = 0; i < 3; i++) all.push(await networks.start())
  const metrics: Monitor[] = []
  for (const each of all) metrics.push(await startMonitor(each))
  const [hub, ...others] = all
  for (const { net } of others) await net.connect(hub?.address ?? '')
  await until('each knows all', () => metrics.every((each) => each.latest('ping').length === 3))
  const peers = all.map(({ net }) => net.peerId).sort()
  for (const each of metrics) {
    expect(
      each
        .latest('ping')
        .map(({ peer }) => peer)
        .sort()
    ).toEqual(peers)
  }
})
