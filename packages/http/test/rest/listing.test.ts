import { IPFS, PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import type { RawResponse } from '@ipfs-cluster/testing/http/raw-client'
import { serve } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals'
import { emptyPin, parseStatusFilter, Time } from '@ipfs-cluster/api'
import { pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { HolderState } from '@ipfs-cluster/core/internal-do-not-import/content/replicas'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

let served: Served
beforeAll(async () => {
  served = await serve()
})
afterAll(async () => {
  await served[Symbol.asyncDispose]()
})
beforeEach(() => served.cluster.reset())

function cidOf(number: number): CID {
  const bytes = new Uint8Array(4)
  new DataView(bytes.buffer).setUint32(0, number)
  return CID.createV1(0x55, Digest.create(0, bytes))
}

function put(
  number: number,
  fields: { name?: string; metadata?: Record<string, string>; seconds?: number; allocations?: string[] } = {}
): void {
  const { name = `pin ${number}`, metadata = null, seconds = 1_700_000_000 + number, allocations = [] } = fields
  const replication = { replicationFactorMin: 2, replicationFactorMax: 3 }
  const timestamp = new Time(seconds, 0, 0)
  served.cluster.put({ ...emptyPin(cidOf(number)), ...replication, name, metadata, allocations, timestamp })
}

/** An IPFS node that is up, and holds its pins except those with the given numbers. */
function holder(...missing: number[]): HolderState {
  const listed = {
    missing: new Set(missing.map((number) => pinKey(cidOf(number)))),
    unverified: new Set<string>(),
    retained: new Set<string>()
  }
  return { node: 'up', isFull: false, ...listed, unlisted: 0, unlistedRetained: 0, lag: 0 }
}

function header({ headers }: RawResponse, name: string): string | undefined {
  return headers.find(([key]) => key === name)?.[1]
}

function items({ body }: RawResponse): { cid: string; name: string }[] {
  const lines = body.split('\n').filter((line) => line !== '')
  return lines.map((line) => JSON.parse(line) as { cid: string; name: string })
}

/**
 * Reads all pages of a list.
 *
 * @param between - called after each page
 */
async function readPages(path: string, between: () => void = () => {}): Promise<string[]> {
  const names: string[] = []
  let cursor = ''
  for (let page = 0; page < 1000; page++) {
    const response = await served.send({ path: `${path}${cursor === '' ? '' : `&cursor=${cursor}`}` })
    expect([200, 204]).toContain(response.status)
    names.push(...items(response).map(({ name }) => name))
    const next = header(response, 'X-Next-Cursor')
    if (next === undefined) return names
    cursor = next
    between()
  }
  throw new Error('the list has no end')
}

describe.each(['/allocations', '/pins'])('pages of %s', (path) => {
  it('have every pin once', async () => {
    for (let i = 0; i < 25; i++) put(i)
    const whole = items(await served.send({ path })).sort(byKey)
    expect(await readPages(`${path}?limit=10`)).toEqual(whole.map(({ name }) => name))
    const first = await served.send({ path: `${path}?limit=10` })
    expect(items(first)).toHaveLength(10)
    expect(header(first, 'Access-Control-Expose-Headers')).toContain('X-Next-Cursor')
    expect(header(await served.send({ path: `${path}?limit=25` }), 'X-Next-Cursor')).toBeUndefined()
  })

  it.each(['key', 'newest', 'oldest'])('continue after long identity CIDs, by %s', async (order) => {
    for (const length of [40, 400, 2000, 4000]) {
      const cid = CID.createV1(0x55, Digest.create(0, new Uint8Array(length).fill(length / 40)))
      served.cluster.put({ ...emptyPin(cid), name: `${length} bytes`, timestamp: new Time(1_700_000_000, 0, 0) })
    }
    for (let number = 0; number < 4; number++) put(number, { seconds: 1_700_000_000 })
    const names = await readPages(`${path}?limit=1&order=${order}`)
    const lengths = ['2000 bytes', '40 bytes', '400 bytes', '4000 bytes']
    expect(names.sort()).toEqual([...lengths, 'pin 0', 'pin 1', 'pin 2', 'pin 3'])
  })

  it('read no more pins than they return', async () => {
    for (let i = 0; i < 2000; i++) put(i)
    let readLimit: number | undefined
    const { listStored } = served.cluster.state
    served.cluster.state.listStored = (options) => {
      readLimit = options?.limit
      return listStored(options)
    }
    await served.send({ path: `${path}?limit=7` })
    served.cluster.state.listStored = listStored
    expect(readLimit).toBe(8)
  })

  it('can be filtered by name and metadata', async () => {
    put(1, { name: 'Film one', metadata: { app: 'tv', kind: 'film' } })
    put(2, { name: 'film two', metadata: { app: 'tv' } })
    put(3, { name: 'song' })
    const found = async (query: string): Promise<string[]> => readPages(`${path}?limit=1&${query}`)
    expect(await found('name=song')).toEqual(['song'])
    expect(await found('name=film')).toEqual([])
    expect(await found('name=film&match=partial')).toEqual(['film two'])
    expect(await found('name=FILM&match=ipartial')).toEqual(['Film one', 'film two'])
    expect(await found('meta-app=tv')).toEqual(['Film one', 'film two'])
    expect(await found('meta-app=tv&meta-kind=film')).toEqual(['Film one'])
    expect(items(await served.send({ path: `${path}?meta-app=tv` }))).toHaveLength(2)
  })

  it('can be filtered by replicas on peers that are up', async () => {
    served.cluster.holders.set(PEER, holder()).set(IPFS, holder())
    const down = '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG'
    for (const [number, allocations] of [[PEER, IPFS], [PEER, IPFS, down], [PEER, down], [down], []].entries()) {
      put(number, { allocations })
    }
    const found = async (query: string): Promise<string[]> => readPages(`${path}?limit=1&${query}`)
    expect(await found('replicas=reduced')).toEqual(['pin 1'])
    expect(await found('replicas=unavailable,under_replicated')).toEqual(['pin 2', 'pin 3', 'pin 4'])
    expect(await found('replicas=unavailable,under_replicated&name=pin%203')).toEqual(['pin 3'])
    expect(await found('replicas=unavailable&order=newest')).toEqual(['pin 4', 'pin 3'])
    expect(items(await served.send({ path: `${path}?replicas=unavailable` }))).toHaveLength(2)
  })

  it('count only the replicas that the IPFS nodes hold', async () => {
    served.cluster.holders.set(PEER, holder(1, 2)).set(IPFS, holder(2))
    for (const number of [0, 1, 2]) put(number, { allocations: [PEER, IPFS] })
    expect(await readPages(`${path}?limit=1&replicas=under_replicated`)).toEqual(['pin 1'])
    expect(await readPages(`${path}?limit=1&replicas=unavailable`)).toEqual(['pin 2'])
    expect(await readPages(`${path}?limit=1&replicas=uncertain`)).toEqual([])
  })

  it('select pins on peers with unknown holdings as uncertain', async () => {
    served.cluster.holders.set(PEER, holder()).set(IPFS, { node: 'unknown' })
    for (const [number, allocations] of [[PEER, IPFS], [PEER], [IPFS]].entries()) put(number, { allocations })
    expect(await readPages(`${path}?limit=1&replicas=uncertain`)).toEqual(['pin 0', 'pin 2'])
    expect(await readPages(`${path}?limit=1&replicas=unavailable,under_replicated`)).toEqual(['pin 1'])
  })

  it('can be ordered by time', async () => {
    for (const [i, seconds] of [30, 10, 20, 10, 40].entries()) put(i, { name: `${seconds}.${i}`, seconds })
    expect(await readPages(`${path}?limit=2&order=newest`)).toEqual(['40.4', '30.0', '20.2', '10.1', '10.3'])
    expect(await readPages(`${path}?limit=2&order=oldest`)).toEqual(['10.3', '10.1', '20.2', '30.0', '40.4'])
  })

  it('keep their position when pins are added and removed', async () => {
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.nat(500), { minLength: 1, maxLength: 40 }),
        fc.array(fc.record({ add: fc.nat(500), remove: fc.nat(500) }), { maxLength: 10 }),
        fc.integer({ min: 1, max: 7 }),
        fc.constantFrom('key', 'newest', 'oldest'),
        async (numbers, changes, limit, order) => {
          served.cluster.stored.clear()
          for (const number of numbers) put(number)
          const left = [...changes]
          const touched = new Set(changes.flatMap(({ add, remove }) => [add, remove]))
          const names = await readPages(`${path}?limit=${limit}&order=${order}`, () => {
            const change = left.shift()
            if (change === undefined) return
            put(change.add)
            served.cluster.stored.delete(cidOf(change.remove).toString())
          })
          expect(new Set(names).size).toBe(names.length)
          for (const number of numbers) if (!touched.has(number)) expect(names).toContain(`pin ${number}`)
        }
      ),
      { numRuns: 15 }
    )
  })

  it.each([
    ['limit=0', 'parameter limit must be between 1 and 1000'],
    ['limit=1001', 'parameter limit must be between 1 and 1000'],
    ['limit=x', 'parameter limit invalid: "x". Use an integer'],
    ['order=size&limit=1', 'parameter order must be one of key, newest, oldest, largest'],
    ['order=newest', 'order=newest requires a limit'],
    [
      'replicas=none',
      'parameter replicas must be one or more of reduced, under_replicated, unavailable, never_stored, uncertain'
    ],
    ['match=regex', 'parameter match must be one of exact, iexact, partial, ipartial'],
    ['cursor=xyz', 'parameter cursor invalid'],
    [`cursor=${Buffer.from('newest:1:AFKQ').toString('base64url')}`, 'this cursor can be used only with order=newest']
  ])('refuse %s', async (query, message) => {
    const response = await served.send({ path: `${path}?${query}` })
    expect(response.status).toBe(400)
    expect(JSON.parse(response.body)).toEqual({ code: 400, message })
  })
})

