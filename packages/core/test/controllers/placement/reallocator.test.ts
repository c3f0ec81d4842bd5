import type { Pin } from '@ipfs-cluster/api'
import { testCoordination, TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { testPin, viewOf } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { PeerStates } from '../../../src/controllers/placement/peer-states.ts'
import { PlacementRules } from '../../../src/controllers/placement/placement-rules.ts'
import { encodePin, pinKey } from '../../../src/state/codec/index.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'
import { PEERS, Simulation } from './simulation.ts'

const [A, B, C, D, E] = PEERS

let cluster: Simulation
let cid: CID
/** Called once, while a pin is allocated. */
let onAllocate: (() => void) | undefined

const change = (fields: Partial<Pin>): void => cluster.put({ ...cluster.state.now(cid)!, ...fields })

/** B coordinates all pins. A is down, C and D are online. */
beforeEach(async () => {
  useFakeClock()
  cluster = new Simulation({}, 3_600_000)
  cluster.isFast = false
  const { allocator, consensus } = cluster.componentsOf(B)
  const allocate: typeof allocator.allocate = (...args) => {
    onAllocate?.()
    onAllocate = undefined
    return allocator.allocate(...args)
  }
  await cluster.startOne(B, {
    allocator: { allocate },
    coordination: testCoordination(B),
    consensus: { ...consensus, leader: B }
  })
  await elapse()
  await cluster.kill(A, E)
  await elapse()
  cid = cluster.pin(1, [A, B], { replicationFactorMax: 2 })[0]!
})

afterEach(async () => {
  await Promise.all([cluster.stop(), elapse()])
  jest.useRealTimers()
})

it('a scan skips pins while all their peers are up and none is surplus', () => {
  const states = new PeerStates({ after: 0, unseenAfter: 0, lostAfter: 0 }, () => ({
    scheduling: 'none',
    liveness: 'up'
  }))
  states.update(B, [C, D], 0)
  const filter = new PlacementRules(
    { ...cluster.componentsOf(B), runtime: new TestRuntime(), states },
    { disableRepinning: false }
  ).filter()
  const isDecoded = (allocations: string[]): boolean => {
    const factor = allocations.length === 0 ? -1 : 2
    const pin = testPin(cid, { allocations, replicationFactorMin: factor, replicationFactorMax: factor })
    return filter(viewOf({ key: pinKey(cid), value: encodePin(pin) }))
  }
  expect([[B, C], [], [A, B], [B, C, D]].map(isDecoded)).toEqual([false, false, true, true])
})

describe('waiting pins', () => {
  it('are rechecked with backoff', async () => {
    await elapse(1000)
    expect(cluster.of(B).progress()).toMatchObject({ placed: 1, waiting: 1 })
    expect(cluster.queried.length).toBeGreaterThan(2)
    expect(cluster.queried.length).toBeLessThan(20)
  })

  it('take two writes each, and no scan', async () => {
    const scans = jest.spyOn(cluster.state, 'listLines')
    const cids = [cid, ...cluster.pin(19, [A, B], { replicationFactorMax: 2 })]
    await elapse()
    for (const each of cids) cluster.addContent(C, each)
    await elapse(300)
    expect(cluster.of(B).progress()).toMatchObject({ placed: 20, trimmed: 20, waiting: 0 })
    expect(await cluster.isSettled(cids, 2)).toBe(true)
    expect(cluster.writes).toBe(40)
    expect(scans).not.toHaveBeenCalled()
  })
})

describe('a pin that is changed while it is processed', () => {
  it.each(['allocation', 'write'])('keeps a change during the %s, and is reallocated', async (step) => {
    if (step === 'write') cluster.beforeWrite = () => change({ name: 'new' })
    else onAllocate = () => change({ name: 'new' })
    await elapse()
    expect(cluster.state.now(cid)).toMatchObject({ name: 'new', allocations: [B, C, A] })
  })

  it('is not restored if it was removed', async () => {
    onAllocate = () => cluster.state.delete(cid)
    await elapse()
    expect(cluster.of(B).progress()).toMatchObject({ placed: 0, waiting: 0 })
    expect(await cluster.state.has(cid)).toBe(false)
  })

  it('is processed again if it has new allocations', async () => {
    onAllocate = () => change({ allocations: [A, D] })
    cluster.removeContent(B, cid)
    await elapse()
    expect([cluster.writes, await cluster.allocations(cid)]).toEqual([1, [D, B, A]])
  })
})

describe('a peer that does not trust this one', () => {
  it('is allocated no pins, since it would not confirm that it has them', async () => {
    cluster.refusing.add(C)
    await elapse()
    expect(await cluster.allocations(cid)).toEqual([B, D, A])
  })

  it('is reported as the reason why pins are waiting, until it replies', async () => {
    await elapse()
    cluster.addContent(C, cid)
    cluster.refusing.add(C)
    await elapse()
    expect(cluster.of(B).progress()).toMatchObject({
      waiting: 1,
      trimmed: 0,
      failed: 0,
      reasons: [expect.stringMatching(`^${C} does not trust this peer.*ipfs-cluster-ctl peers set --trust ${B}"`)]
    })
    expect(await cluster.allocations(cid)).toEqual([B, C, A])
    cluster.refusing.clear()
    await elapse(300)
    expect(cluster.of(B).progress()).toMatchObject({ waiting: 0, trimmed: 1, reasons: [] })
  })
})
