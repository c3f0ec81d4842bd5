import { describe, expect, it, jest } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import { backoff } from '@ipfs-cluster/runtime'
import { bytesOfKey, keyOfBytes } from '../../../src/state/cid-key.ts'
import type { CidKey } from '../../../src/state/cid-key.ts'
import {
  MAX_INTERRUPTIONS,
  MAX_OVERCOMMIT,
  MIN_STALL_TIMEOUT,
  PREEMPTION_BACKOFF,
  PREEMPTION_TIMEOUT,
  PROGRESS_TIMEOUT
} from '../../../src/tracker/defaults.ts'
import type {
  Operation,
  OperationEffect,
  OperationEvent,
  OperationKind,
  OperationLimits
} from '../../../src/tracker/queue/operation.ts'
import { FULL_QUEUE } from '../../../src/tracker/queue/operation.ts'
import { Operations } from '../../../src/tracker/queue/operations.ts'

/** The key of a name, which equals that name at run time. */
const keyOf = (name: string): CidKey => keyOfBytes(Buffer.from(name))

const HOUR = 3600
const LIMITS = {
  maxPinQueueSize: 2,
  concurrentPins: 1,
  concurrentUnpins: 1,
  concurrentReleases: 1,
  priorityPinMaxAge: 24 * HOUR,
  priorityPinMaxRetries: 2,
  retry: { initial: 30_000, max: 3_600_000 },
  confirmation: { initial: 500, max: 4000 }
}

/** A state machine with a clock that advances a millisecond per event by default, and a readable log of its effects. */
class Script {
  readonly operations: Operations
  readonly log: string[] = []
  readonly running = new Map<string, Operation>()
  ms = 0
  tick = 1

  constructor(limits: Partial<OperationLimits> = {}) {
    this.operations = new Operations({ ...LIMITS, ...limits })
    this.step({ type: 'opened' })
  }

  get seconds(): number {
    return 1_700_000_000 + Math.floor(this.ms / 1000)
  }

  step(event: OperationEvent): OperationEffect[] {
    this.ms += this.tick
    const effects = this.operations.step(event, { time: new Time(this.seconds), ms: this.ms, random: 0 })
    for (const effect of effects) {
      if (effect.type === 'probe') {
        this.log.push(`probe after ${effect.delay}`)
        continue
      }
      const { kind } = effect.operation
      const key = Buffer.from(bytesOfKey(effect.operation.key)).toString()
      this.log.push(effect.type === 'changed' ? `${key} ${effect.status}` : `${effect.type} ${kind} ${key}`)
      if (effect.type === 'start') this.running.set(`${kind} ${key}`, effect.operation)
    }
    return effects
  }

  ask(kind: OperationKind, ...keys: string[]): this {
    for (const key of keys) this.step({ type: 'requested', kind, key: keyOf(key), pinnedAt: this.seconds })
    return this
  }

  upload(...keys: string[]): this {
    for (const key of keys)
      this.step({ type: 'requested', kind: 'pin', key: keyOf(key), pinnedAt: this.seconds, isUploaded: true })
    return this
  }

  /** Requests old pins, as a repair does. */
  repair(...keys: string[]): this {
    for (const key of keys) this.step({ type: 'requested', kind: 'pin', key: keyOf(key), pinnedAt: 0 })
    return this
  }

  settle(name: string, error?: string, isOutage: boolean = false): this {
    const operation = this.running.get(name)!
    this.running.delete(name)
    this.step({ type: 'settled', operation, isOutage, ...(error !== undefined && { error }) })
    return this
  }

  /** Ends a release without a confirmation. */
  retain(key: string, reason = 'not confirmed'): this {
    const operation = this.running.get(`remote ${key}`)!
    this.running.delete(`remote ${key}`)
    this.step({ type: 'settled', operation, error: reason, isRetained: true })
    return this
  }

  progress(name: string, blocks: number): this {
    this.step({ type: 'progress', operation: this.running.get(name)!, blocks })
    return this
  }

  /** Advances the clock, and wakes the state machine when it has requested that. */
  pass(milliseconds: number): this {
    const end = this.ms + milliseconds
    for (let next = this.operations.nextWake; next !== undefined && next <= end; next = this.operations.nextWake) {
      this.ms = Math.max(this.ms, next - this.tick)
      this.step({ type: 'woken' })
    }
    this.ms = Math.max(this.ms, end)
    return this
  }

  /** Advances the clock to the next timer. */
  wake(): this {
    return this.pass(this.operations.nextWake! - this.ms)
  }

  takeLog(): string[] {
    return this.log.splice(0)
  }

  statuses(): Record<string, string> {
    const { operations } = this
    return Object.fromEntries([...operations.values()].map((each) => [each.key, operations.view(each).status]))
  }
}

