import { metricOf } from '@ipfs-cluster/testing/core/allocation/monitor/metrics'
import { describe, expect, it } from '@jest/globals'
import type { Metric } from '@ipfs-cluster/api'
import { ClockCheck } from '../../../src/allocation/monitor/clock-check.ts'

const SECOND = 1_000_000_000n
const HOUR = 3600n * SECOND
const NOW = 1_000_000n * HOUR
const TTL = 30n * SECOND

describe('ClockCheck', () => {
  it('accepts a ping that arrives in time', () => {
    const check = new ClockCheck(30_000)
    expect(check.check(ping(NOW + TTL), NOW)).toBeUndefined()
    expect(check.check(ping(NOW + 1n), NOW)).toBeUndefined()
    expect(check.check(ping(NOW + TTL + 10n * 60n * SECOND), NOW)).toBeUndefined()
  })

  it('reports clock skew once, and again if it recurs', () => {
    const check = new ClockCheck(30_000)
    for (const [skew, words] of [
      [-HOUR, /about 60 min behind/],
      [HOUR, /about 60 min ahead/]
    ] as const) {
      expect(check.check(ping(NOW + TTL + skew), NOW)).toMatch(words)
      expect(check.check(ping(NOW + TTL + skew + SECOND), NOW + SECOND)).toBeUndefined()
      expect(check.check(ping(NOW + TTL), NOW)).toBeUndefined()
      expect(check.check(ping(NOW + TTL + skew), NOW)).toMatch(words)
      check.check(ping(NOW + TTL), NOW)
    }
  })

  it('tracks clock skew until it is fixed or the peer stops sending', () => {
    const check = new ClockCheck(30_000)
    const warning = check.check(ping(NOW + TTL + HOUR), NOW)
    expect([...check.warnings(NOW).values()]).toEqual([warning?.replace('. Synchronize both clocks', '')])
    expect(check.warnings(NOW + HOUR).size).toBe(0)
    check.check(ping(NOW + TTL), NOW)
    expect(check.warnings(NOW).size).toBe(0)
  })

  it('tolerates a late ping, unless pings keep being late', () => {
    const check = new ClockCheck(30_000)
    const late = (at: bigint): string | undefined => check.check(ping(at - 10n * SECOND), at)
    expect(late(NOW)).toBeUndefined()
    expect(late(NOW + 60n * SECOND)).toBeUndefined()
    expect(late(NOW + 61n * SECOND)).toMatch(/behind/)
  })

  it('bounds the number of suspects', () => {
    const check = new ClockCheck(30_000)
    const told = Array.from({ length: 300 }, (_, n) => check.check({ ...ping(NOW - HOUR), peer: `peer ${n}` }, NOW))
    expect(told.filter((line) => line !== undefined)).toHaveLength(256)
  })

  it('reports a trusted peer after any number of untrusted suspects', () => {
    const check = new ClockCheck(30_000, (peer) => peer === 'peer 299')
    const told = Array.from({ length: 300 }, (_, n) => check.check({ ...ping(NOW - HOUR), peer: `peer ${n}` }, NOW))
    expect(told.at(-1)).toContain('behind this peer')
  })

  it.each([true, false])('reports a new suspect after the others have departed (trusted: %s)', (isTrusted) => {
    const check = new ClockCheck(30_000, () => isTrusted)
    const skewed = (peer: string, at: bigint): string | undefined => check.check({ ...ping(at - HOUR), peer }, at)
    for (let n = 0; n < 300; n++) skewed(`peer ${n}`, NOW)
    expect(skewed('new', NOW + TTL)).toBeUndefined()
    expect(skewed('new', NOW + HOUR)).toContain('behind this peer')
    expect(check.suspects(NOW + HOUR)).toEqual(['new'])
  })

  it('does not evict a current trusted suspect for untrusted ones', () => {
    const check = new ClockCheck(30_000, (peer) => peer === 'trusted')
    const skewed = (peer: string, at: bigint): string | undefined => check.check({ ...ping(at - HOUR), peer }, at)
    skewed('trusted', NOW)
    for (let n = 0; n < 300; n++) skewed(`old ${n}`, NOW)
    skewed('trusted', NOW + HOUR)
    for (let n = 0; n < 300; n++) skewed(`new ${n}`, NOW + HOUR)
    expect(check.warnings(NOW + HOUR).has('trusted')).toBe(true)
    expect(check.suspects(NOW + HOUR)).toHaveLength(128)
  })
})

function ping(expire: bigint): Metric {
  return metricOf({ name: 'ping', expire })
}
