import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { statSync } from 'node:fs'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'

/** Root directory of the repository. */
export const root = dirname(dirname(import.meta.dirname))

/** Directory with links to the three built programs, and nothing else. */
export const BIN_DIRECTORY = join(root, 'dist/bin')

/** Import condition that resolves the packages of this repository to their sources. */
export const SOURCE_CONDITION = '@ipfs-cluster/source'

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Absolute path of a file in `node_modules`. */
export function toolPath(path: string): string {
  return join(root, 'node_modules', path)
}

/** Runs a script with this Node and inherited output. Returns its exit code. */
export async function runNode(args: readonly string[], env: NodeJS.ProcessEnv = process.env): Promise<number> {
  return await run(process.execPath, args, env)
}

/** Runs a program with inherited output. Returns its exit code, 128 plus the signal number if it was killed. */
export async function run(
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = process.env
): Promise<number> {
  const child = spawn(command, args, { cwd: root, stdio: 'inherit', env })
  // Otherwise the program would outlive this process.
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal)
  for (const signal of STOP_SIGNALS) process.on(signal, forward)
  try {
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals]
    return code ?? 128 + constants.signals[signal]
  } finally {
    for (const signal of STOP_SIGNALS) process.off(signal, forward)
  }
}

/** After a run with sudo, gives the files that root has created to the owner of the checkout, who could not rebuild them. */
export function restoreOwner(): void {
  const { uid, gid } = statSync(root)
  if (process.platform !== 'linux' || process.getuid?.() !== 0 || process.env['SUDO_UID'] !== String(uid)) return
  spawnSync('chown', ['--recursive', '--no-dereference', '--from=0', `${uid}:${gid}`, root], { stdio: 'inherit' })
}

/** Prints a message, or an error without its stack, and exits with status 1. */
export function failWith(problem: unknown): never {
  process.stderr.write(`${problem instanceof Error ? problem.message : String(problem)}\n`)
  process.exit(1)
}
