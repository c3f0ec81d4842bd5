import { expect, it } from '@jest/globals'
import type { TrackerStatus } from '@ipfs-cluster/api'
import { Time } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import { keyOfBytes } from '../../src/state/cid-key.ts'
import type { CidKey } from '../../src/state/cid-key.ts'
import { MAX_OVERCOMMIT } from '../../src/tracker/defaults.ts'
import type { Operation, OperationEvent, OperationKind } from '../../src/tracker/queue/operation.ts'
import { Operations } from '../../src/tracker/queue/operations.ts'

const LIMITS = {
  maxPinQueueSize: 100,
  concurrentPins: 2,
  concurrentUnpins: 1,
  concurrentReleases: 2,
  priorityPinMaxAge: 3600,
  priorityPinMaxRetries: 2,
  retry: { initial: 1000, max: 8000 },
  confirmation: { initial: 40, max: 4000 }
}

type Outcome = 'well' | 'failed' | 'away' | 'unconfirmed' | 'absent'
type Command =
  | { kind: OperationKind; key: CidKey; age: number; isUploaded: boolean }
  | { settle: number; outcome: Outcome }
  | { progress: number; blocks: number }
  | { pass: number }
  | { restart: true }
  | { answer: true }

const command: fc.Arbitrary<Command> = fc.oneof(
  fc.record({
    kind: fc.constantFrom<OperationKind>('pin', 'unpin', 'remote'),
    key: fc.nat(4).map((number) => keyOfBytes(Uint8Array.of(number))),
    age: fc.constantFrom(0, 7200),
    isUploaded: fc.boolean()
  }),
  fc.record({
    settle: fc.nat(4),
    outcome: fc.constantFrom<Outcome>('well', 'failed', 'away', 'unconfirmed', 'absent')
  }),
  fc.record({ progress: fc.nat(4), blocks: fc.nat(20) }),
  fc.record({ pass: fc.constantFrom(1, 50, 5000, 400_000) }),
  fc.record({ restart: fc.constant(true as const) }),
  fc.record({ answer: fc.constant(true as const) })
)

/**
 * Checks invariants based on the requested states and the running calls only, without knowledge of queues and timeouts.
 */
class Model {
  readonly operations = new Operations(LIMITS)
  /** The last requested state that has not been reached. */
  readonly wanted = new Map<CidKey, OperationKind>()
  /** Calls that have not settled. */
  readonly calls = new Set<Operation>()
  readonly shown = new Map<CidKey, TrackerStatus>()
  /** CIDs whose release was refused, and has neither succeeded nor been replaced since. */
  readonly retained = new Set<CidKey>()
  /** Failed pins without a request or a new block since. */
  readonly failing = new Set<CidKey>()
  isUnavailable = false
  isOpen = false
  ms = 0
  readonly #chance: number

  constructor(chance: number) {
    this.#chance = chance
    this.step({ type: 'opened' })
  }