describe('pages of statuses', () => {
  it('have only the peers with the selected status', async () => {
    for (let i = 0; i < 6; i++) put(i)
    const status = served.cluster.status.bind(served.cluster)
    served.cluster.status = async (cid) => {
      const info = await status(cid)
      const { name } = info
      const short = info.peerMap[PEER]!
      return name === 'pin 4' ? { ...info, peerMap: { [PEER]: { ...short, status: 'pin_error' } } } : info
    }
    expect(await readPages('/pins?limit=2&filter=error')).toEqual(['pin 4'])
    expect(parseStatusFilter('error')).not.toBe(0)
  })

  it('read only the status of this peer with local=true', async () => {
    for (let i = 0; i < 3; i++) put(i)
    expect(await readPages('/pins?limit=2&local=true')).toHaveLength(3)
    expect(served.cluster.calls.filter((call) => call.startsWith('statusLocal'))).toHaveLength(3)
  })
})

it('lists the other pins if one is damaged', async () => {
  for (let i = 0; i < 3; i++) put(i)
  const damaged = served.cluster.stored.get(cidOf(1).toString())!
  served.cluster.stored.set(cidOf(1).toString(), { ...damaged, value: Uint8Array.of(0x0f) })
  const response = await served.send({ path: '/allocations' })
  expect(items(response).map(({ name }) => name)).toEqual(['pin 0', 'pin 2'])
  expect(response.trailers).toEqual([
    ['X-Stream-Error', expect.stringContaining(cidOf(1).toString())],
    ['X-Error-Code', 'ERR_PIN_UNREADABLE']
  ])
})

function byKey(a: { cid: string }, b: { cid: string }): number {
  return pinKey(CID.parse(a.cid)) < pinKey(CID.parse(b.cid)) ? -1 : 1
}
