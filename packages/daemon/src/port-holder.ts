import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { basename } from 'node:path'

/** A process that listens on a port. */
export interface PortHolder {
  readonly pid: number
  /** The program and its arguments. For a script, the Node executable is omitted. */
  readonly command: readonly string[]
  /** Working directory; empty if unknown. */
  readonly directory: string
}

/** State of a listening socket in `/proc/net/tcp`. */
const LISTENING = '0A'

/**
 * Finds the process that listens on a TCP port of this machine.
 *
 * @returns undefined for processes of other users, and on systems other than Linux
 */
export function portHolder(port: number): PortHolder | undefined {
  const sockets = new Set(['/proc/net/tcp', '/proc/net/tcp6'].flatMap((table) => socketsIn(table, port)))
  if (sockets.size === 0) return undefined
  const pid = entriesOf('/proc').find((name) => /^\d+$/.test(name) && hasAny(name, sockets))
  return pid === undefined ? undefined : { pid: Number(pid), ...commandOf(pid) }
}

/**
 * Describes the process for a message: `process 4711 (ipfs, in /home/me)`. Omits the arguments, which may be secret.
 */
export function describeHolder({ pid, command: [program = ''], directory }: PortHolder): string {
  return `process ${pid} (${basename(program)}${directory === '' ? '' : `, in ${directory}`})`
}

/** True if a process was started with an environment variable, given as `NAME=VALUE`. */
export function hasVariable(pid: number, variable: string): boolean {
  const environment = readSystemFile(`/proc/${pid}/environ`)
  return environment.split('\0').includes(variable)
}

/** Sockets that listen on the port, in the form of the links in `/proc/PID/fd`. */
function socketsIn(table: string, port: number): string[] {
  return readSystemFile(table)
    .split('\n')
    .flatMap((line) => {
      const [, local = '', , state, , , , , , inode] = line.trim().split(/\s+/)
      const isMatch = state === LISTENING && Number.parseInt(local.split(':')[1] ?? '', 16) === port
      return isMatch ? [`socket:[${inode}]`] : []
    })
}

function hasAny(pid: string, sockets: ReadonlySet<string>): boolean {
  const directory = `/proc/${pid}/fd`
  return entriesOf(directory).some((fd) => sockets.has(attempt(() => readlinkSync(`${directory}/${fd}`), '')))
}

function commandOf(pid: string): Pick<PortHolder, 'command' | 'directory'> {
  const words = readSystemFile(`/proc/${pid}/cmdline`).split('\0')
  // With `node -e`, the next argument is code instead of a script, so the command is kept whole.
  const isNode = basename(words[0] ?? '') === 'node' && !words.includes('-e')
  const script = isNode ? words.findIndex((word, i) => i > 0 && word !== '' && !word.startsWith('-')) : 0
  return { command: words.slice(Math.max(0, script)), directory: attempt(() => readlinkSync(`/proc/${pid}/cwd`), '') }
}

function entriesOf(directory: string): string[] {
  return attempt(() => readdirSync(directory), [])
}

/** Reads a file in /proc or /sys. The result is empty on systems other than Linux, or if a sandbox hides the file. */
export function readSystemFile(path: string): string {
  return attempt(() => readFileSync(path, 'utf8'), '')
}

/** Ignores errors, because processes may end meanwhile, and the processes of other users are not readable. */
function attempt<T>(read: () => T, fallback: T): T {
  try {
    return read()
  } catch {
    return fallback
  }
}
