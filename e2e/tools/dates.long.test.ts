import { expect, it } from '@jest/globals'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { root, SOURCE_CONDITION } from '../../scripts/lib/project.ts'
import { runProgram } from '../harness/process.ts'

const DAY = 86_400_000
const NEXT_YEAR = new Date().getUTCFullYear() + 1

const TEST = [`--conditions=${SOURCE_CONDITION}`, join(root, 'scripts/test.ts'), 'default']

needs('faketime').describe('the tests of npm test pass', () => {
  it.each([
    ['a year from now', Date.now() + 365 * DAY],
    ['across the end of a year', Date.UTC(NEXT_YEAR, 11, 31, 23, 58)]
  ])(
    '%s',
    async (_name, time) => {
      const offset = `+${Math.round((time - Date.now()) / 1000)}`
      // Timeouts use the monotonic clock. The tests find npm as they do under `npm test`, because their PATH lacks it.
      const env = { FAKETIME_DONT_FAKE_MONOTONIC: '1', npm_execpath: process.env['npm_execpath'] ?? '' }
      const { code, stderr } = await runProgram('faketime', ['-m', '-f', offset, process.execPath, ...TEST], { env })
      const failures = stderr.split('Summary of all failing tests').at(-1)
      expect({ code, ...(code !== 0 && { failures }) }).toEqual({ code: 0 })
    },
    1_800_000
  )
})
