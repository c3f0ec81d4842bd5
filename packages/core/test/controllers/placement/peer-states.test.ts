import type { SchedulingKind } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import { PeerStates } from '../../../src/controllers/placement/peer-states.ts'

function createStates(schedulingStates: Record<string, SchedulingKind> = {}, skewed: string[] = []): PeerStates {
  return new PeerStates({ after: 100, unseenAfter: 500, lostAfter: 200 }, (peer) => ({
    scheduling: schedulingStates[peer] ?? 'none',
    liveness: skewed.includes(peer) ? 'skewed' : 'down'
  }))
}

describe('PeerStates', () => {
  it('is starting until every peer that is up has had time for a ping', () => {
    const states = new PeerStates({ after: 0, unseenAfter: 60, lostAfter: 30 }, () => ({
      scheduling: 'none',
      liveness: 'up'
    }))
    expect(states.isStarting(500)).toBe(true)
    for (const now of [1000, 1020]) states.update('self', [], now)
    expect([1029, 1030].map((now) => states.isStarting(now))).toEqual([true, false])
  })

  it('does not count a peer as down while only clock skew invalidates its pings', () => {
    const skewed: string[] = []
    const states = createStates({}, skewed)
    states.update('me', ['a'], 0)
    states.update('me', [], 10)
    skewed.push('a')
    states.update('me', [], 1000)
    expect(states.get('a', 2000)).toBe('expected')
    skewed.pop()
    states.update('me', [], 1050)
    expect([states.get('a', 1050), states.get('a', 1100)]).toEqual(['expected', 'down'])
  })

  it('reports the rest of the grace period, except for a peer under maintenance', () => {
    const states = createStates({ b: 'maintenance' })
    states.update('me', ['a', 'b'], 0)
    states.update('me', [], 10)
    expect([states.remainingGrace(40), states.remainingGrace(110)]).toEqual([[['a', 70]], []])
  })

  it('waits once more for the peers that went offline together with one that returns', () => {
    const states = createStates()
    states.update('me', ['early', 'a', 'b'], 0)
    states.update('me', ['a', 'b'], 10)
    states.update('me', [], 1000)
    states.update('me', ['a'], 5000)
    expect([states.get('early', 5000), states.get('b', 5499)]).toEqual(['down', 'expected'])
    states.update('me', [], 5100)
    states.update('me', ['a'], 5400)
    expect(states.get('b', 5500)).toBe('down')
  })

  it('counts a peer as down once it has been offline for too long, and as online at once', () => {
    const states = createStates()
    states.update('me', ['a', 'b'], 0)
    expect(states.get('a', 0)).toBe('online')
    states.update('me', ['b'], 10)
    expect([states.get('a', 109), states.get('a', 110)]).toEqual(['expected', 'down'])
    expect(states.down(110)).toEqual(['a'])
    expect(states.downFor('a', 150)).toBe(40)
    expect(states.update('me', ['a', 'b'], 200)).toEqual(['a'])
    expect(states.get('a', 200)).toBe('online')
  })

  it('gives a peer that was never seen more time, without a limit while no peer is online', () => {
    const states = createStates()
    states.update('me', [], 0)
    expect([states.get('a', 0), states.get('a', 10_000)]).toEqual(['expected', 'expected'])
    states.update('me', ['b'], 10_000)
    expect(states.get('a', 10_000)).toBe('down')
    expect([states.get('c', 10_000), states.get('c', 10_499), states.get('c', 10_500)]).toEqual([
      'expected',
      'expected',
      'down'
    ])
  })

  it('never counts a peer under maintenance as down, and counts a drained peer as leaving even if offline', () => {
    const states = createStates({ a: 'maintenance', b: 'drain' })
    states.update('me', ['a', 'b'], 0)
    expect([states.get('a', 0), states.get('b', 0)]).toEqual(['online', 'leaving'])
    states.update('me', [], 0)
    expect([states.get('a', 10_000), states.get('b', 10_000)]).toEqual(['expected', 'leaving'])
    expect(states.down(10_000)).toEqual(['b'])
  })

  it('counts a peer marked as lost as leaving soon, even if no peer is online', () => {
    const states = createStates({ a: 'lost', b: 'lost' })
    states.update('me', [], 0)
    expect([states.get('a', 0), states.get('b', 0)]).toEqual(['expected', 'expected'])
    states.update('me', ['b'], 100)
    expect([states.get('a', 199), states.get('a', 200), states.get('b', 200)]).toEqual([
      'expected',
      'leaving',
      'online'
    ])
  })
})
