import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { parse } from 'yaml'
import { root } from '../lib/project.ts'
import { describeFailures, selectFiles } from '../lib/testing/selection.ts'
import { estimate, findDifferences, parseTable, readTable, splitIntoShards } from '../lib/testing/tiers.ts'

const MINUTE = 60

const tableOf = (...lines: string[]) => parseTable(['header', ...lines].join('\n').replaceAll(' ', '\t'))

describe('the table of system tests', () => {
  const table = readTable()
  const files = selectFiles('system', {})
  const minutesOf = (some: readonly string[]): number =>
    estimate(some.flatMap((file) => table.get(file) ?? [])) / MINUTE

  it('has a tier for each file', () => {
    expect(findDifferences(table, files)).toEqual([])
  })

  it('keeps the gate within 12 minutes', () => {
    expect(minutesOf(selectFiles('gate', {}))).toBeLessThanOrEqual(12)
  })

  it('keeps each shard of the workflow within 12 minutes', () => {
    const workflow = parse(readFileSync(join(root, '.github/workflows/system.yml'), 'utf8'))
    const shards = splitIntoShards(files, table, workflow.jobs.shard.strategy.matrix.shard.length)
    expect(Math.max(...shards.map(minutesOf))).toBeLessThanOrEqual(12)
  })
})

it.each([
  [['quick 1 1 a'], ':2: expected'],
  [['gate 1 a'], ':2: expected'],
  [['gate 1 1 a', 'full 1 1 a'], ':3: a is listed twice']
])('parseTable rejects %j', (lines, message) => {
  expect(() => tableOf(...lines)).toThrow(message)
})

it('findDifferences reports both names of a renamed file', () => {
  expect(findDifferences(tableOf('gate 1 1 old', 'full 1 1 same'), ['new', 'same'])).toEqual([
    expect.stringMatching(/^new is in no tier\. .* --record new$/),
    expect.stringContaining('lists old, which is not a system test')
  ])
})

it('splitIntoShards puts each file into one shard, whatever their order, and balances the shards', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 600 })), fc.integer({ min: 1, max: 8 }), (times, count) => {
      const files = times.map((_, i) => `file${i}`)
      const table = tableOf(...times.map((wall, i) => `full ${wall} 1 ${files[i]}`))
      const shards = splitIntoShards(files, table, count)
      expect(shards.flat().sort()).toEqual(files.toSorted())
      expect(splitIntoShards(files.toReversed(), table, count)).toEqual(shards)
      const totals = shards.map((shard) => shard.reduce((sum, file) => sum + table.get(file)!.wall, 0))
      expect(Math.max(...totals) - Math.min(...totals)).toBeLessThanOrEqual(Math.max(0, ...times))
    })
  )
})

it.each([
  [['a.system.test.ts', 'b.system.test.ts'], 'npm run test:system -- a.system.test.ts b.system.test.ts'],
  [['a.test.ts'], 'npm test -- a.test.ts']
] as const)('describeFailures gives the command that runs %j', (files, command) => {
  expect(describeFailures(files).split('\n')).toContain(`  ${command}`)
})
