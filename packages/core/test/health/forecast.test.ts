import { forecastTexts } from '@ipfs-cluster/api'
import type { Overview, PeerOverview, StorageForecast } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { DAY, usableSpace } from '../../src/health/storage/forecast.ts'
import { StorageHistory } from '../../src/health/storage/storage-history.ts'

const GB = 1e9
const LIMIT = 1000 * GB
const POLLS_PER_DAY = 4

/** The bytes that a peer stores after some days; undefined while it is down. */
type Usage = (day: number) => number | undefined

const steady = (day: number): number => (100 + 5 * day) * GB

beforeEach(() => void jest.useFakeTimers({ now: Date.UTC(2027, 0, 1, 9), doNotFake: ['nextTick', 'setImmediate'] }))
afterEach(() => void jest.useRealTimers())

/** Runs peers for some days. The peer that samples them restarts before each poll. */
async function forecastAfter(days: number, ...usages: Usage[]): Promise<StorageForecast> {
  const datastore = memoryDatastore()
  await datastore.open()
  const peers = usages.map((_, i) => ({ id: String(i), trust: 'trusted', state: 'up' }) as PeerOverview)
  for (let day = 0; ; day += 1 / POLLS_PER_DAY) {
    const history = new StorageHistory({
      datastore,
      defaults: () => ({ replicationFactorMin: 1, replicationFactorMax: 2 }),
      async repoStat(peer) {
        const bytes = usages[Number(peer)]!(day)
        return bytes === undefined ? undefined : { repoSize: BigInt(Math.round(bytes)), storageMax: BigInt(LIMIT) }
      }
    })
    await history.update({ peer: '0', peers })
    if (day === days) return history.latest!
    jest.advanceTimersByTime(DAY / POLLS_PER_DAY)
  }
}

/** Expects the days until a peer is full at 5 GB a day, within 10%. */
async function expectSteadyRate(days: number, usage: Usage): Promise<void> {
  const { daysUntilFull = NaN } = await forecastAfter(days, usage)
  expect(Math.abs(daysUntilFull / ((LIMIT - usage(days)!) / (5 * GB)) - 1)).toBeLessThan(0.1)
}

describe('the forecast', () => {
  it.each([6, 10, 30, 90])('is within 10%% of steady growth after %d days', (days) => expectSteadyRate(days, steady))

  it.each([
    ['a large import', 300],
    ['a garbage collection', -90]
  ])('keeps its rate after %s on any day', (_, gigabytes) =>
    fc.assert(
      fc.asyncProperty(fc.integer({ min: 6, max: 45 }), fc.double({ min: 0, max: 1, noNaN: true }), (days, when) =>
        expectSteadyRate(days, (day) => steady(day) + (day > when * days ? gigabytes * GB : 0))
      ),
      { seed: 1, numRuns: 40 }
    )
  )

  it.each<[string, Usage]>([
    ['growth on weekdays only', (day) => (100 + 35 * Math.floor(day / 7) + 7 * Math.min(day % 7, 5)) * GB],
    ['garbage that is collected weekly', (day) => steady(day) + 8 * (day % 7) * GB],
    ['a peer that was down for a week', (day) => (day > 20 && day < 27 ? undefined : steady(day))]
  ])('is within 10%% with %s', (_, usage) => expectSteadyRate(35, usage))

  it('names the first full peer, and sums the growth of 30 days', async () => {
    const forecast = await forecastAfter(60, steady, (day) => 10 * day * GB)
    expect(forecast).toMatchObject({ state: 'filling', firstFull: '1', daysUntilFull: 40, growthDays: 30 })
    expect(forecast.usableBytes).toBe(400 * GB)
    expect(forecast.growthBytes! / (30 * 15 * GB)).toBeCloseTo(1, 1)
  })

  it.each<[string, number, Usage[], StorageForecast['state']]>([
    ['without the samples of a week', 5, [steady], 'unknown'],
    ['if a peer does not report its storage', 10, [() => GB, () => undefined], 'unknown'],
    ['without growth', 10, [() => GB], 'steady'],
    ['at once for a full peer', 0, [() => LIMIT], 'filling']
  ])('has its state %s', async (_, days, usages, state) => {
    expect((await forecastAfter(days, ...usages)).state).toBe(state)
  })

  it('is described with the name of the peer', async () => {
    const overview = { forecast: await forecastAfter(10, steady), peers: [{ id: '0', peername: 'node1' }] } as Overview
    expect(Object.fromEntries(forecastTexts(overview, (bytes) => `${Math.round(bytes / GB)} GB`))).toEqual({
      'Usable space': '850 GB with 2 replicas',
      Growth: '+50 GB in 10 days, including replicas',
      'First full peer': 'node1 in 170 days'
    })
  })
})

it.each([
  [[100, 100, 100], { parts: 2, minParts: 2, data: 1 }, 150],
  [[10, 20, 1000], { parts: 2, minParts: 2, data: 1 }, 30],
  [[10, 20, 1000], { parts: -1, minParts: -1, data: 1 }, 10],
  [[100], { parts: 3, minParts: 2, data: 1 }, 0],
  [[50, 100, 100], { parts: 3, minParts: 3, data: 2 }, 100]
])('free space of %j with %j takes %d bytes', (free, spread, bytes) => expect(usableSpace(free, spread)).toBe(bytes))
