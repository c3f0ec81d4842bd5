import { setImmediate as nextTurn } from 'node:timers/promises'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, expect, it, jest } from '@jest/globals'
import type { IpfsPinOptions } from '../../../src/ipfs/interface.ts'
import { History } from '../../../src/operations/aliases/history.ts'
import { VersionBases } from '../../../src/operations/aliases/version-bases.ts'
import { rules, version } from './versions.ts'

afterEach(() => void jest.useRealTimers())

/** A node without any pin, whose fetches end when the test says so. */
function setUp({ hasSizes = true, isEmbedded = true } = {}) {
  const history = new History(
    [5, 4, 3, 2, 1].map((number) => ({ ...version(String(number)), cid: testCid(number) })),
    rules({})
  )
  const cids = history.versions.map(({ cid }) => cid).reverse()
  const pinned = new Set<string>()
  const calls = new Map<number, PromiseWithResolvers<void> & { options: IpfsPinOptions }>()
  const bases = new VersionBases({
    table: { history: () => history, aliasWith: () => 'home' },
    records: { has: async () => hasSizes },
    ipfs: {
      isEmbedded: async () => isEmbedded,
      pinStatus: async ({ cid }) => (pinned.has(String(cid)) ? 'recursive' : 'unpinned')
    }
  })
  const pin = (i: number, given: IpfsPinOptions = {}): Promise<void> =>
    bases.pin(testPin(cids[i]!), given, async (options) => {
      const call = { ...Promise.withResolvers<void>(), options }
      calls.set(i, call)
      await call.promise
      pinned.add(String(cids[i]))
    })
  const baseOf = (i: number): number => cids.findIndex((cid) => cid.equals(calls.get(i)?.options.base))
  return { pin, calls, baseOf }
}

it('fetches one version in full, and the others from the nearest one', async () => {
  const { pin, calls, baseOf } = setUp()
  const onProgress = jest.fn()
  const pins = [pin(0), pin(4, { onProgress })]
  await nextTurn()
  expect([...calls.keys()]).toEqual([0])
  calls.get(0)!.options.onProgress?.(7)
  expect(onProgress).toHaveBeenCalledWith(7)
  calls.get(0)!.resolve()
  await nextTurn()
  calls.get(4)!.resolve()
  await Promise.all(pins)
  for (const i of [1, 3]) void pin(i)
  await nextTurn()
  expect([0, 4, 1, 3].map(baseOf)).toEqual([-1, 0, 0, 4])
})

it.each(['fails', 'stalls'])('lets one further version go ahead if the first one %s', async (fault) => {
  jest.useFakeTimers({ doNotFake: ['setImmediate'] })
  const { pin, calls } = setUp()
  for (const i of [0, 1, 2]) pin(i).catch(() => {})
  await nextTurn()
  if (fault === 'fails') calls.get(0)!.reject(new Error('no node has it'))
  else jest.advanceTimersByTime(3000)
  await nextTurn()
  expect([...calls.keys()]).toEqual([0, 1])
})

it('ends the wait with the pin', async () => {
  const { pin } = setUp()
  const aborted = new AbortController()
  void pin(0)
  const waiting = pin(1, { signal: aborted.signal })
  await nextTurn()
  aborted.abort(new Error('unpinned'))
  await expect(waiting).rejects.toThrow('unpinned')
})

it.each([{ hasSizes: false }, { isEmbedded: false }])('gives no base with %j', async (init) => {
  const { pin, calls, baseOf } = setUp(init)
  const first = pin(0)
  await nextTurn()
  calls.get(0)!.resolve()
  await first
  void pin(1)
  await nextTurn()
  expect([calls.has(1), baseOf(1)]).toEqual([true, -1])
})
