import { beforeEach, describe, expect, it } from '@jest/globals'
import type { Pin } from '@ipfs-cluster/api'
import { PeerFinder } from '../../../src/controllers/placement/peer-finder.ts'
import { PeerStates } from '../../../src/controllers/placement/peer-states.ts'
import { Reallocator } from '../../../src/controllers/placement/reallocator.ts'
import { Transfers } from '../../../src/controllers/placement/transfers.ts'
import { PEERS, Simulation } from './simulation.ts'

const [A, B, C, D] = PEERS

let cluster: Simulation
let reallocator: Reallocator
/** Result of `needsScan` for each changed pin. */
let needsScan: boolean[]
/** Called while a pin is allocated, and before a change is written. */
let onAllocate: () => void
let onWrite: () => void

/** B is responsible for all pins. A is down, C and D are online. */
beforeEach(() => {
  cluster = new Simulation()
  cluster.isFast = false
  needsScan = []
  onAllocate = () => {}
  onWrite = () => {}
  const states = new PeerStates({ after: 0, unseenAfter: 0, lostAfter: 0 }, () => 'none')
  states.update(B, [A, C], 0)
  states.update(B, [C, D], 0)
  const { consensus, ...others } = cluster.componentsOf(B)
  const logPin: typeof consensus.logPin = async (pin, options) => {
    onWrite()
    await consensus.logPin(pin, options)
    needsScan.push(reallocator.needsScan(pin))
  }
  const { allocate } = others.allocator
  const allocator: typeof others.allocator = {
    allocate: async (request, options) => {
      onAllocate()
      return allocate(request, options)
    }
  }
  const components = { ...others, allocator, states, consensus: { ...consensus, logPin } }
  reallocator = new Reallocator(
    { ...components, finder: new PeerFinder(components), transfers: new Transfers(components) },
    { disableRepinning: false }
  )
  reallocator.assignPins([B])
})

async function* noPins(): AsyncGenerator<never> {}

it('pins are settled while all their peers are up and none is surplus', () => {
  const replicas = { replicationFactorMin: 2, replicationFactorMax: 2, type: 'pin' } as const
  expect(reallocator.needsNoRepair({ ...replicas, allocations: [B, C] })).toBe(true)
  expect(reallocator.needsNoRepair({ ...replicas, allocations: [A, B] })).toBe(false)
  expect(reallocator.needsNoRepair({ ...replicas, allocations: [B, C, D] })).toBe(false)
  const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1 }
  expect(reallocator.needsNoRepair({ ...replicas, ...everywhere, allocations: [] })).toBe(true)
})

describe('waiting pins', () => {
  it('are rechecked with backoff, and soon after a scan', async () => {
    cluster.pin(1, [A, B], { replicationFactorMax: 2 })
    await reallocator.scan(cluster.state.list())
    expect(reallocator.progress()).toMatchObject({ placed: 1, waiting: 1 })
    const queriesOf = async (rechecks: number): Promise<number> => {
      const before = cluster.queried.length
      for (let i = 0; i < rechecks; i++) await reallocator.recheck()
      return cluster.queried.length - before
    }
    expect(await queriesOf(3)).toBe(2)
    expect(await queriesOf(100)).toBeLessThan(10)
    await reallocator.scan(noPins())
    expect(await queriesOf(1)).toBe(1)
  })

  it('are not processed by a scan, and their changes do not request one', async () => {
    const cids = cluster.pin(20, [A, B], { replicationFactorMax: 2 })
    await reallocator.scan(cluster.state.list())
    for (const cid of cids) cluster.addContent(C, cid)
    await Promise.all([reallocator.recheck(), reallocator.scan(cluster.state.list())])
    expect(reallocator.progress()).toMatchObject({ placed: 20, trimmed: 20, waiting: 0 })
    expect(await cluster.isSettled(cids, 2)).toBe(true)
    expect(cluster.writes).toBe(40)
    expect(needsScan).toEqual(Array.from({ length: 40 }, () => false))
  })
})

describe('a pin that is changed while it is processed', () => {
  const change = (pin: Pin | undefined, fields: Partial<Pin>): void => {
    if (pin === undefined) throw new Error('the pin is gone')
    const changed = { ...pin, ...fields }
    onAllocate = () => {
      onAllocate = () => {}
      cluster.state.put(changed)
      needsScan.push(reallocator.needsScan(changed))
    }
  }

  it('keeps the change, and is reallocated', async () => {
    const [cid] = cluster.pin(1, [A, B])
    change(await cluster.state.get(cid!), { name: 'new' })
    await reallocator.scan(cluster.state.list())
    expect(await cluster.state.get(cid!)).toMatchObject({ name: 'new', allocations: [B, C, D, A] })
  })

  it('keeps a change that is made before the reallocation is written, and is processed again', async () => {
    const [cid] = cluster.pin(1, [A, B])
    const pin = await cluster.state.get(cid!)
    onWrite = () => {
      onWrite = () => {}
      cluster.state.put({ ...pin!, name: 'new' })
    }
    await reallocator.scan(cluster.state.list())
    expect(await cluster.state.get(cid!)).toMatchObject({ name: 'new', allocations: [A, B] })
    await reallocator.recheck()
    expect(await cluster.state.get(cid!)).toMatchObject({ name: 'new', allocations: [B, C, D, A] })
  })

  it('is not restored if it was removed', async () => {
    const [cid] = cluster.pin(1, [A, B])
    onAllocate = () => cluster.state.delete(cid!)
    await reallocator.scan(cluster.state.list())
    expect(reallocator.progress()).toMatchObject({ placed: 0, waiting: 1 })
    await reallocator.recheck()
    expect(reallocator.progress()).toMatchObject({ waiting: 0 })
    expect(await cluster.state.has(cid!)).toBe(false)
  })

  it('is processed again if it has new allocations', async () => {
    const [cid] = cluster.pin(1, [A, B])
    change(await cluster.state.get(cid!), { allocations: [A, C] })
    await reallocator.scan(cluster.state.list())
    expect(await cluster.allocations(cid!)).toEqual([A, C])
    expect([cluster.writes, needsScan]).toEqual([0, [false]])
    await reallocator.recheck()
    expect((await cluster.allocations(cid!)).filter((peer) => peer !== A).length).toBeGreaterThan(1)
  })
})

describe('a peer that does not trust this one', () => {
  it('is allocated no pins, since it would not confirm that it has them', async () => {
    cluster.refusing.add(C)
    const [cid] = cluster.pin(1, [A, B], { replicationFactorMax: 2 })
    await reallocator.scan(cluster.state.list())
    expect(await cluster.allocations(cid!)).toEqual([B, D, A])
  })

  it('is reported as the reason why pins are waiting, until it replies', async () => {
    const [cid] = cluster.pin(1, [A, B], { replicationFactorMax: 2 })
    await reallocator.scan(cluster.state.list())
    expect(await cluster.allocations(cid!)).toEqual([B, C, A])
    cluster.addContent(C, cid!)
    cluster.refusing.add(C)
    await reallocator.recheck()
    expect(reallocator.progress()).toMatchObject({
      waiting: 1,
      trimmed: 0,
      failed: 0,
      reasons: [expect.stringMatching(`^${C} does not trust this peer.*ipfs-cluster-service trust ${B}"`)]
    })
    expect(await cluster.allocations(cid!)).toEqual([B, C, A])
    cluster.refusing.clear()
    await reallocator.scan(noPins())
    await reallocator.recheck()
    expect(reallocator.progress()).toMatchObject({ waiting: 0, trimmed: 1, reasons: [] })
  })
})
