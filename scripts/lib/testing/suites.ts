/** The test suites. The name of a test file decides its suite; its directory decides its Jest project. */
import { globSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { root } from '../project.ts'
import type { Need } from './prerequisites.ts'
import { declaredNeeds, expand, findImpossible } from './prerequisites.ts'

/** The suites of test files. Except for `default`, each is also the suffix of its files: `trash.system.test.ts`. */
export const SUITES = ['default', 'system', 'go', 'long'] as const

export type Suite = (typeof SUITES)[number]

const SUFFIXES = SUITES.filter((suite) => suite !== 'default')

/** Suite of a test file. */
export function suiteOf(path: string): Suite {
  return SUFFIXES.find((suffix) => path.endsWith(`.${suffix}.test.ts`)) ?? 'default'
}

/** Jest project of a test file, by its path relative to the repository. */
export function projectOf(path: string): string {
  return /^e2e\/([^/]+)\//.exec(path)?.[1] ?? 'unit'
}

/** Paths of all test files, relative to the repository. */
export function allTestFiles(): string[] {
  return globSync('{packages,scripts,e2e,bench}/**/*.test.ts', { cwd: root, exclude: ['**/node_modules', '**/dist'] })
}

/** Prerequisites of test files, except for those of tests that cannot exist on this operating system. */
export function needsOf(files: readonly string[]): Need[] {
  const calls = files.flatMap((file) => sourcesOf(resolve(root, file)).flatMap(declaredNeeds))
  return expand(calls.filter((needs) => findImpossible(needs) === undefined).flat())
}

/** The text of a test file, and of the shared scenarios that it imports. */
function sourcesOf(path: string): string[] {
  const source = readFileSync(path, 'utf8')
  const shared = [...source.matchAll(/ from '(\..*\.shared\.ts)'/g)]
  return [source, ...shared.flatMap(([, specifier = '']) => sourcesOf(resolve(path, '..', specifier)))]
}
