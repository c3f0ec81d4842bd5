import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { Hold, limitConnections, memoryBudget, networkOf } from '../../src/index.ts'
import type { Budget, OpenAccount } from '../../src/index.ts'

function setUp(total: number, perCaller: number) {
  const budget: Budget = memoryBudget(total, perCaller)
  const evicted: string[] = []
  /** @param label - starts with the name of the caller */
  const open = (label: string, units = 0, idle = 0): OpenAccount => {
    const account = budget.open(label[0]!, { onEvict: () => evicted.push(label), idleTime: () => idle })
    account.charge(units)
    return account
  }
  return { budget, evicted, open }
}

describe('a budget', () => {
  it('refuses the request that exceeds the share of its caller, and names the limit', () => {
    const { open, evicted, budget } = setUp(4 << 20, 2 << 20)
    open('a1', 1000)
    expect(() => open('a2', 2 << 20)).toThrow(
      expect.objectContaining({ status: 429, message: expect.stringContaining('2 MiB of memory') })
    )
    expect([evicted, budget.used]).toEqual([['a2'], 1000])
  })

  it('evicts from the largest caller above the total', () => {
    const { open, evicted } = setUp(100, 80)
    const large = open('a1', 70)
    open('b1', 20)
    open('c1', 20)
    expect(evicted).toEqual(['a1'])
    expect(() => large.charge(1)).toThrow(expect.objectContaining({ status: 503 }))
    large.charge(-70)
  })

  it('evicts the longest idle request of a caller before a busy one', () => {
    const { open, evicted } = setUp(100, 100)
    open('a1', 30, 5)
    open('a2', 10, 900)
    open('a3', 65)
    expect(evicted).toEqual(['a2'])
  })

  it('admits waiting requests in order, and lets smaller ones and other callers pass', async () => {
    const { open, budget } = setUp(1000, 100)
    const first = open('a1')
    const second = open('a2')
    const third = open('a3')
    const admitted: number[] = []
    expect(first.admit(40, { share: 0.5 })).toBeUndefined()
    const waits = [second, third].map(async (each, i) => each.admit(40, { share: 0.5 })?.then(() => admitted.push(i)))
    expect([open('a4').admit(5), open('b1').admit(40, { share: 0.5 })]).toEqual([undefined, undefined])
    first[Symbol.dispose]()
    await waits[0]
    expect([admitted, budget.used]).toEqual([[0], 85])
    second[Symbol.dispose]()
    await waits[1]
  })

  it('bounds the waiting requests, and forgets aborted ones', async () => {
    const { open } = setUp(100, 100)
    open('a', 100)
    const abort = new AbortController()
    const waits = Array.from({ length: 256 }, async () => open('a').admit(1, { signal: abort.signal }))
    expect(() => open('a').admit(1)).toThrow(expect.objectContaining({ status: 429 }))
    abort.abort()
    await Promise.allSettled(waits)
    await expect(open('a').admit(1, { signal: abort.signal })).rejects.toMatchObject({ name: 'AbortError' })
  })

  it('never exceeds its limits, and is empty when all requests have ended', async () => {
    const step = fc.record({ request: fc.nat(11), units: fc.nat(70), ends: fc.boolean() })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
        const { open, budget } = setUp(100, 60)
        const accounts = Array.from({ length: 12 }, (_, i) => open('abc'[i % 3]!))
        const holds = accounts.map((account) => new Hold(account))
        for (const { request, units, ends } of steps) {
          try {
            holds[request]!.resize(units)
          } catch (err) {
            expect([429, 503]).toContain((err as { status: number }).status)
          }
          if (ends && units < 10) accounts[request]![Symbol.dispose]()
          expect(budget.used).toBeLessThanOrEqual(100)
        }
        for (const hold of holds) hold[Symbol.dispose]()
        expect(budget.used).toBe(0)
      })
    )
  })
})

it('closes the longest idle connection above the limit, and keeps a running request', async () => {
  await using server = createServer()
  limitConnections(server, { perCaller: 2, total: 2 })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const open = async (): Promise<Socket> => {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').resume()
    await once(server, 'connection')
    return socket
  }
  const busy = await open()
  busy.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
  await once(server, 'request')
  const idle = await open()
  const last = await open()
  await once(idle, 'close')
  expect([busy.closed, last.closed]).toEqual([false, false])
  server.closeAllConnections()
})

it.each([
  ['::ffff:10.0.0.1', '10.0.0.1'],
  ['2001:db8::1', '2001:db8:0:0::/64'],
  ['2001:db8:0:0:ffff::', '2001:db8:0:0::/64'],
  [undefined, undefined]
])('groups the address %s as %s', (address, network) => {
  expect(networkOf(address)).toBe(network)
})
