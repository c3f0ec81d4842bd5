import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { PlannedPin, Holder, PeerState } from '../../../src/controllers/placement/plan.ts'
import { replicasToKeep, planPin, trim } from '../../../src/controllers/placement/plan.ts'

function pin(allocations: string, min = 2, max = 3): PlannedPin {
  return { allocations: [...allocations], replicationFactorMin: min, replicationFactorMax: max, type: 'pin' }
}

/** Peers are online by default. */
function rules(states: Record<string, PeerState> = {}, more: { repairs?: boolean; trims?: boolean } = {}) {
  return { stateOf: (peer: string) => states[peer] ?? 'online', repairs: true, trims: false, ...more }
}

describe('planPin', () => {
  it.each([
    ['does nothing if all peers are online', pin('abc'), {}, { action: 'none' }],
    ['does nothing if there are enough replicas without the gone ones', pin('abc'), { a: 'down' }, { action: 'none' }],
    ['replaces replicas up to the maximum if there are too few', pin('abc'), { a: 'down', b: 'down' }, allocate(1, 2)],
    ['replaces all replicas if all are lost', pin('ab'), { a: 'down', b: 'down' }, allocate(2, 3)],
    ['waits for peers that are expected back', pin('ab'), { a: 'expected', b: 'expected' }, { action: 'none' }],
    ['adds replicas to a pin that never had enough', pin('a'), {}, allocate(1, 2)],
    ['replaces a leaving peer by one other', pin('ab'), { a: 'leaving' }, allocate(1, 1)],
    ['removes a leaving peer that was replaced', pin('bcda'), { a: 'leaving' }, { action: 'trim' }],
    ['removes a gone peer that was replaced', pin('bcda'), { a: 'down' }, { action: 'trim' }],
    ['keeps surplus replicas that may be intended', pin('abcd'), {}, { action: 'none' }],
    ['does nothing for a pin on all peers', pin('', -1, -1), {}, { action: 'none' }]
  ] as const)('%s', (_, each, states, plan) => {
    expect(planPin(each, rules(states))).toEqual(plan)
  })

  it('replaces only the replicas of leaving peers if repinning is disabled', () => {
    const off = { repairs: false }
    expect(planPin(pin('ab'), rules({ a: 'down', b: 'down' }, off))).toEqual({ action: 'none' })
    expect(planPin(pin('ab'), rules({ a: 'leaving' }, off))).toEqual(allocate(1, 1))
    expect(planPin(pin(''), rules({}, off))).toEqual(allocate(2, 3))
    expect(planPin(pin('bca', 1, 2), rules({ a: 'down' }, off))).toEqual({ action: 'none' })
  })

  it('replaces a lost replica above the minimum if the policy lacks spread without it', () => {
    const plan = (allocations: string, states: Record<string, PeerState>, repairs = true): unknown =>
      planPin(pin(allocations), { ...rules(states, { repairs }), hasLostSpread: () => true })
    expect(plan('abc', { c: 'down' })).toEqual({ action: 'allocate', needed: 1, wanted: 1, isForSpread: true })
    const draining = { ...rules({ c: 'down', l: 'leaving' }), replicas: 2, hasLostSpread: () => true }
    expect(planPin(pin('ablc'), draining)).toEqual({ action: 'trim' })
    expect(plan('abdc', { c: 'down' })).toEqual({ action: 'trim' })
    expect(plan('abc', { c: 'down' }, false)).toEqual({ action: 'none' })
    expect(plan('ab', {})).toEqual({ action: 'none' })
  })

  it('fills a pin up to its maximum if repair is on and a peer is spare', () => {
    const plan = (allocations: string, repairs: boolean, isSpare: boolean): unknown =>
      planPin(pin(allocations), { ...rules({}, { repairs }), hasSparePeer: () => isSpare })
    expect(plan('ab', true, true)).toEqual(allocate(0, 1))
    for (const none of [plan('abc', true, true), plan('ab', false, true), plan('ab', true, false)])
      expect(none).toEqual({ action: 'none' })
  })

  it('removes surplus replicas with `trims`', () => {
    expect(planPin(pin('abcd'), rules({}, { trims: true }))).toEqual({ action: 'trim' })
    expect(planPin({ ...pin('abcd'), type: 'meta-pin' }, rules({}, { trims: true }))).toEqual({ action: 'none' })
  })
})