describe('uploads', () => {
  it('start while all slots fetch, the queue is full and a burst delays it', () => {
    const script = new Script({ burstDelay: { pause: 100, max: 2000 } }).ask('pin', 'a', 'b', 'c').upload('u')
    expect(script.statuses()).toEqual({ a: 'pinning', b: 'pin_queued', c: 'pin_queued', u: 'pinning' })
    expect(script.settle('pin u').takeLog().at(-1)).toBe('u pinned')
  })

  it('wait only for one another', () => {
    const { operations } = new Script().ask('pin', 'a', 'b', 'c').upload('u', 'v')
    const places = ['c', 'v'].map((key) => operations.get(keyOf(key))!)
    expect(places.map((each) => `${operations.placeOf(each)}/${operations.waitingWith(each)}`)).toEqual(['2/2', '1/1'])
  })

  it('take a queued pin of the same content out of the queue of the fetches', () => {
    const script = new Script().ask('pin', 'a', 'b', 'c').upload('c').settle('pin c').settle('pin a').settle('pin b')
    expect(script.log.filter((line) => line.startsWith('start'))).toEqual(['start pin a', 'start pin c', 'start pin b'])
  })

  it('do not wait again after a fetch of the same content', () => {
    const script = new Script().ask('pin', 'a', 'b').upload('a').settle('pin a')
    expect(script.statuses()).toEqual({ a: 'pinning', b: 'pinning' })
  })

  it('join the fetches if the node lacks their blocks, without a failed attempt', () => {
    const script = new Script().ask('pin', 'a', 'b').upload('u')
    script.step({ type: 'settled', operation: script.running.get('pin u')!, needsFetch: true })
    expect(script.statuses()).toEqual({ a: 'pinning', b: 'pin_queued', u: 'pin_queued' })
    script.settle('pin a').settle('pin b')
    expect(script.operations.get(keyOf('u'))).toMatchObject({ phase: 'running', attempts: 1, isUploaded: false })
  })

  it('share a flush', () => {
    const script = new Script().upload('u', 'v')
    script.step({ type: 'flushing', operation: script.running.get('pin u')! })
    expect(script.statuses()).toEqual({ u: 'pinning', v: 'pinning' })
  })

  it('take no slot from a repair', () => {
    const script = new Script().upload('u', 'v', 'w').repair('r', 's').settle('pin r')
    expect(script.statuses()).toMatchObject({ s: 'pinning' })
  })
})

describe('old pins', () => {
  const limits = { concurrentPins: 3, maxPinQueueSize: 100 }

  it('keep one slot while recent pins wait', () => {
    const script = new Script(limits).ask('pin', 'a', 'b', 'c', 'd', 'e', 'f').repair('r', 's')
    script.takeLog()
    script.settle('pin a').settle('pin b').settle('pin c').settle('pin r')
    const started = script.log.filter((line) => line.startsWith('start')).map((line) => line.at(-1))
    expect(started).toEqual(['r', 'd', 'e', 's'])
  })

  it('do not take the slot that an old pin has just left to a recent one', () => {
    const script = new Script(limits).ask('pin', 'a', 'b').repair('r', 's').ask('pin', 'c').settle('pin r')
    expect(script.statuses()).toMatchObject({ c: 'pinning', s: 'pin_queued' })
  })
})

