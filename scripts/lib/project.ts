import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { existsSync } from 'node:fs'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'

/** Root directory of the repository. */
export const root = dirname(dirname(import.meta.dirname))

/** Import condition that resolves the packages of this repository to their sources. */
export const SOURCE_CONDITION = '@ipfs-cluster/source'

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Absolute path of a file in `node_modules`. */
export function toolPath(path: string): string {
  return join(root, 'node_modules', path)
}

/**
 * Path of the native executable of a package for this platform. Found by its name, since the link to it is created by
 * an install script, and install scripts are disabled.
 */
export function platformTool(scope: string, name: string, binary: string): string | undefined {
  const libc = ['', '-musl', '-baseline', '-musl-baseline']
  const arch = scope === '@oven' && process.arch === 'arm64' ? 'aarch64' : process.arch
  return libc
    .map((suffix) => toolPath(join(scope, `${name}${process.platform}-${arch}${suffix}`, 'bin', binary)))
    .find((path) => existsSync(path))
}

/** Runs a script with this Node and inherited output. Returns its exit code. */
export async function runNode(args: readonly string[], env: NodeJS.ProcessEnv = process.env): Promise<number> {
  return await run(process.execPath, args, env)
}

/**
 * Runs scripts in parallel. Returns their exit codes. The output of each is printed when it has exited, below its
 * title, so that outputs are not mixed.
 */
export async function runSideBySide(
  programs: readonly { title?: string; args: readonly string[] }[]
): Promise<number[]> {
  return await Promise.all(
    programs.map(async ({ title, args }) => {
      const env = { ...process.env, ...(process.stdout.isTTY && { FORCE_COLOR: '1' }) }
      const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], env })
      const chunks: Buffer[] = title === undefined ? [] : [Buffer.from(`\n== ${title}\n`)]
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => chunks.push(chunk))
      const code = await exitCodeOf(child, 'close')
      process.stdout.write(Buffer.concat(chunks))
      return code
    })
  )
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
    return await exitCodeOf(child, 'exit')
  } finally {
    for (const signal of STOP_SIGNALS) process.off(signal, forward)
  }
}

/** Waits until a process has exited or, with `close`, until its output has ended as well. Returns its exit code. */
async function exitCodeOf(child: ChildProcess, event: 'exit' | 'close'): Promise<number> {
  return await new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once(event, (code: number | null, signal: NodeJS.Signals | null) => {
      resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal]))
    })
  })
}

/** Path of Bun; undefined if there is none for this machine. */
export function findBun(): string | undefined {
  return platformTool('@oven', 'bun-', 'bun')
}
