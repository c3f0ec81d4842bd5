import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram } from './prerequisites.ts'

/** The shell, and the basic utilities that the launchers in `packages/*\/bin` and short test scripts use. Jest runs
 * Git for `--watch`. */
const UTILITIES = ['sh', 'cat', 'head', 'mkdir', 'mkfifo', 'readlink', 'rmdir', 'git']

/** Without `/proc`, the harness finds processes with these. Both are part of macOS. */
const PROCESS_TOOLS = process.platform === 'linux' ? [] : ['pgrep']

/**
 * Fills a directory with links to Node and the basic utilities. With it as PATH, a test of `npm test` that runs another
 * program fails on its author's machine, not only on that of a new contributor.
 *
 * @returns the directory
 */
export function createMinimalPath(directory: string): string {
  mkdirSync(directory)
  symlinkSync(process.execPath, join(directory, 'node'))
  for (const name of [...UTILITIES, ...PROCESS_TOOLS]) {
    const path = findProgram(name)
    if (path !== undefined) symlinkSync(path, join(directory, name))
  }
  return directory
}
