import { join } from 'node:path'
import { TestPathPatterns } from '@jest/pattern'
import { root } from '../project.ts'
import { allTestFiles, projectOf, suiteOf, SUITES } from './suites.ts'
import type { Suite } from './suites.ts'
import { readTable } from './tiers.ts'

/** The test commands: the suites, the unit tests of the default suite, and the gate of the system suite. */
export const COMMANDS: readonly Command[] = ['unit', 'gate', ...SUITES]

export type Command = Suite | 'unit' | 'gate'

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
  const isOwn = membership(command)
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

/** Text that names failed test files, with the command that runs only them. They must belong to one suite. */
export function describeFailures(files: readonly [string, ...string[]]): string {
  const list = files.map((file) => `  ${file}\n`).join('')
  return `Failed files:\n${list}To run only these:\n  ${scriptOf(suiteOf(files[0]))} -- ${files.join(' ')}\n`
}

function membership(command: Command): (file: string) => boolean {
  if (command === 'unit') return (file) => projectOf(file) === 'unit' && suiteOf(file) === 'default'
  if (command !== 'gate') return (file) => suiteOf(file) === command
  const table = readTable()
  return (file) => table.get(file)?.tier === 'gate'
}

function scriptOf(command: Command): string {
  return command === 'default' ? 'npm test' : `npm run test:${command}`
}
