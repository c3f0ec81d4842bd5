import { networkSuite } from '@ipfs-cluster/core/test-suites/network'
import { afterAll, beforeAll } from '@jest/globals'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { Fabric } from '../../src/network/fabric.ts'
import type { Host } from '../../src/network/fabric.ts'
import { ModelNetwork } from '../../src/network/model-network.ts'
import { Scheduler } from '../../src/platform/scheduler.ts'

const scheduler = new Scheduler(1)
const fabric = new Fabric(scheduler, { latency: 10, bandwidth: 1e8 })
const directory = new Map<string, Host>()

beforeAll(() => {
  // The suite uses real timers, and a scheduler without events would stop meanwhile.
  const keepRunning = (): void => void scheduler.schedule(1, scheduler.kernel, keepRunning)
  keepRunning()
  void scheduler.run()
})
afterAll(() => scheduler.stop())

networkSuite('ModelNetwork', ({ privateKey }) => {
  const id = peerIdFromPrivateKey(privateKey).toString()
  const host = fabric.addHost()
  return new ModelNetwork(id, host, directory.set(id, host))
})