describe('Operations', () => {
  it('starts the next pin while one waits for a flush, and never preempts that one', () => {
    const script = new Script().ask('pin', 'a', 'b', 'c')
    script.step({ type: 'flushing', operation: script.running.get('pin a')! })
    expect(script.statuses()).toEqual({ a: 'pinning', b: 'pinning', c: 'pin_queued' })
    script.settle('pin a')
    expect(script.statuses()).toEqual({ b: 'pinning', c: 'pin_queued' })
    script.step({ type: 'flushing', operation: script.running.get('pin b')! })
    expect(script.ask('pin', 'd', 'e').pass(10 * PROGRESS_TIMEOUT).log).not.toContain('abort pin b')
  })

  it('starts operations up to the limit, and queues the others', () => {
    const script = new Script({ concurrentPins: 2 }).ask('pin', 'a', 'b', 'c')
    expect(script.statuses()).toEqual({ a: 'pinning', b: 'pinning', c: 'pin_queued' })
    expect(script.operations.queuedPins).toBe(1)
    script.settle('pin a')
    expect(script.statuses()).toEqual({ b: 'pinning', c: 'pinning' })
    expect(script.takeLog()).toEqual([
      ...['a pin_queued', 'a pinning', 'start pin a', 'b pin_queued', 'b pinning', 'start pin b', 'c pin_queued'],
      ...['a pinned', 'c pinning', 'start pin c']
    ])
  })

  it('does nothing before it is opened, and starts nothing after it was closed', () => {
    const operations = new Operations(LIMITS)
    const now = { time: new Time(1), ms: 1, random: 0 }
    expect(operations.step({ type: 'requested', kind: 'pin', key: keyOf('a'), pinnedAt: 0 }, now)).toHaveLength(1)
    expect(operations.step({ type: 'opened' }, now).map(({ type }) => type)).toEqual(['changed', 'start'])
    operations.step({ type: 'closed' }, now)
    operations.step({ type: 'requested', kind: 'unpin', key: keyOf('b'), pinnedAt: 0 }, now)
    expect(operations.view(operations.get(keyOf('b'))!).status).toBe('unpin_queued')
  })

  it('fails operations beyond the queue size, and accepts them when there is capacity', () => {
    const script = new Script().ask('pin', 'a', 'b', 'c', 'd')
    expect(script.operations.get(keyOf('d'))).toMatchObject({
      phase: 'error',
      error: FULL_QUEUE,
      attempts: 0,
      priority: true
    })
    expect(script.takeLog().slice(-2)).toEqual(['d pin_error', 'refused pin d'])
    script.settle('pin a').ask('pin', 'd')
    expect(script.statuses()).toEqual({ b: 'pinning', c: 'pin_queued', d: 'pin_queued' })
  })

  it('reports whether the queue has capacity, and when it is half empty', () => {
    const script = new Script({ maxPinQueueSize: 4 })
    const room = (): boolean[] => [script.operations.hasPlace, script.operations.isHalfFree]
    expect(room()).toEqual([true, true])
    expect([script.ask('pin', 'a', 'b', 'c', 'd'), room()][1]).toEqual([true, false])
    expect([script.ask('pin', 'e'), room()][1]).toEqual([false, false])
    expect([script.settle('pin a'), room()][1]).toEqual([true, false])
    expect([script.settle('pin b'), room()][1]).toEqual([true, true])
    expect([script.settle('pin c', 'away', true), room()][1]).toEqual([true, false])
  })

  it('reports when the oldest pin was queued, regardless of priority', () => {
    const script = new Script({ isOneByOne: true }).ask('pin', 'running').ask('unpin', 'other')
    expect(script.operations.queuedSince).toBeUndefined()
    script.pass(1000).step({ type: 'requested', kind: 'pin', key: keyOf('old'), pinnedAt: 0 })
    script.pass(1000).ask('pin', 'new')
    expect(script.operations.queuedSince).toEqual(new Time(1_700_000_001))
    script.settle('pin running').settle('pin new')
    expect(script.operations.queuedSince).toBeUndefined()
  })

  it('runs unpins in parallel with pins', () => {
    const script = new Script().ask('pin', 'a', 'b').ask('unpin', 'c', 'd')
    expect(script.statuses()).toEqual({ a: 'pinning', b: 'pin_queued', c: 'unpinning', d: 'unpin_queued' })
  })

  it('cancels a waiting pin by its unpin', () => {
    const script = new Script().ask('pin', 'a', 'b').ask('unpin', 'b')
    expect(script.operations.queuedPins).toBe(0)
    expect(script.statuses()).toEqual({ a: 'pinning', b: 'unpinning' })
    expect(script.settle('unpin b').settle('pin a').statuses()).toEqual({})
  })

  it('aborts a running pin by its unpin, which starts when that call has ended', () => {
    const script = new Script().ask('pin', 'a')
    script.takeLog()
    script.ask('unpin', 'a')
    expect(script.takeLog()).toEqual(['abort pin a', 'a unpin_queued'])
    script.ask('unpin', 'b')
    expect(script.statuses()).toEqual({ a: 'unpin_queued', b: 'unpinning' })
    script.settle('pin a', 'aborted')
    expect(script.statuses()).toEqual({ a: 'unpin_queued', b: 'unpinning' })
    script.settle('unpin b')
    expect(script.statuses()).toEqual({ a: 'unpinning' })
    expect(script.settle('unpin a').statuses()).toEqual({})
  })

  it('drops a delayed unpin that is no longer needed', () => {
    const script = new Script().ask('pin', 'a').ask('unpin', 'a').ask('pin', 'a')
    expect(script.statuses()).toEqual({ a: 'pin_queued' })
    script.settle('pin a', 'aborted')
    expect(script.statuses()).toEqual({ a: 'pinning' })
    expect(script.settle('pin a').statuses()).toEqual({})
    expect(script.operations.queuedPins).toBe(0)
  })

  it('keeps failed operations with their error, and counts attempts of the same kind', () => {
    const script = new Script().ask('pin', 'a').settle('pin a', 'no provider')
    expect(script.operations.get(keyOf('a'))).toMatchObject({ phase: 'error', error: 'no provider', attempts: 1 })
    script.ask('pin', 'a')
    expect(script.operations.get(keyOf('a'))).toMatchObject({ phase: 'running', error: 'no provider', attempts: 2 })
    expect(script.operations.view(script.operations.get(keyOf('a'))!)).toMatchObject({ status: 'pinning', error: '' })
    script.settle('pin a', 'again').ask('unpin', 'a')
    expect(script.operations.get(keyOf('a'))).toMatchObject({ kind: 'unpin', attempts: 1 })
  })

  it('prefers recent pins, unless they keep failing', () => {
    const script = new Script({ maxPinQueueSize: 10 }).ask('pin', 'busy')
    script.step({ type: 'requested', kind: 'pin', key: keyOf('old'), pinnedAt: 1_700_000_000 - 25 * HOUR })
    script.ask('pin', 'new')
    expect([script.operations.get(keyOf('old'))?.priority, script.operations.get(keyOf('new'))?.priority]).toEqual([
      false,
      true
    ])
    expect(script.settle('pin busy').statuses()).toEqual({ old: 'pin_queued', new: 'pinning' })
    for (let i = 0; i < 3; i++) {
      expect(script.operations.get(keyOf('new'))?.priority).toBe(true)
      script.settle('pin new', 'failed').settle('pin old', 'failed').ask('pin', 'new')
      script.step({ type: 'requested', kind: 'pin', key: keyOf('old'), pinnedAt: 0 })
    }
    expect(script.operations.get(keyOf('new'))).toMatchObject({ priority: false, attempts: 4 })
  })

  it('reruns an operation that was requested again while running', () => {
    const script = new Script().ask('pin', 'a').ask('pin', 'a').ask('pin', 'a')
    script.settle('pin a')
    expect(script.operations.get(keyOf('a'))).toMatchObject({ phase: 'running', attempts: 1 })
    expect(script.settle('pin a').statuses()).toEqual({})
  })

  it('keeps no more failed unpins than the queue size', () => {
    const script = new Script()
    for (const key of ['a', 'b', 'c', 'd']) script.ask('unpin', key).settle(`unpin ${key}`, 'no')
    expect(script.statuses()).toEqual({ c: 'unpin_error', d: 'unpin_error' })
  })

  it('shows pins of other peers as remote, whatever the outcome', () => {
    const script = new Script().ask('remote', 'a', 'b')
    expect(script.statuses()).toEqual({ a: 'remote', b: 'remote' })
    script.settle('remote a', 'IPFS is down').settle('remote b')
    expect(script.statuses()).toEqual({ a: 'remote' })
  })
})

