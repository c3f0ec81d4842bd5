import { expect, it } from '@jest/globals'
import { formatAge, formatBytes, formatDistance } from '../src/logic/format.ts'

it('formats times before and after now', () => {
  expect(formatAge(0, 5 * 60_000)).toBe('5 min. ago')
  expect(formatAge(5 * 60_000, 0)).toBe('now')
  expect(formatDistance(5 * 60_000)).toBe('in 5 min.')
})

it('keeps a number and its unit on one line', () => {
  expect(formatBytes(1_340_000_000n)).toBe('1.3\u00a0GB')
  expect(formatBytes(0)).toBe('0\u00a0B')
})
