import { TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { startAll, stopAll } from '@ipfs-cluster/runtime'
import { Repair } from '../../../src/controllers/placement/index.ts'
import { PEERS, Simulation } from './simulation.ts'

const [A, B, , , LEAVING] = PEERS

beforeEach(() => {
  jest.useFakeTimers()
})
afterEach(() => {
  jest.useRealTimers()
})

describe('a peer that leaves and returns', () => {
  it.each([
    ['no scan if it is a follower without allocations', { isFollower: true, allocations: [A, B] }, false],
    ['scans if it is a follower with allocations', { isFollower: true, allocations: [A, LEAVING] }, true],
    ['scans if it is trusted', { isFollower: false, allocations: [A, B] }, true]
  ])('causes %s', async (_, { isFollower, allocations }, scans) => {
    const cluster = new Simulation()
    if (isFollower) cluster.untrusted.add(LEAVING)
    cluster.tags = Object.fromEntries(PEERS.map((peer) => [peer, 'europe']))
    cluster.pin(1, allocations)
    // The runtime is not running, so that the allocations stay as they are.
    const runtime = new TestRuntime()
    const add = runtime.add.bind(runtime)
    const resync = jest.fn()
    runtime.add = (controller) => Object.assign(add(controller), { resync })
    const repair = new Repair(
      { ...cluster.componentsOf(A), runtime },
      { disableRepinning: false, monitorPingInterval: 10, peerWatchInterval: 5, repair: { after: 0 } }
    )
    async function scansSoon(): Promise<boolean> {
      resync.mockClear()
      await jest.advanceTimersByTimeAsync(1000)
      return resync.mock.calls.length > 0
    }
    await startAll([repair])
    await scansSoon()
    expect(await scansSoon()).toBe(false)

    cluster.online.delete(LEAVING)
    cluster.withoutMetrics.add(LEAVING)
    expect(await scansSoon()).toBe(scans)
    cluster.online.add(LEAVING)
    cluster.withoutMetrics.clear()
    expect(await scansSoon()).toBe(scans)
    expect(cluster.lines).toContainEqual(expect.stringContaining(`${LEAVING} is back online`))
    await stopAll([repair])
  })
})
