/** Keeps the documentation short enough for an operator to read. To add something, first remove something. */
import { expect, test } from '@jest/globals'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../lib/project.ts'

const FOR_CONTRIBUTORS = /^docs\/(dev\/|upstream\/|architecture\.md$)/
const GENERATED = /^<!-- Generated /m

const read = (page: string): string => readFileSync(join(root, page), 'utf8')

test('has at most 30 guides, including the concepts', () => {
  const guides = globSync('docs/{get-started,concepts,how-to}/**/*.md', { cwd: root })
  expect(guides).not.toEqual([])
  expect(guides.length).toBeLessThanOrEqual(30)
})

test('has at most 60,000 words outside the generated pages and the pages for contributors', () => {
  const words = globSync('docs/**/*.md', { cwd: root })
    .filter((page) => !FOR_CONTRIBUTORS.test(page))
    .map(read)
    .filter((text) => !GENERATED.test(text))
    .flatMap((text) => text.trim().split(/\s+/))
  expect(words.length).toBeLessThanOrEqual(60_000)
})

test('lists at most 25 limits', () => {
  const limits = read('docs/limits.md').match(/^ *(\d+\.|-) /gm)
  expect(limits?.length).toBeLessThanOrEqual(25)
})
