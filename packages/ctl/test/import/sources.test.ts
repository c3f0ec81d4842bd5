import { emptyPin } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { usableAddresses } from '../../src/import/sources/origins.ts'
import { listService } from '../../src/import/sources/pinning-service.ts'
import { Spool } from '../../src/import/spool.ts'
import { newLeaf } from './cars.ts'

const { cid } = newLeaf()
const url = new URL('https://example.org')

/** Lists a service that stores times in whole seconds, and returns the number of pins. */
async function list(times: number[], sizeOf: (limit: number) => number, isInclusive: boolean): Promise<number> {
  const pins = times.map((time, id) => ({
    time,
    requestid: id,
    created: new Date(time * 1000).toISOString(),
    pin: { cid: String(cid) }
  }))
  const json = async (_method: string, path: string): Promise<Record<string, unknown>> => {
    const query = new URL(path, url).searchParams
    const before = Math.floor(Date.parse(query.get('before') ?? '9999') / 1000) + Number(isInclusive)
    const matching = pins.filter(({ time }) => time < before)
    return { count: matching.length, results: matching.slice(0, sizeOf(Number(query.get('limit')))) }
  }
  return (await Array.fromAsync(listService({ url, json }))).length
}

const times = fc.array(fc.integer({ min: 1, max: 12 }), { maxLength: 30, size: 'max' })

it('lists every pin of a service once, unless more than a page has the same time', async () => {
  await fc.assert(
    fc.property(times, fc.integer({ min: 1, max: 8 }), fc.boolean(), async (all, size, isInclusive) => {
      const fits = Map.groupBy(all, (time) => time)
        .values()
        .every(({ length }) => length <= size)
      const outcome = await list(
        all.toSorted((a, b) => b - a),
        () => size,
        isInclusive
      ).catch(String)
      expect(outcome).toEqual(fits ? all.length : expect.stringContaining('same creation time'))
    })
  )
})

it('lists a service that does not sort its pins but accepts any limit', async () => {
  await fc.assert(
    fc.property(times, async (all) => {
      expect(await list(all, (limit) => (limit > 1000 ? limit : 3), true)).toBe(all.length)
    })
  )
})

it('prefers public TCP addresses as origins, and drops unusable ones', () => {
  const [loopback, quic, lan, wan] = [
    '127.0.0.1/tcp/1',
    '11.0.0.1/udp/1/quic-v1',
    '10.0.0.1/tcp/1',
    '11.0.0.1/tcp/1'
  ].map((address) => `/ip4/${address}/p2p/QmNnooDu7bfjPFoTZYxMNLWUQJyrVwtbZg5gBMjTezGAJN`)
  expect(usableAddresses([7, 'x', '/ip4/11.0.0.1/tcp/1', loopback, quic, lan, wan], url)).toEqual([wan, lan, quic])
})

it('spools a long listing in order', async () => {
  await using spool = new Spool()
  const names = Array.from({ length: 30 }, (_, i) => `${i}€`.repeat(10_000))
  for (const name of names) await spool.add({ ...emptyPin(cid), name })
  expect(await Array.fromAsync(spool, ({ name }) => name)).toEqual(names)
})
