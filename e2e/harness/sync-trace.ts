import { readFileSync, statSync } from 'node:fs'

const ESCAPES: Record<string, string> = { f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

/** A write or a sync. */
export interface Call {
  readonly isSync: boolean
  /** Path of the file, or a socket such as `TCP:[127.0.0.1:9094->127.0.0.1:50000]`. */
  readonly target: string
  /** Written bytes, one for each character. */
  readonly data: string
  /** Line of the trace in which the call starts. */
  readonly start: number
  /** Line in which it succeeds; infinite if it is still running or has failed. */
  end: number
}

/** Records the writes and syncs of a program and its children with strace. */
export class SyncTrace {
  readonly #file: string

  constructor(file: string) {
    this.#file = file
  }

  /**
   * Command prefix for the program.
   *
   * @param delay - milliseconds added to each sync, so that a response that does not wait for one overtakes it
   */
  wrapper(delay: number): string[] {
    const calls = 'trace=openat,write,writev,pwrite64,pwritev,fsync,fdatasync'
    const flags = `-D -f --seccomp-bpf -yy -x -s 65536 -e ${calls} -e inject=fsync,fdatasync:delay_enter=${delay}ms`
    return ['strace', ...flags.split(' '), '-o', this.#file]
  }

  /** Returns a function that lists the calls from now on. strace records a call before it lets the thread continue. */
  record(): () => Call[] {
    const { size } = statSync(this.#file)
    return () => parse(readFileSync(this.#file).toString('latin1', size))
  }
}

/**
 * Data that would survive a power failure at a line of the trace, by path: it was written before the start of a sync of
 * its file, and that sync has completed. A synced directory has an empty entry.
 */
export function durableAt(calls: readonly Call[], line: number): Map<string, string> {
  const durable = new Map<string, string>()
  for (const sync of calls.filter(({ isSync, end }) => isSync && end < line)) {
    const writes = calls.filter(({ target, end }) => target === sync.target && end < sync.start)
    durable.set(sync.target, writes.map(({ data }) => data).join(''))
  }
  return durable
}

function parse(trace: string): Call[] {
  const calls: Call[] = []
  const running = new Map<string, Call | undefined>()
  /** Files whose latest open had `O_DSYNC`. */
  const synced = new Set<string>()
  for (const [index, line] of trace.split('\n').entries()) {
    const [, thread = '', name, target = '', rest = ''] = /^(\d+) +(?:(\w+)\(\d+<(.*?)>(?=[,) ]))?(.*)/.exec(line) ?? []
    const [, opened, flags = ''] = / openat\(.*?, "(.*)", (O_[\w|]+)/.exec(line) ?? []
    if (opened !== undefined) synced[flags.includes('O_DSYNC') ? 'add' : 'delete'](decode(opened))
    if (name !== undefined) {
      const data = Array.from(rest.matchAll(/"((?:[^"\\]|\\.)*)"/g), ([, text = '']) => decode(text)).join('')
      const call = { isSync: name.endsWith('sync'), target: decode(target), data, start: index, end: Infinity }
      // Such a write is its own sync.
      const parts = synced.has(call.target)
        ? [
            { ...call, end: index - 1 },
            { ...call, isSync: true, data: '' }
          ]
        : [call]
      calls.push(...parts)
      running.set(thread, parts.at(-1))
    }
    if (rest.endsWith('<unfinished ...>')) continue
    const call = running.get(thread)
    if (call !== undefined && /\) += \d+( \(DELAYED\))?$/.test(rest)) call.end = index
    running.delete(thread)
  }
  return calls
}

function decode(text: string): string {
  return text.replaceAll(/\\(x..|.)/g, (_, code: string) =>
    code.length === 3 ? String.fromCodePoint(Number.parseInt(code.slice(1), 16)) : (ESCAPES[code] ?? code)
  )
}
