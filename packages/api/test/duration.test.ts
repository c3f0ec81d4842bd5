import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { formatGoDuration, parseDuration, parseGoDuration } from '../src/duration.ts'

describe('Go durations', () => {
  it.each([
    ['0', 0, '0s'],
    ['1h', 3_600_000, '1h0m0s'],
    ['1h30m', 5_400_000, '1h30m0s'],
    ['90s', 90_000, '1m30s'],
    ['200ms', 200, '200ms'],
    ['1.5s', 1500, '1.5s'],
    ['.5s', 500, '500ms'],
    ['1.s', 1000, '1s'],
    ['-5m', -300_000, '-5m0s'],
    ['+2us', 0.002, '2µs'],
    ['7ns', 0.000007, '7ns'],
    ['24h0m0.000000001s', 86_400_000.000001, '24h0m0.000000001s']
  ])('reads %s', (text, milliseconds, normal) => {
    expect(parseGoDuration(text)).toBe(milliseconds)
    expect(formatGoDuration(milliseconds)).toBe(normal)
  })

  it.each([
    ['', 'time: invalid duration ""'],
    ['-', 'time: invalid duration "-"'],
    ['.s', 'time: invalid duration ".s"'],
    ['5', 'time: missing unit in duration "5"'],
    ['1constructor', 'time: unknown unit "constructor" in duration "1constructor"'],
    ['1d', 'time: unknown unit "d" in duration "1d"'],
    ['1h30', 'time: missing unit in duration "1h30"'],
    ['s', 'time: invalid duration "s"'],
    ['9223372037s', 'time: invalid duration "9223372037s"']
  ])('refuses %j', (text, message) => {
    expect(() => parseGoDuration(text)).toThrow(message)
  })

  it.each([
    ['2d', 48],
    ['1w', 168],
    ['1d12h', 36],
    ['-0.5d', -12],
    ['3h', 3]
  ])('parses the user input %s', (text, hours) => {
    expect(parseDuration(text)).toBe(hours * 3_600_000)
  })

  it.each([
    ['soon', 'time: invalid duration "soon"'],
    ['1y', 'time: unknown unit "y" in duration "1y"'],
    ['d', 'time: invalid duration "d"'],
    ['20000w', 'time: invalid duration "20000w"']
  ])('rejects the invalid input %j', (text, message) => {
    expect(() => parseDuration(text)).toThrow(message)
  })

  it('are exact to the millisecond, up to the longest duration of Go', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: -9_223_372_036_854, max: 9_223_372_036_854 }), (milliseconds) => {
        expect(parseGoDuration(formatGoDuration(milliseconds))).toBe(milliseconds)
      })
    )
  })

  it('survive a round trip', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: -1e15, max: 1e15 }), (nanoseconds) => {
        expect(Math.round(parseGoDuration(formatGoDuration(nanoseconds / 1e6)) * 1e6)).toBe(nanoseconds)
      })
    )
  })
})