describe('trim', () => {
  it.each([
    ['keeps all peers while no new one has the content', 'A a? b? cG dG', 2, 3, 'A a b c d'],
    ['removes gone peers once enough others have the content', 'A B c? dG eG', 2, 3, 'A B c'],
    ['removes peers without the content before those with it', 'A B c? D', 2, 3, 'A B D'],
    ['removes the peer that was allocated last if all have the content', 'A B C D', 2, 3, 'A B C'],
    ['removes no peer whose copy is needed', 'A b? c? D', 2, 3, 'A b D'],
    ['removes a leaving peer once others have the content', 'A B C DL', 2, 3, 'A B C'],
    ['keeps a leaving peer while another one has yet to fetch the content', 'A B c? DL', 2, 3, 'A B c D'],
    ['does not rely on the replicas of peers that are away', 'aW bW C dG', 2, 3, 'a b C d']
  ])('%s', (_, text, min, max, kept) => {
    const list = holders(text)
    const listed = pin(list.map(({ peer }) => peer).join(''), min, max)
    expect(trim(listed, list, 3).join('')).toBe(kept.replaceAll(' ', ''))
  })

  const state = fc.constantFrom<PeerState>('online', 'expected', 'down', 'leaving')
  const list = fc.array(fc.record({ state, isPinned: fc.boolean() }), { minLength: 1, maxLength: 8 }).map((all) =>
    all.map((each, n): Holder => {
      const responds = each.state === 'online' || each.state === 'leaving'
      return { peer: `p${n}`, state: each.state, isPinned: each.isPinned && responds }
    })
  )
  const factors = fc.tuple(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 0, max: 3 }))

  it('never leaves too few online replicas, and removes no more peers than necessary', async () => {
    await fc.assert(
      fc.property(list, factors, (all, [min, more]) => {
        const max = min + more
        const before = pin(all.map(({ peer }) => peer).join(' '), min, max)
        const staying = all.filter(({ state: each }) => each !== 'leaving')
        const replicas = replicasToKeep(before, all.length)
        const kept = trim(before, all, replicas)
        const left = all.filter(({ peer }) => kept.includes(peer))
        const removed = all.filter(({ peer }) => !kept.includes(peer))
        const live = left.filter((each) => each.isPinned && each.state !== 'leaving').length
        expect(kept).toEqual(left.map(({ peer }) => peer))
        if (removed.some((each) => each.state === 'leaving')) expect(live).toBeGreaterThanOrEqual(min)
        if (removed.some((each) => each.state !== 'leaving')) expect(live).toBeGreaterThanOrEqual(min)
        expect(left.filter((each) => each.state !== 'leaving').length).toBeGreaterThanOrEqual(
          Math.min(max, staying.length)
        )
      })
    )
  })
})

describe('trim with incomplete replies', () => {
  const peers = fc.array(
    fc.record({
      state: fc.constantFrom<PeerState>('online', 'expected', 'down', 'leaving'),
      isPinned: fc.boolean(),
      isAssumed: fc.boolean()
    }),
    { minLength: 1, maxLength: 8 }
  )

  it('removes no peer that it would keep if more had the content', async () => {
    await fc.assert(
      fc.property(peers, fc.integer({ min: 1, max: 4 }), fc.integer({ min: 0, max: 3 }), (all, min, more) => {
        const actual = all.map(({ state, isPinned }, n): Holder => ({ peer: `p${n}`, state, isPinned }))
        const assumed = actual.map((each, n) => ({ ...each, isPinned: each.isPinned || all[n]!.isAssumed }))
        const listed = { ...pin('', min, min + more), allocations: actual.map(({ peer }) => peer) }
        const takes = (holders: readonly Holder[]): boolean => trim(listed, holders, min).length < holders.length
        if (!takes(assumed)) expect(takes(actual)).toBe(false)
      })
    )
  })
})