describe('a silent pin', () => {
  /** As many stalled calls as allowed: the first fills the slots, the others were started when earlier ones stalled. */
  const crowded = (...waiting: string[]): Script => {
    const script = new Script({ maxPinQueueSize: 1000 }).ask('pin', 'dead', 'dead2', 'dead3', 'dead4', ...waiting)
    script.pass(MIN_STALL_TIMEOUT).pass(MIN_STALL_TIMEOUT)
    expect(script.running.size).toBe(MAX_OVERCOMMIT)
    return script
  }

  it('lets others start before any pin has made progress', () => {
    const script = new Script({ maxPinQueueSize: 10 }).ask('pin', 'dead', 'good')
    script.takeLog()
    expect(script.pass(MIN_STALL_TIMEOUT).takeLog()).toEqual(['good pinning', 'start pin good'])
  })

  it('is preempted by a waiting pin, and continues after it without another attempt', () => {
    const script = crowded('good')
    script.takeLog()
    script.pass(PREEMPTION_TIMEOUT - MIN_STALL_TIMEOUT)
    expect(script.takeLog()).toEqual(['abort pin dead'])
    expect(script.settle('pin dead', 'aborted').statuses()).toMatchObject({ dead: 'pin_queued', good: 'pinning' })
    expect(script.operations.get(keyOf('dead'))).toMatchObject({ attempts: 1, preemptions: 1, error: '' })
    expect(script.settle('pin good').statuses()).toMatchObject({ dead: 'pinning' })
    expect(script.operations.get(keyOf('dead'))).toMatchObject({ attempts: 1 })
    expect(script.settle('pin dead', 'no provider').operations.get(keyOf('dead'))).toMatchObject({
      attempts: 1,
      preemptions: 0
    })
  })

  it('keeps its slot while no pin waits', () => {
    const script = new Script().ask('pin', 'dead').pass(HOUR * 1000)
    expect(script.takeLog()).not.toContain('abort pin dead')
    expect(script.operations.nextWake).toBeUndefined()
  })

  it('occupies a slot only while blocks arrive', () => {
    const script = new Script().ask('pin', 'large').pass(10).progress('pin large', 1).ask('pin', 'next')
    for (let i = 2; i < 10; i++) script.pass(PROGRESS_TIMEOUT - 100).progress('pin large', i)
    expect(script.statuses()).toMatchObject({ large: 'pinning' })
    expect(script.operations.get(keyOf('large'))).toMatchObject({ blocks: 9 })
    script.takeLog()
    expect(script.pass(PROGRESS_TIMEOUT).takeLog()).toEqual(['next pinning', 'start pin next'])
  })

  it('is preempted by stalled pins as well, after longer and longer turns', () => {
    const script = crowded('dead5')
    const starts = new Map([...script.running.keys()].map((name) => [name, 0]))
    const turns = new Map<string, number[]>()
    while (script.ms < 200 * PREEMPTION_TIMEOUT) {
      script.pass((script.operations.nextWake ?? Infinity) - script.ms)
      for (let log = script.takeLog(); log.length > 0; log = script.takeLog()) {
        for (const [effect = '', ...words] of log.map((line) => line.split(' '))) {
          const name = words.join(' ')
          if (effect === 'start') starts.set(name, script.ms)
          if (effect !== 'abort') continue
          const turn = (script.ms - (starts.get(name) ?? 0)) / PREEMPTION_TIMEOUT
          turns.set(name, [...(turns.get(name) ?? []), Math.round(turn)])
          script.settle(name, 'aborted')
        }
      }
    }
    expect(turns.size).toBe(MAX_OVERCOMMIT + 1)
    for (const each of turns.values())
      expect(each.slice(0, 3)).toEqual([1, PREEMPTION_BACKOFF, PREEMPTION_BACKOFF ** 2])
  })

  it('gives the latest slot to a new pin soon, however long the turns have become', () => {
    const script = crowded('dead5')
    const runFor = (milliseconds: number): void => {
      for (const end = script.ms + milliseconds; script.ms < end;) {
        const aborted = script
          .pass(100)
          .takeLog()
          .filter((line) => line.startsWith('abort '))
        for (const line of aborted) script.settle(line.slice('abort '.length), 'aborted')
      }
    }
    runFor(30 * PREEMPTION_TIMEOUT)
    script.ask('pin', 'good')
    for (let turn = 0; turn < 11 && !script.running.has('pin good'); turn++) runFor(PREEMPTION_TIMEOUT / 10)
    expect(script.statuses()).toMatchObject({ good: 'pinning' })
  })

  it('that completes during its preemption is pinned', () => {
    const script = crowded('next').pass(PREEMPTION_TIMEOUT)
    expect(script.settle('pin dead').statuses()).not.toHaveProperty('dead')
    expect(script.statuses()).toMatchObject({ next: 'pinning' })
  })

  it('has a longer timeout where successful pins take longer', () => {
    const script = new Script({ maxPinQueueSize: 100 })
    for (let i = 0; i < 20; i++) script.ask('pin', `slow${i}`).pass(500).settle(`pin slow${i}`)
    script.ask('pin', 'dead', 'next').takeLog()
    expect(script.pass(700).takeLog()).toEqual([])
    expect(script.pass(100).takeLog()).toEqual(['next pinning', 'start pin next'])
  })

  it('lets others start up to a limit, and is then preempted', () => {
    const script = new Script({ maxPinQueueSize: 100 }).ask('pin', 'first').pass(500).settle('pin first')
    script.ask('pin', 'a', 'b', 'c', 'd', 'e').takeLog()
    expect(script.pass(800).statuses()).toMatchObject({ a: 'pinning', b: 'pinning', c: 'pinning', d: 'pin_queued' })
    script.progress('pin b', 1).pass(700)
    expect(script.statuses()).toMatchObject({ d: 'pinning', e: 'pin_queued' })
    expect(script.takeLog().filter((each) => each.startsWith('abort'))).toEqual([])
    expect(script.pass(PREEMPTION_TIMEOUT - 1000).takeLog()).toEqual(['abort pin a'])
    expect(script.settle('pin a', 'aborted').statuses()).toMatchObject({ a: 'pin_queued', e: 'pinning' })
  })

  it('continues after recent pins, but before older ones that were requested later', () => {
    const script = crowded('next').pass(PREEMPTION_TIMEOUT).settle('pin dead', 'aborted')
    script.step({ type: 'requested', kind: 'pin', key: keyOf('old'), pinnedAt: 0 })
    script.ask('pin', 'recent')
    const places = ['recent', 'dead', 'old'].map((key) => script.operations.placeOf(script.operations.get(keyOf(key))!))
    expect(places).toEqual([1, 2, 3])
  })

  it.each([20, 100, 300])('delays good pins little that need %d ms each, 20 stalled ones among 200', (need) => {
    /** Milliseconds until 200 available CIDs are pinned. `known`: typical times have been measured before. */
    const time = (dead: number, known: boolean): number => {
      const script = new Script({ concurrentPins: 10, maxPinQueueSize: 1000 })
      script.tick = 0
      if (known) script.ask('pin', 'first').pass(need).settle('pin first')
      script.ask('pin', ...Array.from({ length: dead }, (_, i) => `dead${i}`))
      script.ask('pin', ...Array.from({ length: 200 }, (_, i) => `good${i}`))
      const from = script.ms
      const ends = new Map<string, number>()
      for (let left = 200; left > 0; script.ms++) {
        if (script.ms > from + 100 * need) return Infinity
        for (const [name] of script.running) if (!ends.has(name)) ends.set(name, script.ms + need)
        for (const [name, end] of ends) {
          if (!name.includes('good') || end > script.ms) continue
          ends.delete(name)
          script.settle(name)
          left--
        }
        if ((script.operations.nextWake ?? Infinity) <= script.ms) script.step({ type: 'woken' })
        for (const each of script.takeLog()) {
          if (!each.startsWith('abort')) continue
          ends.delete(each.slice(6))
          script.settle(each.slice(6), 'aborted')
        }
      }
      return script.ms - from
    }
    expect(time(20, true) / time(0, true)).toBeLessThan(1.1)
    expect(time(20, false) / time(0, true)).toBeLessThan(1.1)
  })
})

