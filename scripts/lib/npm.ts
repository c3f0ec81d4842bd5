import { spawnSync } from 'node:child_process'
import { npmCommand } from './install.mjs'
import { root } from './project.ts'

/**
 * Runs the npm that started this script, or the one on PATH. Returns its output.
 *
 * @throws Error with the error output of npm
 */
export function npm(words: readonly string[]): string {
  const [command, args] = npmCommand(words)
  const { status, stdout, stderr } = spawnSync(command, args, { cwd: root, encoding: 'utf8', maxBuffer: 64 << 20 })
  if (status !== 0) throw new Error(`npm ${words[0]} failed: ${stderr}`)
  return stdout
}