describe('successive plans', () => {
  const PEERS = ['a', 'b', 'c', 'd', 'e', 'f']

  /** A cluster that executes each plan, and whose peers fetch content one after the other. */
  class Model {
    readonly states = new Map<string, PeerState>(PEERS.map((peer) => [peer, 'online']))
    readonly has = new Set<string>()
    replicas = 0
    pin: PlannedPin

    constructor(pin: PlannedPin) {
      this.pin = pin
      for (const peer of pin.allocations ?? []) this.has.add(peer)
    }

    get live(): number {
      return (this.pin.allocations ?? []).filter((peer) => this.has.has(peer) && this.responds(peer)).length
    }

    responds(peer: string): boolean {
      return ['online', 'leaving'].includes(this.states.get(peer) ?? '')
    }

    /** @returns false if there was nothing to do */
    step(): boolean {
      const stateOf = (peer: string): PeerState => this.states.get(peer) ?? 'down'
      const plan = planPin(this.pin, {
        stateOf,
        repairs: true,
        trims: true,
        ...(this.replicas > 0 && { replicas: this.replicas })
      })
      const listed = this.pin.allocations ?? []
      if (plan.action === 'none') this.replicas = 0
      if (plan.action === 'allocate') {
        const found = PEERS.filter((peer) => stateOf(peer) === 'online' && !listed.includes(peer)).slice(0, plan.wanted)
        if (found.length === 0) return false
        const staying = listed.filter((peer) => ['online', 'expected'].includes(stateOf(peer)))
        const isLeft = listed.some((peer) => stateOf(peer) === 'leaving')
        if (isLeft && this.replicas === 0) {
          this.replicas = replicasToKeep(this.pin, listed.filter((peer) => stateOf(peer) !== 'down').length)
        }
        this.set([...staying, ...found, ...listed.filter((peer) => !staying.includes(peer))])
        return true
      }
      if (plan.action === 'trim') {
        const all = listed.map((peer) => ({
          peer,
          state: stateOf(peer),
          isPinned: this.has.has(peer) && this.responds(peer)
        }))
        const replicas = this.replicas > 0 ? this.replicas : replicasToKeep(this.pin, listed.length)
        const kept = trim(this.pin, all, replicas)
        if (kept.length < listed.length) {
          this.set(kept)
          return true
        }
      }
      return this.fetch()
    }

    /** One peer fetches the content, if another one has it. */
    fetch(): boolean {
      const next = (this.pin.allocations ?? []).find((peer) => this.responds(peer) && !this.has.has(peer))
      if (next === undefined || ![...this.has].some((peer) => this.responds(peer))) return false
      this.has.add(next)
      return true
    }

    set(allocations: string[]): void {
      this.pin = { ...this.pin, allocations }
      for (const peer of this.has) if (!allocations.includes(peer) && this.responds(peer)) this.has.delete(peer)
    }
  }

  const event = fc.tuple(
    fc.constantFrom(...PEERS),
    fc.constantFrom<PeerState>('online', 'online', 'down', 'leaving', 'expected')
  )

  it('restore all possible replicas, and lose none meanwhile', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(event, fc.nat(4)), { maxLength: 8 }), (events) => {
        const model = new Model(pin('abc', 2, 3))
        for (const [[peer, state], steps] of events) {
          model.states.set(peer, state)
          for (let n = 0; n < steps; n++) stepWithoutLoss(model)
        }
        let steps = 0
        while (stepWithoutLoss(model)) expect(++steps).toBeLessThan(100)
        const able = PEERS.filter((peer) => model.states.get(peer) === 'online').length
        const listed = (model.pin.allocations ?? []).filter((peer) => model.states.get(peer) === 'online').length
        expect(listed).toBeGreaterThanOrEqual(Math.min(2 - expected(model), able))
      })
    )
  })

  /** Copies that are expected back count. */
  function expected(model: Model): number {
    return (model.pin.allocations ?? []).filter((peer) => model.states.get(peer) === 'expected').length
  }

  function stepWithoutLoss(model: Model): boolean {
    const before = model.live
    const moved = model.step()
    expect(model.live).toBeGreaterThanOrEqual(Math.min(before, model.pin.replicationFactorMin))
    return moved
  }
})

function allocate(needed: number, wanted: number): unknown {
  return { action: 'allocate', needed, wanted }
}

/** `A`: online with the content, `a?`: online without it, `aG`: down, `aW`: expected back, `AL`: leaving. */
function holders(text: string): Holder[] {
  return text.split(' ').map((word): Holder => {
    const peer = word.charAt(0)
    const states: Record<string, PeerState> = { G: 'down', W: 'expected', L: 'leaving' }
    const state = states[word.charAt(1)] ?? 'online'
    const responds = state === 'online' || state === 'leaving'
    return { peer, state, isPinned: responds && peer === peer.toUpperCase() }
  })
}

describe('the supplementary replica of a follower', () => {
  const isSupplementary = (peer: string): boolean => peer === 'f'
  const holders = (peers: string, lacking = ''): Holder[] =>
    [...peers].map((peer) => ({
      peer,
      state: 'online',
      isPinned: !lacking.includes(peer),
      isSupplementary: isSupplementary(peer)
    }))

  it.each([
    ['does not count toward the minimum', { a: 'down' }, allocate(1, 2)],
    ['is not replaced when it is down', { f: 'down' }, { action: 'none' }],
    ['is dropped when it leaves', { f: 'leaving' }, { action: 'trim' }]
  ] as const)('%s', (_, states, plan) => {
    expect(planPin(pin('abf'), { ...rules(states), isSupplementary })).toEqual(plan)
  })

  it('yields its place to a trusted peer', () => {
    expect(planPin(pin('abf'), { ...rules(), isSupplementary, hasSparePeer: () => true })).toEqual(allocate(0, 1))
    expect(trim(pin('afbc'), holders('afbc', 'c'), 2)).toEqual(['a', 'b', 'c'])
  })

  it('stays while the trusted peers lack the minimum', () => {
    expect(trim(pin('abfc'), holders('abfc', 'bc'), 2)).toHaveLength(4)
  })
})