describe('a burst of pins', () => {
  const limits = { concurrentPins: 2, maxPinQueueSize: 1000, burstDelay: { pause: 100, max: 1000 } }

  it('starts when it has ended, apart from pins for which there is a slot at once', () => {
    const script = new Script(limits).ask('pin', 'a', 'b', 'c', 'd', 'e').settle('pin a').settle('pin b')
    expect(script.statuses()).toEqual({ c: 'pin_queued', d: 'pin_queued', e: 'pin_queued' })
    expect(script.pass(90).running.size).toBe(0)
    expect(script.pass(10).statuses()).toEqual({ c: 'pinning', d: 'pinning', e: 'pin_queued' })
    expect(script.settle('pin c').statuses()).toEqual({ d: 'pinning', e: 'pinning' })
  })

  it('does not delay unpins', () => {
    const script = new Script(limits).ask('pin', 'a', 'b', 'c', 'd').ask('unpin', 'x')
    expect(script.statuses()).toMatchObject({ d: 'pin_queued', x: 'unpinning' })
  })

  it('that does not end is pinned meanwhile', () => {
    const script = new Script(limits).ask('pin', 'a', 'b').settle('pin a').settle('pin b')
    const startedAt: number[] = []
    for (let i = 0; i < 500; i++) {
      script.ask('pin', `more${i}`)
      for (const name of script.running.keys()) {
        startedAt.push(script.ms)
        script.settle(name)
      }
      script.pass(10)
    }
    expect(startedAt.length).toBeGreaterThan(400)
  })
})

