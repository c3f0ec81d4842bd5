import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from '@jest/globals'
import { root } from '../lib/project.ts'

interface Manifest {
  name: string
  dependencies?: object
  devDependencies?: object
}

/** A larger directory has more than one topic. Split it instead of raising the limit. */
const MAX_FILES = 25

it(`no source directory has more than ${MAX_FILES} files`, () => {
  const files = globSync('packages/{*,lib/*}/src/**/*.{ts,tsx}', { cwd: root })
  expect(files.length).toBeGreaterThan(MAX_FILES)
  const directories = [...Map.groupBy(files, (file) => dirname(file))]
  expect(directories.filter(([, { length }]) => length > MAX_FILES).map(([directory]) => directory)).toEqual([])
})

// `lerna version` fails if they do.
it('no packages depend on each other in a cycle, not even for their tests', () => {
  const needs = new Map(
    globSync('packages/{*,lib/*}/package.json', { cwd: root }).map((file) => {
      const { name, dependencies, devDependencies } = JSON.parse(readFileSync(join(root, file), 'utf8')) as Manifest
      return [name, Object.keys({ ...dependencies, ...devDependencies })]
    })
  )
  for (let rounds = needs.size; rounds > 0; rounds--)
    for (const [name, needed] of needs) if (!needed.some((each) => needs.has(each))) needs.delete(name)
  expect([...needs.keys()]).toEqual([])
})
