// Starts slow test files first, so that no worker is still busy with one after the others have finished. System tests are
// ordered and sharded by their committed times, and therefore alike on every machine.
import { relative } from 'node:path'
import Sequencer from '@jest/test-sequencer'
import { projectOf, suiteOf } from '../lib/testing/suites.ts'
import { readTable, slowestFirst, splitIntoShards } from '../lib/testing/tiers.ts'

const fileOf = ({ path, context }) => relative(context.config.rootDir, path)

const areSystemTests = (tests) => tests.every(({ path }) => suiteOf(path) === 'system')

const pick = (tests, files) => files.map((file) => tests.find((test) => fileOf(test) === file))

export default class extends Sequencer {
  shard(tests, options) {
    if (!areSystemTests(tests)) return super.shard(tests, options)
    return pick(tests, splitIntoShards(tests.map(fileOf), readTable(), options.shardCount)[options.shardIndex - 1])
  }

  sort(tests) {
    if (areSystemTests(tests)) return pick(tests, slowestFirst(tests.map(fileOf), readTable()))
    const sorted = super.sort(tests)
    if (sorted.every(({ duration }) => duration !== undefined)) return sorted
    // Without the durations of an earlier run, Jest sorts by size, but a slow end-to-end file can have only a few lines.
    const rank = (test) => Number(projectOf(fileOf(test)) === 'unit')
    return sorted.toSorted((a, b) => rank(a) - rank(b))
  }
}
