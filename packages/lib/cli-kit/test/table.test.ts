import { expect, it } from '@jest/globals'
import { formatTable } from '../src/index.ts'

it('formatTable aligns columns, and lets long cells overlap the next column', () => {
  const long = 'x'.repeat(60)
  const rows = [
    ['a', 'second', 'third'],
    ['longer', '', 'c'],
    ['b', long, 'd']
  ]
  expect(formatTable(rows)).toEqual([
    `a       second${' '.repeat(44)}third`,
    `longer${' '.repeat(52)}c`,
    `b       ${long}  d`
  ])
})
