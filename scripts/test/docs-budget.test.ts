/** Keeps the documentation short enough for an operator to read. To add something, first remove something. */
import { expect, test } from '@jest/globals'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../lib/project.ts'

const read = (page: string): string => readFileSync(join(root, page), 'utf8')

test('has at most 30 guides, including the concepts', () => {
  const guides = globSync('docs/{get-started,concepts,how-to}/**/*.md', { cwd: root })
  expect(guides).not.toEqual([])
  expect(guides.length).toBeLessThanOrEqual(30)
})

test('lists at most 25 limits', () => {
  const limits = read('docs/limits.md').match(/^ *(\d+\.|-) /gm)
  expect(limits?.length).toBeLessThanOrEqual(25)
})
