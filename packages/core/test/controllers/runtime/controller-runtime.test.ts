import type { Pin } from '@ipfs-cluster/api'
import { EventBus } from '@ipfs-cluster/runtime'
import { testFreshness, testCoordination, TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { SyncingConsensus } from '@ipfs-cluster/testing/core/peer/fakes'
import { FakeState, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { ControllerRuntimeComponents } from '../../../src/controllers/runtime/controller-runtime.ts'
import type { Controller, PinSource, Queue } from '../../../src/controllers/runtime/index.ts'
import type { ClusterEvents } from '../../../src/members/events.ts'
import { pinKey, pinKeyToCid } from '../../../src/state/codec/index.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'

const INTERVAL = 600_000
const ALL_PINS: PinSource = { filter: () => () => true, select: () => true }
const KEYS = Array.from({ length: 40 }, (_, n) => pinKey(testCid(n))).sort()

let runtime: TestRuntime
let state: FakeState
let scans: unknown[]
let seen: string[]

/** Records its attempts. */
function controller(fields: Partial<Controller> = {}): Controller {
  return {
    name: 'test',
    ...fields,
    async reconcile(key, attempt) {
      seen.push(key)
      return fields.reconcile?.(key, attempt)
    }
  }
}

function run(fields: Partial<Controller>, components: Partial<ControllerRuntimeComponents> = {}): Queue {
  runtime = new TestRuntime({ state, ...components }, { interval: INTERVAL })
  const queue = runtime.add(controller(fields))
  runtime.run()
  return queue
}

beforeEach(() => {
  useFakeClock()
  state = new FakeState()
  for (const key of KEYS) state.put(testPin(pinKeyToCid(key)))
  scans = jest.spyOn(state, 'listLines').mock.calls
  seen = []
})

afterEach(async () => {
  await Promise.all([runtime.stop(), elapse()])
  jest.useRealTimers()
})

describe('a key', () => {
  it('backs off and is reported while it fails, and holds up no other', async () => {
    const { logger, lines } = memoryLogger()
    let broken = 'a'
    const queue = run(
      {
        concurrency: 1,
        keys: () => ['a', 'b'],
        async reconcile(key) {
          if (key === broken) throw new Error('broken')
        }
      },
      { log: logger.forComponent('') }
    )
    await elapse()
    expect(seen).toEqual(['a', 'b'])
    await elapse(60_000)
    expect(seen.length).toBeGreaterThan(4)
    expect(seen.length).toBeLessThan(12)
    expect([queue.failing, queue.failures(), lines]).toEqual([1, ['a: broken'], [expect.stringContaining('a: broken')]])
    broken = ''
    await elapse(300_000)
    expect([queue.failing, queue.size]).toEqual([0, 0])
  })

  it('runs once more, and not in parallel, if it is added while it runs', async () => {
    const end = Promise.withResolvers<void>()
    const queue = run({ reconcile: () => end.promise })
    for (let i = 0; i < 3; i++) {
      queue.add('a')
      await elapse()
    }
    expect(seen).toEqual(['a'])
    end.resolve()
    await elapse()
    expect(seen).toEqual(['a', 'a'])
  })

  it('is brought forward, but never postponed', async () => {
    const queue = run({})
    for (const delay of [5000, 1000, 9000]) queue.add('a', delay)
    await elapse(900)
    expect(seen).toEqual([])
    await elapse(200)
    expect([seen, queue.size]).toEqual([['a'], 0])
  })

  it('waits while a store that it needs is stale', async () => {
    const consensus = new SyncingConsensus()
    consensus.progress.missing = 1
    run({ needs: ['pinset'], keys: () => ['a'] }, { freshness: testFreshness({ consensus }) })
    await elapse(5000)
    expect(seen).toEqual([])
    consensus.progress.missing = 0
    await elapse(1000)
    expect(seen).toEqual(['a'])
  })

  it.each([
    [{ takeoverAfter: 3000 }, 0],
    [{}, 1]
  ])('of another peer is taken over only as %j allows', async (fields, left) => {
    const reconcile: Controller['reconcile'] = async (_, { coordinates }) =>
      coordinates(testCid(1), [OTHER_PEER]) ? undefined : 'wait'
    const queue = run(
      { ...fields, keys: () => ['a'], reconcile },
      { coordination: testCoordination(PEER, () => [OTHER_PEER]) }
    )
    await elapse(2900)
    expect(queue.size).toBe(1)
    await elapse(3000)
    expect(queue.size).toBe(left)
  })
})

describe('a full queue', () => {
  it('finds the due keys that did not fit', async () => {
    const queue = run({ capacity: 8, pins: ALL_PINS })
    await elapse(1000)
    expect(seen.splice(0)).toEqual(KEYS)
    for (const key of KEYS) queue.add(key)
    expect(queue.size).toBe(8)
    await elapse(1000)
    expect(new Set(seen)).toEqual(new Set(KEYS))
  })

  it('finds the later keys that did not fit, in time', async () => {
    const start = performance.now()
    const select = ({ cid }: Pin): number =>
      start + 1000 * (KEYS.length - KEYS.indexOf(pinKey(cid))) - performance.now()
    const queue = run({
      capacity: 8,
      pins: { ...ALL_PINS, select },
      reconcile: async (key) => state.delete(pinKeyToCid(key))
    })
    await elapse(500)
    for (const key of KEYS.toReversed()) {
      expect(queue.size).toBeLessThanOrEqual(8)
      await elapse(1000)
      expect(seen.splice(0)).toEqual([key])
    }
  })

  it('tries all keys and does not keep scanning if more fail than it holds', async () => {
    const queue = run({ capacity: 8, pins: ALL_PINS, reconcile: () => Promise.reject(new Error('broken')) })
    await elapse(400)
    expect([seen, queue.failing]).toEqual([KEYS, KEYS.length])
    expect(queue.size).toBeLessThanOrEqual(8)
    const { length } = scans
    await elapse(INTERVAL - 2000)
    expect(scans).toHaveLength(length)
    seen = []
    await elapse(5000)
    expect(new Set(seen)).toEqual(new Set(KEYS))
  })
})

describe('the scan', () => {
  it('is shared by all controllers, and a changed pin causes none', async () => {
    const events = new EventBus<ClusterEvents>()
    const keys: Controller['keys'] = async function* ({ scan }) {
      await scan(() => {})
      yield 'listed'
    }
    runtime = new TestRuntime({ state, events }, { interval: INTERVAL })
    runtime.run(controller({ keys }), ...['a', 'b'].map((name) => controller({ name, pins: ALL_PINS })))
    await elapse()
    expect([scans.length, seen.splice(0).length]).toEqual([1, 2 * KEYS.length + 1])
    events.emit('pin:put', { pin: testPin(testCid(1)) })
    await elapse()
    expect([scans.length, seen.length]).toEqual([1, 2])
    await elapse(3 * INTERVAL)
    expect(scans).toHaveLength(4)
  })

  it('is retried soon if it fails', async () => {
    jest.spyOn(state, 'listLines').mockImplementationOnce(() => {
      throw new Error('unreadable')
    })
    run({ pins: ALL_PINS })
    await elapse(5000)
    expect(seen).toEqual(KEYS)
  })
})

it('a follower runs only local controllers, and only once it is ready', async () => {
  runtime = new TestRuntime({}, { isFollower: true })
  runtime.add(controller()).add('shared')
  runtime.add(controller({ name: 'local', isLocal: true })).add('local')
  runtime.start()
  await elapse(1000)
  expect(seen).toEqual([])
  runtime.resume()
  await elapse(1000)
  expect(seen).toEqual(['local'])
})