it('requests of many pins do not look at the running calls each time', () => {
  const script = new Script({ maxPinQueueSize: 1000, concurrentPins: 10 })
  for (let i = 0; i < 20; i++) script.step({ type: 'requested', kind: 'pin', key: keyOf(`a${i}`), pinnedAt: 0 })
  expect(script.operations.nextWake).toBeDefined()
  const walks = jest.spyOn(Map.prototype, 'values')
  try {
    for (let i = 0; i < 20; i++) {
      script.step({ type: 'requested', kind: 'pin', key: keyOf(`b${i}`), pinnedAt: 0 })
      expect(script.operations.nextWake).toBeDefined()
    }
    expect(walks).not.toHaveBeenCalled()
  } finally {
    walks.mockRestore()
  }
})

describe('a failure', () => {
  it('is retried with backoff, and at once on request', () => {
    const script = new Script().ask('pin', 'a')
    const waits: number[] = []
    for (let i = 0; i < 9; i++) {
      script.settle('pin a', 'no provider')
      const from = script.ms
      while (script.running.size === 0) script.pass(1000)
      waits.push(Math.round((script.ms - from) / 30_000))
    }
    expect(waits).toEqual([1, 2, 4, 8, 16, 32, 64, 120, 120])
    script.settle('pin a', 'no provider').ask('pin', 'a')
    expect(script.operations.get(keyOf('a'))).toMatchObject({ phase: 'running', attempts: 11 })
    expect(script.settle('pin a').operations.nextWake).toBeUndefined()
  })

  it('of an earlier run continues with its attempts', () => {
    const script = new Script()
    const failure = {
      key: keyOf('a'),
      kind: 'pin' as const,
      since: new Time(1),
      attempts: 4,
      pinnedAt: 0,
      error: 'no provider'
    }
    script.step({ type: 'remembered', failure, retryIn: 5000 })
    expect(script.operations.get(keyOf('a'))).toMatchObject({ phase: 'error', attempts: 4, error: 'no provider' })
    expect(script.pass(6001).operations.get(keyOf('a'))).toMatchObject({ phase: 'running', attempts: 5 })
    script.step({ type: 'remembered', failure, retryIn: 5000 })
    expect(script.operations.get(keyOf('a'))).toMatchObject({ phase: 'running', attempts: 5 })
  })

  it('is dropped when there are more than the queue size', () => {
    const script = new Script()
    for (const key of ['a', 'b', 'c']) script.ask('pin', key).settle(`pin ${key}`, 'no')
    expect(script.statuses()).toEqual({ b: 'pin_error', c: 'pin_error' })
    expect(script.operations.counts.pin).toEqual({ queued: 0, running: 0, error: 2 })
  })

  it('is reported when it is dropped, since the pinset has the pin and the disk the unpin', () => {
    const script = new Script()
    const failed = ['a', 'b', 'c'].map((key) => script.ask('pin', key).settle(`pin ${key}`, 'no'))
    expect(failed[0]?.takeLog().slice(-1)).toEqual(['forgotten pin a'])
    script.ask('pin', 'd', 'e', 'f', 'g').takeLog()
    expect(script.ask('pin', 'h').takeLog()).toEqual(['h pin_error', 'forgotten pin c', 'refused pin h'])
    for (const key of ['x', 'y', 'z']) script.ask('unpin', key).settle(`unpin ${key}`, 'no')
    expect(script.takeLog().filter((line) => line.startsWith('forgotten unpin'))).toEqual(['forgotten unpin x'])
  })

  it('truncates long errors', () => {
    const script = new Script().ask('pin', 'a').settle('pin a', '<html>'.repeat(10_000))
    expect(script.operations.get(keyOf('a'))!.error.length).toBeLessThan(2000)
  })
})

