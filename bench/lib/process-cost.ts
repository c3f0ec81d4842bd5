import { readFileSync } from 'node:fs'
import { runProgram } from '../../e2e/harness/process.ts'

const TICKS_PER_SECOND = 100

/** The most memory that a process ever held, in MiB. Linux tells; elsewhere it is 0. */
export function peakMemory(pid: number | undefined): number {
  return Number(/VmHWM:\s+(\d+)/.exec(proc(pid, 'status'))?.[1] ?? 0) / 1024
}

/**
 * Memory of a process and its children, in MiB. `Pss` divides shared pages, such as those of the Node.js executable, among
 * their processes. `RssAnon` omits all mapped files.
 */
export function memory(pid: number | undefined, field: 'Pss' | 'RssAnon' = 'Pss'): number {
  const text = proc(pid, field === 'Pss' ? 'smaps_rollup' : 'status')
  const own = Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(text)?.[1] ?? 0) / 1024
  return childrenOf(pid).reduce((sum, child) => sum + memory(child, field), own)
}

/** Bytes that a process has read from files and sockets, also from the page cache. */
export function bytesRead(pid: number): number {
  return Number(/rchar: (\d+)/.exec(proc(pid, 'io'))?.[1] ?? 0)
}

/** Processes that a process has started. */
export function childrenOf(pid: number | undefined): number[] {
  return proc(pid, `task/${pid}/children`).split(' ').filter(Boolean).map(Number)
}

/** Time that a process has used of all cores; it tells more than speed where others work on the machine too. */
export function cpuSeconds(pid: number | undefined): number {
  const fields = proc(pid, 'stat').split(') ').at(-1)?.split(' ') ?? []
  return (Number(fields[11] ?? 0) + Number(fields[12] ?? 0)) / TICKS_PER_SECOND
}

/** The same for all of these processes together. */
export function cpuOf(processes: readonly { readonly pid: number }[]): number {
  return processes.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0)
}

/**
 * CPU time of a program from its start to its end, in seconds for all runs together.
 *
 * @throws Error with its messages if it fails
 */
export async function cpuOfRuns(command: readonly string[], runs: number): Promise<number> {
  // The shell tells at its end what the programs that it ran have used, in hundredths of a second.
  const script = 'i=$1; shift; while [ $i -gt 0 ]; do "$@" >/dev/null || exit; i=$((i - 1)); done; times'
  const { stdout, stderr } = await runProgram('/bin/sh', ['-c', script, 'sh', String(runs), ...command])
  const times = /\n(\d+)m([\d.]+)s (\d+)m([\d.]+)s\n$/.exec(stdout)
  if (times === null) throw new Error(`${command.join(' ')} failed:\n${stderr}`)
  const [, userMinutes = 0, user = 0, systemMinutes = 0, system = 0] = times.map(Number)
  return 60 * (userMinutes + systemMinutes) + user + system
}

function proc(pid: number | undefined, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8')
  } catch {
    return ''
  }
}
