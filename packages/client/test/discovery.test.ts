import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { Readable } from 'node:stream'
import { DiscoveryTransport } from '../src/discovery.ts'
import type { DiscoveryInit } from '../src/discovery.ts'
import { endpointOf, originOf, TransportError } from '../src/index.ts'
import type { Endpoint, Transport } from '../src/index.ts'

const ID = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'
const INTERVAL = 1000
const SEED = 'https://seed'
const A = 'https://a'
const B = 'https://b'

/** The URLs that each peer lists. Other peers are down. */
let lists: Record<string, string[]>
let tried: string[]
let closed: string[]

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask'] })
  lists = { [SEED]: [A, B], [A]: [A, B], [B]: [A, B] }
  tried = []
  closed = []
})
afterEach(() => void jest.useRealTimers())

function open(endpoint: Endpoint): Transport {
  const origin = originOf(endpoint)
  return {
    origin,
    close: async () => void closed.push(origin),
    request: async ({ path }) => {
      if (path === '/id') tried.push(origin)
      const list = lists[origin]?.map((url) => ({ id: ID, url, tags: { region: url === A ? 'eu' : 'us' } }))
      if (list === undefined) throw new TransportError('ERR_UNREACHABLE', 'down')
      const body = Readable.from([Buffer.from(JSON.stringify(list))])
      return { status: 200, header: () => undefined, trailer: () => [], body }
    }
  }
}

function discover(init: Partial<DiscoveryInit> = {}, host = SEED): Transport {
  return new DiscoveryTransport({
    hosts: [endpointOf(new URL(host))],
    balance: 'round-robin',
    interval: INTERVAL,
    open,
    ...init
  })
}

/** Sends four requests, and returns the peers that were tried. */
async function send(transport: Transport): Promise<string[]> {
  for (let i = 0; i < 4; i++) await transport.request({ method: 'GET', path: '/id', headers: {} })
  return tried.splice(0).sort()
}

it('spreads requests, and avoids a failed peer until the next update', async () => {
  const transport = discover()
  delete lists[A]
  expect(await send(transport)).toEqual([A, B, B, B, B])
  lists[A] = []
  await jest.advanceTimersByTimeAsync(INTERVAL)
  expect(await send(transport)).toEqual([A, A, B, B])
  await transport.close()
  expect(jest.getTimerCount()).toBe(0)
})

it('stays with one peer in the mode failover', async () => {
  expect(new Set(await send(discover({ balance: 'failover' }))).size).toBe(1)
})

it('prefers the peers with a tag, and falls back to the others', async () => {
  const transport = discover({ tags: { region: 'eu' } })
  expect(await send(transport)).toEqual([A, A, A, A])
  lists = { [B]: [] }
  expect(await send(transport)).toEqual([A, B, B, B, B, SEED])
})

it('drops a revoked peer that still lists itself', async () => {
  const transport = discover()
  await send(transport)
  lists[SEED] = [B]
  await jest.advanceTimersByTimeAsync(INTERVAL)
  expect(await send(transport)).toEqual([B, B, B, B])
  expect(closed).toEqual([A])
})

it('survives a failed update and an empty list while its host is down', async () => {
  const onError = jest.fn()
  const transport = discover({ onError })
  await send(transport)
  for (lists of [{}, { [B]: [] }]) await jest.advanceTimersByTimeAsync(INTERVAL)
  expect(onError).toHaveBeenCalledTimes(1)
  expect(await send(transport)).toEqual([B, B, B, B])
})

const auth = { token: 'secret' }

it.each<[string, string, Partial<DiscoveryInit>, boolean]>([
  [SEED, 'http://a', {}, false],
  [SEED, 'http://a', { auth, allowHttp: true }, false],
  ['http://seed', 'http://a', { auth }, false],
  ['http://seed', 'http://a', { auth, allowHttp: true }, true],
  ['http://seed', A, { auth }, true],
  [SEED, A, { accept: ({ hostname }) => hostname !== 'a' }, false],
  [SEED, 'https://seed@a', {}, false],
  ['http://seed', 'ftp://a', {}, false],
  [SEED, 'nonsense', {}, false]
])('with the host %s, the URL %s and the options %j, uses the URL: %s', async (host, url, init, isUsed) => {
  lists = { [host]: [url], [url]: [] }
  expect(new Set(await send(discover(init, host)))).toEqual(new Set([isUsed ? url : host]))
})

it.each([0, NaN, Infinity])('rejects the interval %d', (interval) => {
  expect(() => discover({ interval })).toThrow('discover.interval')
})
