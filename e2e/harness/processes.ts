import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

/** IDs of processes whose command line or environment contains a directory, such as those of a peer. */
export function processesIn(directory: string): number[] {
  // Without /proc, only command lines can be searched.
  if (process.platform !== 'linux') return pgrep('-f', directory)
  return allProcesses().filter(
    (pid) => pid !== process.pid && ['cmdline', 'environ'].some((file) => readProc(pid, file).includes(directory))
  )
}

/**
 * ID of the first child of a process, such as the embedded IPFS node of a peer.
 *
 * @throws Error if it has no child
 */
export function childOf(parent: number): number {
  const [child] =
    process.platform === 'linux'
      ? allProcesses().filter((pid) => readProc(pid, 'status').includes(`\nPPid:\t${parent}\n`))
      : pgrep('-P', String(parent))
  if (child === undefined) throw new Error(`process ${parent} has no child`)
  return child
}

/** Waits until all processes of a directory have exited. */
export async function allEnded(directory: string): Promise<void> {
  while (processesIn(directory).length > 0) await sleep(20)
}

/** Kills all processes of a directory, like a power failure. */
export async function killAllIn(directory: string): Promise<void> {
  for (const pid of processesIn(directory)) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // It has exited meanwhile, like children of a killed process.
    }
  }
  await allEnded(directory)
}

function allProcesses(): number[] {
  return readdirSync('/proc').map(Number).filter(Number.isInteger)
}

/** Empty if the process has exited or belongs to another user. */
function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8')
  } catch {
    return ''
  }
}

function pgrep(...args: string[]): number[] {
  return spawnSync('pgrep', args, { encoding: 'utf8' }).stdout.split('\n').filter(Boolean).map(Number)
}
