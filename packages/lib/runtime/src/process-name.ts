import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { plainLine } from './logging/limited-logger.ts'

/** Index of `arg_start` among the fields of `/proc/PID/stat` that follow the name: proc_pid_stat(5). */
const ARG_START = 45

/** Describes a process of this machine: `process 812 (ipfs-cluster-service daemon)`. */
export async function processName(pid: string): Promise<string> {
  const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  return `process ${pid} (${plainLine(command.replace(/\0+/g, ' ')).trim()})`
}

/**
 * Replaces the name and command line of Node so that the process looks like a native program to `ps`, `pgrep`, `pidof`
 * and `killall`.
 */
export function setCommandLine(program: string, args: readonly string[]): void {
  // An executable that Bun has compiled has its own name.
  if (process.versions['bun'] !== undefined) return
  const words = [program, ...args]
  process.title = words.join(' ')
  if (process.platform !== 'linux' || args.length === 0) return
  try {
    replaceTitle(Buffer.from(process.title), Buffer.from(words.join('\0')))
  } catch {
    // The error is ignored: a sandbox can hide the files in /proc, and `ps` and `pgrep` still find the title.
  }
}

/**
 * `pidof` and `killall` compare the first argument with the name of the program, but a title is a single argument, and
 * cannot contain the null bytes that separate arguments. So this writes them to the memory that the kernel reports.
 */
function replaceTitle(title: Buffer, replacement: Buffer): void {
  const stat = readFileSync('/proc/self/stat', 'utf8')
  const address = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[ARG_START])
  const memory = openSync('/proc/self/mem', 'r+')
  try {
    const found = Buffer.alloc(replacement.length)
    readSync(memory, found, 0, found.length, address)
    if (found.equals(title)) writeSync(memory, replacement, 0, replacement.length, address)
  } finally {
    closeSync(memory)
  }
}