  step(event: OperationEvent): void {
    this.isOpen = event.type === 'opened' || (this.isOpen && event.type !== 'closed')
    if (event.type === 'answering') this.isUnavailable = false
    this.ms++
    const time = new Time(1_700_000_000 + Math.floor(this.ms / 1000))
    for (const effect of this.operations.step(event, { time, ms: this.ms, random: this.#chance })) {
      if (effect.type === 'probe') {
        expect(this.isUnavailable).toBe(false)
        this.isUnavailable = true
      } else if (effect.type === 'start') {
        expect({ isUnavailable: this.isUnavailable, isOpen: this.isOpen }).toEqual({
          isUnavailable: false,
          isOpen: true
        })
        this.calls.add(effect.operation)
      } else if (effect.type === 'abort') {
        expect(this.calls.has(effect.operation)).toBe(true)
      } else if (effect.type === 'changed') {
        this.shown.set(effect.operation.key, effect.status)
        const { key, kind, phase, attempts } = effect.operation
        if (this.failing.has(key)) expect(effect.status).toBe('pin_error')
        if (this.operations.get(key) === undefined) this.wanted.delete(key)
        else if (kind === 'pin' && phase === 'error' && attempts > 0) this.failing.add(key)
      }
    }
    this.check()
  }

  run(each: Command): void {
    if ('kind' in each) {
      this.wanted.set(each.key, each.kind)
      this.failing.delete(each.key)
      if (each.kind !== 'remote') this.retained.delete(each.key)
      const pinnedAt = 1_700_000_000 - each.age
      this.step({ type: 'requested', kind: each.kind, key: each.key, pinnedAt, isUploaded: each.isUploaded })
    } else if ('settle' in each) {
      this.settle(each.settle, each.outcome)
    } else if ('progress' in each) {
      const operation = [...this.calls][each.progress]
      if (operation === undefined) return
      if (this.#isCurrent(operation) && each.blocks > operation.blocks) this.failing.delete(operation.key)
      this.step({ type: 'progress', operation, blocks: each.blocks })
    } else if ('pass' in each) {
      this.ms += each.pass
      this.step({ type: 'woken' })
    } else if ('restart' in each) {
      this.step({ type: 'closed' })
      this.step({ type: 'opened' })
    } else if (this.isUnavailable) {
      this.step({ type: 'answering' })
    }
  }

  settle(at: number, outcome: Outcome): void {
    const operation = [...this.calls][at]
    if (operation === undefined) return
    this.calls.delete(operation)
    const isRetained = outcome === 'unconfirmed' && operation.kind === 'remote'
    if (this.#isCurrent(operation)) {
      if (isRetained) this.retained.add(operation.key)
      if (outcome === 'well') for (const keys of [this.retained, this.failing]) keys.delete(operation.key)
    }
    const failure = outcome === 'well' ? {} : { error: outcome, isOutage: outcome === 'away', isRetained }
    const needsFetch = outcome === 'absent' && operation.isUploaded
    this.step({ type: 'settled', operation, ...(needsFetch ? { needsFetch } : failure) })
  }

  #isCurrent(operation: Operation): boolean {
    return this.operations.get(operation.key) === operation
  }

  check(): void {
    const { operations, calls } = this
    const all = [...operations.values()]
    // Nothing is lost: the last request is kept until it is done.
    expect(new Map(all.map(({ key, kind }) => [key, kind]))).toEqual(this.wanted)
    // Never more calls than slots, and never two for one CID.
    const callsOf = (wanted: OperationKind): number => [...calls].filter(({ kind }) => kind === wanted).length
    expect(callsOf('pin')).toBeLessThanOrEqual(LIMITS.concurrentPins * (MAX_OVERCOMMIT + 1))
    const fetches = [...calls].filter(({ kind, isUploaded }) => kind === 'pin' && !isUploaded)
    expect(fetches.length).toBeLessThanOrEqual(LIMITS.concurrentPins * MAX_OVERCOMMIT)
    expect(callsOf('unpin')).toBeLessThanOrEqual(LIMITS.concurrentUnpins)
    expect(callsOf('remote')).toBeLessThanOrEqual(LIMITS.concurrentReleases)
    expect(new Set([...calls].map(({ key }) => key)).size).toBe(calls.size)
    for (const operation of all) if (operation.phase === 'running') expect(calls.has(operation)).toBe(true)
    // The counts match the operations.
    const none = { queued: 0, running: 0, error: 0 }
    const counted = { pin: { ...none }, unpin: { ...none }, remote: { ...none } }
    for (const { key, kind, phase } of all) counted[kind][this.failing.has(key) ? 'error' : phase]++
    expect(operations.counts).toEqual(counted)
    // Content stays retained until it is released, and a failing pin stays failed during its retries.
    expect(Array.from(operations.retained, ({ key }) => key).sort()).toEqual([...this.retained].sort())
    for (const operation of operations.retained) expect(this.#isCurrent(operation)).toBe(true)
    for (const key of this.failing) expect(operations.statusOf(operations.get(key)!)).toBe('pin_error')
    // Queued operations have a reason: no free slot, the tracker is paused, or an earlier call for the same CID.
    if (this.isUnavailable || !this.isOpen) return
    const slots = { pin: LIMITS.concurrentPins, unpin: LIMITS.concurrentUnpins, remote: LIMITS.concurrentReleases }
    const uploads = [...calls].filter(({ isUploaded }) => isUploaded)
    for (const { key, kind, phase, isUploaded } of all) {
      if (phase === 'queued' && (isUploaded ? uploads.length : callsOf(kind)) < slots[kind])
        expect([...calls].some((call) => call.key === key)).toBe(true)
    }
  }
}

it('never loses or duplicates operations or exceeds its limits, for any history', async () => {
  await fc.assert(
    fc.property(
      fc.array(command, { maxLength: 80 }),
      fc.double({ min: 0, max: 0.999, noNaN: true }),
      (commands, chance) => {
        const model = new Model(chance)
        for (const each of commands) model.run(each)
        // With a working node, all operations finish without further events.
        if (model.isUnavailable) model.step({ type: 'answering' })
        for (let i = 0; model.operations.values().next().done === false; i++) {
          expect(i).toBeLessThan(1000)
          if (model.calls.size > 0) model.settle(0, 'well')
          else model.run({ pass: 8000 })
        }
        expect(model.calls.size === 0 || [...model.calls].every(({ key }) => !model.wanted.has(key))).toBe(true)
        const { pin, unpin, remote } = model.operations.counts
        expect([pin, unpin, remote]).toEqual(Array(3).fill({ queued: 0, running: 0, error: 0 }))
      }
    ),
    { numRuns: 300 }
  )
})
