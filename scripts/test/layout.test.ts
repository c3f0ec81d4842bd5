import { globSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, it } from '@jest/globals'
import { root } from '../lib/project.ts'

/** A larger directory has more than one topic. Split it instead of raising the limit. */
const MAX_FILES = 25

it(`no source directory has more than ${MAX_FILES} files`, () => {
  const files = globSync('packages/*/src/**/*.{ts,tsx}', { cwd: root })
  expect(files.length).toBeGreaterThan(MAX_FILES)
  const directories = [...Map.groupBy(files, (file) => dirname(file))]
  expect(directories.filter(([, { length }]) => length > MAX_FILES).map(([directory]) => directory)).toEqual([])
})
