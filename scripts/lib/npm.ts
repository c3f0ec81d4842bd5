import { spawnSync } from 'node:child_process'
import { cpSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'

/**
 * Runs the npm that started this script, or the one on PATH. Returns its output.
 *
 * @throws Error with the error output of npm
 */
export function npm(words: readonly string[]): string {
  const script = process.env['npm_execpath']
  const isScript = script !== undefined && /\.c?js$/.test(script)
  const [command, args] = isScript ? [process.execPath, [script, ...words]] : ['npm', words]
  const { status, stdout, stderr } = spawnSync(command, args, { cwd: root, encoding: 'utf8', maxBuffer: 64 << 20 })
  if (status !== 0) throw new Error(`npm ${words[0]} failed: ${stderr}`)
  return stdout
}

/**
 * Installs a tool that has its own lockfile in `scripts/NAME` into `.tools/NAME`, and returns that directory.
 *
 * @throws Error with the error output of npm
 */
export function installTool(name: 'lerna' | 'site'): string {
  cpSync(join(root, 'scripts', name), join(root, '.tools', name), { recursive: true })
  // npm rejects the lockfile if the prefix contains a symbolic link.
  const directory = realpathSync(join(root, '.tools', name))
  process.stderr.write(`Installing the dependencies of scripts/${name} (npm ci) ...\n`)
  npm(['ci', `--prefix=${directory}`, '--include=dev', '--include=optional', '--ignore-scripts', '--prefer-offline'])
  return directory
}