describe('while the IPFS node is down', () => {
  it('nothing is started, queued operations show the reason, and continue when it is back', () => {
    const script = new Script({ maxPinQueueSize: 10 }).ask('pin', 'a', 'b').ask('unpin', 'c')
    script.takeLog()
    script.settle('pin a', 'connection refused', true)
    expect(script.takeLog()).toEqual(['probe after 0', 'a pin_error'])
    script.ask('unpin', 'd').pass(HOUR * 1000)
    expect(script.statuses()).toEqual({ a: 'pin_error', b: 'pin_error', c: 'unpinning', d: 'unpin_error' })
    expect(script.operations.view(script.operations.get(keyOf('b'))!)).toMatchObject({ error: 'connection refused' })
    script.settle('unpin c', 'connection refused', true).takeLog()
    script.step({ type: 'answering' })
    expect(script.takeLog()).toEqual(['b pinning', 'start pin b', 'd unpinning', 'start unpin d'])
    expect(script.statuses()).toMatchObject({ a: 'pin_queued', c: 'unpin_queued' })
  })

  it('is probed with backoff if it keeps disappearing, until a call succeeds', () => {
    const script = new Script().ask('pin', 'a', 'b')
    const fail = (name: string): string | undefined => {
      script.takeLog()
      script.settle(name, 'EOF', true)
      const [probe] = script.takeLog()
      script.step({ type: 'answering' })
      return probe
    }
    expect(['pin a', 'pin b', 'pin a'].map(fail)).toEqual(['probe after 0', 'probe after 1000', 'probe after 2000'])
    script.settle('pin b')
    expect(fail('pin a')).toBe('probe after 0')
  })

  it('repeatedly during the same pin, that pin fails', () => {
    const script = new Script().ask('pin', 'poison')
    for (let i = 0; i <= MAX_INTERRUPTIONS; i++) {
      script.settle('pin poison', 'EOF', true)
      script.step({ type: 'answering' })
    }
    expect(script.operations.get(keyOf('poison'))).toMatchObject({
      phase: 'error',
      error: 'EOF',
      attempts: MAX_INTERRUPTIONS + 1
    })
  })
})

it('closing keeps the state of running operations', () => {
  const script = new Script().ask('pin', 'a')
  script.step({ type: 'closed' })
  script.settle('pin a', 'the connector has been stopped', true)
  expect(script.operations.get(keyOf('a'))).toMatchObject({ phase: 'queued', error: 'the connector has been stopped' })
  expect(script.operations.outage).toBeUndefined()
  script.step({ type: 'opened' })
  expect(script.statuses()).toEqual({ a: 'pinning' })
})

