import { join } from 'node:path'
import { TestPathPatterns } from '@jest/pattern'
import { root } from '../project.ts'
import { allTestFiles, projectOf, suiteOf } from './suites.ts'
import type { Suite } from './suites.ts'

/** A test command: a suite, or only the unit tests of the default suite. */
export type Command = Suite | 'unit'

/** The part of Jest's command line that selects files. */
export interface Selection {
  /** Regular expressions for paths. Default: all files. */
  readonly patterns?: readonly string[]
  /** Names of Jest projects. Default: all. */
  readonly projects?: readonly string[]
}

/**
 * Test files that a command runs, relative to the repository.
 *
 * @throws Error if a pattern matches none of them, which Jest ignores as long as another pattern matches. The message
 *   names the commands for the matching files of other suites
 */
export function selectFiles(command: Command, { patterns = [], projects }: Selection): string[] {
  const candidates = allTestFiles()
    .filter((file) => projects?.includes(projectOf(file)) ?? true)
    .sort()
  const isOwn = (file: string): boolean =>
    command === 'unit' ? projectOf(file) === 'unit' && suiteOf(file) === 'default' : suiteOf(file) === command
  const selected = (patterns.length > 0 ? patterns : ['.']).flatMap((pattern) => {
    const executor = new TestPathPatterns([pattern]).toExecutor({ rootDir: root })
    const matching = candidates.filter((file) => executor.isMatch(join(root, file)))
    if (matching.some(isOwn)) return matching.filter(isOwn)
    const others = matching.map((file) => `\n  ${scriptOf(suiteOf(file))} -- ${file}`)
    const hint = others.length > 0 ? ` Other commands run these files:${others.join('')}` : ''
    throw new Error(`No test file of '${scriptOf(command)}' matches '${pattern}'.${hint}`)
  })
  return [...new Set(selected)]
}

function scriptOf(command: Command): string {
  return command === 'default' ? 'npm test' : `npm run test:${command}`
}
