import { testFacts } from '@ipfs-cluster/testing/core/members'
import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { SchedulingStates } from '../../src/members/scheduling-states.ts'

const DAY = 86_400_000
const MAINTENANCE = { peer: PEER, kind: 'maintenance', until: 0, toMinimum: false } as const

function setUp() {
  jest.useFakeTimers({ now: 1000 * DAY, doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] })
  const facts = testFacts()
  return { facts, states: new SchedulingStates(facts) }
}

afterEach(() => void jest.useRealTimers())

describe('SchedulingStates', () => {
  it('ends states when they expire or are cleared', async () => {
    const { states } = setUp()
    await states.set({ ...MAINTENANCE, until: Date.now() + 1000 })
    await states.set({ ...MAINTENANCE, peer: OTHER_PEER, kind: 'drain' })
    expect(states.list()).toHaveLength(2)
    jest.setSystemTime(Date.now() + 1000)
    expect(states.list()).toMatchObject([{ peer: OTHER_PEER, kind: 'drain' }])
    await states.set({ ...MAINTENANCE, peer: OTHER_PEER, kind: 'none' })
    expect([states.list(), states.kindOf(PEER), states.kindOf(OTHER_PEER)]).toEqual([[], 'none', 'none'])
  })

  it('keeps an ended state for 30 days, so that an outdated peer cannot restore the previous one', async () => {
    const { facts, states } = setUp()
    await states.set(MAINTENANCE)
    const outdated = facts.current
    await states.set({ ...MAINTENANCE, kind: 'none' })
    jest.setSystemTime(Date.now() + 29 * DAY)
    await facts.receive(outdated, OTHER_PEER)
    expect(states.list()).toEqual([])
    jest.setSystemTime(Date.now() + 2 * DAY)
    await states.set({ ...MAINTENANCE, peer: OTHER_PEER })
    expect(Object.keys(facts.current.scheduling)).toEqual([OTHER_PEER])
  })

  it('lets a follower read states, but not set them', async () => {
    const { facts, states } = setUp()
    await states.set(MAINTENANCE)
    const followed = testFacts(true)
    await followed.receive(facts.current, OTHER_PEER)
    const ofFollower = new SchedulingStates(followed)
    await expect(ofFollower.set({ ...MAINTENANCE, kind: 'none' })).rejects.toMatchObject({ code: 'ERR_FOLLOWER_MODE' })
    expect(ofFollower.kindOf(PEER)).toBe('maintenance')
  })

  it('clears a state from a clock that was ahead', async () => {
    const { states } = setUp()
    await states.set(MAINTENANCE)
    jest.setSystemTime(600 * DAY)
    await states.set({ ...MAINTENANCE, kind: 'none' })
    expect(states.list()).toEqual([])
  })

  it('applies a removal only to the time before it, and not from the future', async () => {
    const { states } = setUp()
    const { at } = await states.set({ ...MAINTENANCE, kind: 'left' })
    expect([states.kindOf(PEER), states.hasLeft(PEER, at), states.hasLeft(PEER, at + 1)]).toEqual(['none', true, false])
    jest.setSystemTime(at - DAY)
    expect(states.hasLeft(PEER, Date.now())).toBe(false)
  })

  it('replaces the state of a revoked peer by its removal', async () => {
    const { facts, states } = setUp()
    await states.set({ ...MAINTENANCE, peer: OTHER_PEER, kind: 'drain' })
    await facts.revoke(OTHER_PEER)
    expect([states.list(), states.hasLeft(OTHER_PEER, Infinity)]).toEqual([[], true])
  })

  it('refuses only an unknown peer when there are too many states', async () => {
    const { facts, states } = setUp()
    const fact = { ...MAINTENANCE, at: 1, version: 1 }
    const all = Array.from({ length: 5000 }, (_, n) => [`peer${n}`, fact] as const)
    await facts.add({ scheduling: Object.fromEntries(all) })
    await expect(states.set({ ...MAINTENANCE, peer: OTHER_PEER })).rejects.toMatchObject({
      code: 'ERR_SCHEDULING_LIMIT'
    })
    await states.set(MAINTENANCE)
    expect(states.kindOf(PEER)).toBe('maintenance')
  })
})