it('reports the queue position', () => {
  const script = new Script({ maxPinQueueSize: 10 }).ask('pin', 'a')
  script.step({ type: 'requested', kind: 'pin', key: keyOf('old'), pinnedAt: 0 })
  script.ask('pin', 'b', 'c')
  const places = ['a', 'b', 'c', 'old'].map((key) => script.operations.placeOf(script.operations.get(keyOf(key))!))
  expect(places).toEqual([0, 1, 2, 3])
})

describe('a release', () => {
  it('has its own slots, so it delays neither pins nor unpins', () => {
    const script = new Script().ask('remote', 'a', 'b').ask('unpin', 'c').ask('pin', 'd')
    expect([...script.running.keys()]).toEqual(['remote a', 'unpin c', 'pin d'])
  })

  it('is retained without an error, and rechecked with backoff', () => {
    const script = new Script().ask('remote', 'a').retain('a')
    const { operations } = script
    expect(operations.view(operations.get(keyOf('a'))!)).toMatchObject({ status: 'remote', error: '' })
    const { retainedAt } = operations.get(keyOf('a'))!
    const delays = Array.from({ length: 6 }, () => {
      const delay = operations.get(keyOf('a'))!.retryAt - script.ms
      script.wake().retain('a')
      return delay
    })
    expect(delays).toEqual([1, 2, 3, 4, 5, 6].map((attempt) => backoff(attempt, LIMITS.confirmation, 0)))
    expect([...operations.retained]).toMatchObject([{ key: 'a', retainedAt, error: 'not confirmed' }])
    script.wake().settle('remote a')
    expect([operations.size, operations.retained.size]).toEqual([0, 0])
  })

  it('is rechecked at once when the allocations change, and its backoff restarts', () => {
    const script = new Script().ask('remote', 'a')
    for (let i = 0; i < 4; i++) script.retain('a').wake()
    script.retain('a').ask('remote', 'a').retain('a')
    expect(script.operations.get(keyOf('a'))!.retryAt - script.ms).toBe(backoff(1, LIMITS.confirmation, 0))
  })

  it('remembers from a second request that the content may be held', () => {
    const script = new Script().ask('remote', 'running', 'queued')
    for (const key of ['running', 'queued']) {
      script.step({ type: 'requested', kind: 'remote', key: keyOf(key), pinnedAt: 0, mayBeHeld: true })
      expect(script.operations.get(keyOf(key))?.mayBeHeld).toBe(true)
    }
  })

  it('of content that may be held goes before rechecks and other releases', () => {
    const script = new Script({ maxPinQueueSize: 10 }).ask('remote', 'retained').retain('retained')
    script.ask('remote', 'running', 'other', 'retained')
    script.step({ type: 'requested', kind: 'remote', key: keyOf('held'), pinnedAt: 0, mayBeHeld: true })
    script.settle('remote running')
    expect([...script.running.keys()]).toEqual(['remote held'])
  })
})

describe('a scheduled retry of a pin', () => {
  function retrying(): Script {
    const script = new Script().ask('pin', 'a').progress('pin a', 3).settle('pin a', 'no provider')
    script.takeLog()
    return script.wake()
  }

  it('is reported as failed until a new block arrives', () => {
    const script = retrying().progress('pin a', 3)
    const { operations } = script
    expect(script.takeLog()).toEqual(['start pin a'])
    expect(operations.view(operations.get(keyOf('a'))!)).toMatchObject({ status: 'pin_error', error: 'no provider' })
    expect(operations.counts.pin).toEqual({ queued: 0, running: 0, error: 1 })
    expect(script.progress('pin a', 4).takeLog()).toEqual(['a pinning'])
    expect(operations.counts.pin).toEqual({ queued: 0, running: 1, error: 0 })
  })

  it('is reported as pinning when a user requests the pin again', () => {
    expect(retrying().ask('pin', 'a').statuses()).toEqual({ a: 'pinning' })
  })

  it('reports its result', () => {
    expect(retrying().settle('pin a').takeLog()).toEqual(['start pin a', 'a pinned'])
    expect(retrying().settle('pin a', 'no provider').takeLog()).toEqual(['start pin a', 'a pin_error'])
  })

  it('occupies the queue', () => {
    const script = new Script({ isOneByOne: true }).ask('pin', 'a', 'b').settle('pin a', 'no').settle('pin b', 'no')
    script.ask('pin', 'c').wake()
    expect(script.statuses()).toEqual({ a: 'pin_error', b: 'pin_error', c: 'pinning' })
    expect([script.operations.hasPlace, script.operations.isHalfFree]).toEqual([false, false])
  })
})
