import { controlOf } from '@ipfs-cluster/api'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { STALL_TIMEOUT } from '../../../src/controllers/placement/defaults.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'
import { PEERS, Simulation } from './simulation.ts'

const [A, B, C, STARTER] = PEERS
let cluster: Simulation
let cid: CID

/** Starts to move a pin from A to C, and loses the peer that did so. */
beforeEach(async () => {
  useFakeClock()
  cluster = new Simulation({ disableRepinning: true, monitorPingInterval: 2000, peerWatchInterval: 2000 }, 3_600_000)
  cluster.isFast = false
  cid = cluster.pin(1, [A, B], { replicationFactorMax: 2 })[0]!
  await cluster.start()
  const repair = cluster.of(STARTER)
  repair.startRebalance({ ...(await repair.planRebalance()), moves: [{ cid, from: A, to: C }] })
  await elapse(100)
  await Promise.all([cluster.kill(STARTER), elapse(10_000)])
})

afterEach(async () => {
  await Promise.all([cluster.stop(), elapse(100)])
  jest.useRealTimers()
})

it('another peer finishes the move of a rebalancing', async () => {
  expect(await cluster.allocations(cid)).toEqual([A, B, C])
  cluster.addContent(C, cid)
  await elapse(60_000)
  expect([await cluster.allocations(cid), controlOf(cluster.state.now(cid))]).toEqual([[B, C], {}])
  expect(cluster.fewestReplicas).toBe(2)
})

it('another peer reverts the move of a rebalancing once it has stalled', async () => {
  cluster.full.add(C)
  await elapse(STALL_TIMEOUT - 20_000)
  expect(await cluster.allocations(cid)).toEqual([A, B, C])
  await elapse(60_000)
  expect([await cluster.allocations(cid), controlOf(cluster.state.now(cid))]).toEqual([[A, B], {}])
})

it('reverts the move of a rebalancing without waiting if its target is drained', async () => {
  await Promise.all([cluster.of(B).drains.drain(C), elapse(60_000)])
  expect([await cluster.allocations(cid), controlOf(cluster.state.now(cid))]).toEqual([[A, B], {}])
})
