import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { STALL_TIMEOUT } from '../../../src/controllers/placement/defaults.ts'
import { isFetching } from '../../../src/controllers/placement/transfers.ts'
import { PEERS, Simulation } from './simulation.ts'

const [A, B, C, D, E] = PEERS
const ONE_REPLICA = { replicationFactorMin: 1, replicationFactorMax: 1 }

let cluster: Simulation

afterEach(() => cluster.stop())

/** Peer A makes all moves. An unknown size counts as 10 bytes. */
function create(maxBytes: number): void {
  cluster = new Simulation({ repair: { maxBytes } })
  cluster.isFast = false
  for (const peer of [B, C]) cluster.goPeers.add(peer)
  for (const peer of [D, E]) cluster.online.delete(peer)
}

/** Completes one transfer at a time. Returns the sizes that were in transit at each step. */
async function complete(cids: readonly CID[], transfers: number): Promise<number[][]> {
  const inTransit = () =>
    cids.flatMap((cid) =>
      cluster.state.now(cid)!.allocations!.flatMap((to) => (cluster.holders(cid).includes(to) ? [] : { cid, to }))
    )
  const steps: number[][] = []
  while (steps.length < transfers) {
    await until('a transfer has started', () => inTransit().length > 0)
    const running = inTransit()
    steps.push(running.map(({ cid }) => cluster.sizes.get(cid.toString()) ?? 10))
    cluster.addContent(running[0]!.to, running[0]!.cid)
  }
  await until('nothing counts any more', () => cluster.of(A).movingBytes === 0)
  return steps
}

describe('repair.max_bytes', () => {
  it('bounds a drain, and moves a larger pin alone', async () => {
    create(25)
    const cids = cluster.pin(8, [C], ONE_REPLICA)
    cluster.sizes.set(cids[3]!.toString(), 1000)
    await cluster.start([A])
    await cluster.of(A).drains.drain(C)
    const steps = await complete(cids, 8)
    expect(steps.filter((sizes) => sizes.length > 2 || sizes.includes(1000))).toEqual([[1000]])
  })

  it('is shared by a drain and rebalancing', async () => {
    create(10)
    const cids = [...cluster.pin(3, [A], ONE_REPLICA), ...cluster.pin(3, [C], ONE_REPLICA)]
    await cluster.start([A])
    const repair = cluster.of(A)
    repair.startRebalance(
      await repair.planRebalance().then((plan) => ({ ...plan, moves: [{ cid: cids[0]!, from: A, to: B }] }))
    )
    await until('the move counts', () => repair.movingBytes === 10)
    await repair.drains.drain(C)
    expect(await complete(cids, 4)).toEqual([[10], [10], [10], [10]])
  })

  it('does not count content that has no source', async () => {
    create(10)
    const lost = cluster.pin(3, [D], ONE_REPLICA)
    await cluster.start([A])
    await cluster.of(A).drains.drain(D)
    await until('all are reallocated', () => lost.every((cid) => cluster.state.now(cid)?.allocations?.includes(A)))
    expect(cluster.of(A).movingBytes).toBe(0)
  })
})

it('gives a large transfer more time, unless it has failed', async () => {
  create(0)
  const transfer = { cid: cluster.pin(1, [A])[0]!, to: B, since: performance.now() - 2 * STALL_TIMEOUT }
  const check = (bytes: number) => isFetching(cluster.componentsOf(A), { ...transfer, bytes }, {})
  expect([await check(1e6), await check(1e9)]).toEqual([false, true])
  cluster.full.add(B)
  expect(await check(1e9)).toBe(false)
})
