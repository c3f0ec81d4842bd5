import { parseCid, SignedName, Time } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import {
  describeName,
  isChange,
  nextSequence,
  sequenceAgainst,
  signingTime,
  SUPERSEDED
} from '../../../src/operations/aliases/ipns/rules.ts'

const HOUR = 3_600_000
const NOW = 1000 * HOUR
const MAX = 2n ** 64n - 1n

const at = (time: number): Time => Time.fromDate(new Date(time))
const target = { name: 'k', alias: 'www', cid: parseCid('bafkqaalb'), order: { epoch: 0, started: 5 }, changedAt: NOW }
const other = { ...target, cid: parseCid('bafkqaalc') }
const expires = at(NOW + 48 * HOUR)
const signed = { ...SignedName.zero(), ...target, sequence: BigInt(NOW), signedAt: at(NOW), expires }

describe('a new sequence number', () => {
  it('is the time of the change, unless the previous one is ahead', () => {
    expect(nextSequence(target, undefined)).toBe(BigInt(NOW))
    expect(nextSequence({ ...other, changedAt: NOW + 7 }, signed)).toBe(BigInt(NOW + 7))
    expect(nextSequence({ ...other, changedAt: NOW - HOUR }, signed)).toBe(BigInt(NOW + 1))
    expect(nextSequence(other, { ...signed, sequence: MAX })).toBe(MAX)
  })

  it('is for a later run, even on a slow clock, but not for a renewal or an earlier version', () => {
    expect(isChange({ ...other, changedAt: NOW - HOUR, order: { epoch: 1, started: 0 } }, signed)).toBe(true)
    expect([isChange(target, signed), signingTime(target, signed)]).toEqual([false, NOW + 4 * HOUR])
    const earlier = { ...other, changedAt: NOW - HOUR, order: { epoch: 0, started: 4 } }
    expect([isChange(earlier, signed), signingTime(earlier, signed)]).toEqual([false, undefined])
    expect(describeName('k', earlier, signed, NOW).error).toBe(SUPERSEDED)
  })

  it.each([
    ['stays above a lower one', false, 7n, BigInt(NOW)],
    ['overtakes one that is no past time', false, 2n ** 60n, 2n ** 60n + 1n],
    ['does not overtake a later change', false, BigInt(NOW + 1), undefined],
    ['never rises once it is published', true, 2n ** 60n, undefined]
  ])('%s in the network', (_, isFinal, network, expected) => {
    expect(sequenceAgainst({ ...signed, isFinal }, network, NOW + HOUR)).toBe(expected)
  })
})

it('reports a name that no peer publishes, long before its record expires', () => {
  const errorAt = (hours: number, publishedUntil: Time): string =>
    describeName('k', target, { ...signed, publishedUntil }, NOW + hours * HOUR).error
  expect([errorAt(23, expires), errorAt(25, expires)]).toEqual(['', 'no peer has renewed the record'])
  expect([errorAt(0.1, Time.ZERO), errorAt(1, Time.ZERO)]).toEqual(['', 'no peer has published the current version'])
})

it('reports a published name whose alias has lost its current version', () => {
  expect(describeName('k', undefined, undefined, NOW).error).toBe('')
  expect(describeName('k', undefined, signed, NOW).error).toBe('the alias has no current version')
})

it('renews a record with a distant expiry before the DHT drops it', () => {
  expect(signingTime(target, { ...signed, expires: at(NOW + 720 * HOUR) })).toBe(NOW + 4 * HOUR)
})
