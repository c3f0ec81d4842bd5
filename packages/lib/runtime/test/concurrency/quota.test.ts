import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { describe, expect, it } from '@jest/globals'
import { Quota } from '../../src/index.ts'
import type { Lease, QuotaInit } from '../../src/index.ts'

function quotaOf(init: Partial<QuotaInit> = {}): {
  take: (peer: string, units?: number) => Lease
  evicted: string[]
  lines: string[]
  trusted: Set<string>
} {
  const { logger, lines } = memoryLogger()
  const evicted: string[] = []
  const trusted = new Set(['friend'])
  const isTrusted = (peer: string): boolean => trusted.has(peer)
  const quota = new Quota({ name: 'calls', perPeer: 3, total: 4, isTrusted, log: logger.forComponent(''), ...init })
  const take = (peer: string, units = 1): Lease => {
    const lease = quota.lease(peer, () => evicted.push(peer))
    lease.resize(units)
    return lease
  }
  return { take, evicted, lines, trusted }
}

describe('Quota', () => {
  it('limits one peer, and logs that once', () => {
    const { take, evicted, lines } = quotaOf()
    for (let i = 0; i < 6; i++) take('a')
    expect(evicted).toEqual(['a', 'a', 'a'])
    expect(lines).toEqual([expect.stringContaining('too many calls: limiting a (the limit is 3 per untrusted peer)')])
  })

  it('exempts trusted peers, also those that got their lease earlier', () => {
    const { take, evicted, trusted } = quotaOf()
    take('a', 3)
    take('b')
    take('friend', 100)
    trusted.add('a')
    take('c')
    expect(evicted).toEqual([])
  })

  it('evicts the peer that holds most', () => {
    const { take, evicted } = quotaOf()
    take('small')
    const large = take('large', 3)
    take('new')
    expect(evicted).toEqual(['large'])
    expect(large.resize(1)).toBe(false)
  })

  it.each([
    [Infinity, 'new'],
    [0, 'a']
  ])('evicts among equals by the grace period %d: %s', (gracePeriod, victim) => {
    const { take, evicted } = quotaOf({ gracePeriod })
    for (const peer of ['a', 'b', 'c', 'd', 'new']) take(peer)
    expect(evicted).toEqual([victim])
  })

  it('frees what is shrunk or disposed of', () => {
    const { take, evicted } = quotaOf()
    take('a', 3)[Symbol.dispose]()
    take('a', 3).resize(1)
    take('b', 3)
    expect(evicted).toEqual([])
  })
})
