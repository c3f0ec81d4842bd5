import { homedir } from 'node:os'

/** Value of `HOME` while a library loads for a user without a home directory. */
const PLACEHOLDER = '/nonexistent/home'

/**
 * Imports modules that call `os.homedir()` when they load, as oclif does (docs/upstream/README.md). That call
 * throws for a user with neither `HOME` nor an entry in `/etc/passwd`, as in many containers, so `HOME` has a
 * placeholder during the import.
 *
 * Bun reads `HOME` only from its initial environment, so for such a user an executable compiled by Bun restarts itself.
 */
export async function importWithHome<T>(load: () => Promise<T>): Promise<T> {
  if (!hasHome()) {
    process.env['HOME'] = PLACEHOLDER
    if (!hasHome()) process.execve?.(process.execPath, [process.execPath, ...process.argv.slice(2)], { ...process.env })
  }
  try {
    return await load()
  } finally {
    if (process.env['HOME'] === PLACEHOLDER) delete process.env['HOME']
  }
}

function hasHome(): boolean {
  try {
    homedir()
    return true
  } catch {
    return false
  }
}
