import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import type { Readable } from 'node:stream'
import { SHARED_ENV } from '../../packages/lib/cli-kit/test-suites/environment.ts'

/** Maximum length of a recorded output. A peer under load may print gigabytes, of which the end is kept. */
const MAX_OUTPUT = 64 << 20

/** Result of a program. */
export interface Outcome {
  stdout: string
  stderr: string
  /** Exit code, or the name of the signal that terminated it. */
  code: number | string
}

/** Options for starting a program. Of the current environment, it inherits only {@link SHARED_ENV}. */
export interface RunOptions {
  env?: Record<string, string>
  cwd?: string
  stdin?: string | Uint8Array
  /** Runs the program as this user and group, which needs root. */
  uid?: number
  /** Command prefix that replaces itself by the program, such as `nsenter`. */
  prefix?: readonly string[]
}

/** Runs a program until it exits. */
export async function runProgram(path: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
  const program = new Program(path, args, options)
  program.child.stdin?.end(options.stdin ?? '')
  const code = await program.exited
  return { stdout: program.stdout, stderr: program.stderr, code }
}

/** A running program with its output. */
export class Program {
  readonly child: ChildProcess
  readonly exited: Promise<number | string>
  #stdout = ''
  #stderr = ''

  constructor(path: string, args: readonly string[], options: RunOptions = {}) {
    const [command = path, ...words] = [...(options.prefix ?? []), path, ...args]
    this.child = spawn(command, words, {
      cwd: options.cwd,
      uid: options.uid,
      gid: options.uid,
      env: { ...SHARED_ENV, ...options.env },
      stdio: ['pipe', 'pipe', 'pipe']
    })
    // Ignore programs that exit without reading their input.
    this.child.stdin?.on('error', () => {})
    collect(this.child.stdout, (text) => (this.#stdout = newest(this.#stdout + text)))
    collect(this.child.stderr, (text) => (this.#stderr = newest(this.#stderr + text)))
    this.exited = new Promise((resolve, reject) => {
      this.child.once('error', reject)
      this.child.once('close', (code, signal) => resolve(code ?? signal ?? 'unknown'))
    })
  }

  get pid(): number {
    if (this.child.pid === undefined) throw new Error('the program did not start')
    return this.child.pid
  }

  get stdout(): string {
    return this.#stdout
  }

  get stderr(): string {
    return this.#stderr
  }

  get running(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null
  }

  /**
   * Waits until standard output or standard error matches the pattern.
   *
   * @throws Error with the output if the program exits first, or after the timeout
   */
  async waitFor(pattern: RegExp, timeoutMs = 60_000): Promise<void> {
    const matches = (): boolean => pattern.test(this.#stdout) || pattern.test(this.#stderr)
    await new Promise<void>((resolve, reject) => {
      const check = (): void => {
        if (matches()) done(resolve)
      }
      const fail = (what: string): void => done(() => reject(new Error(`${what} ${pattern.source}:\n${this.#stderr}`)))
      const ended = (): void => (matches() ? done(resolve) : fail('the program exited before it printed'))
      const timer = setTimeout(() => fail(`in ${timeoutMs} ms the program did not print`), timeoutMs)
      const done = (settle: () => void): void => {
        clearTimeout(timer)
        this.child.stdout?.off('data', check)
        this.child.stderr?.off('data', check)
        this.child.off('close', ended)
        settle()
      }
      this.child.stdout?.on('data', check)
      this.child.stderr?.on('data', check)
      this.child.once('close', ended)
      if (this.running) check()
      else ended()
    })
  }

  /** Sends a signal and waits until the program has exited. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | string> {
    if (this.running) this.child.kill(signal)
    return await this.exited
  }
}

/** Variables without which this machine may not reach the npm registry. */
export function networkEnv(): Record<string, string> {
  const isNeeded = /^(https?_proxy|no_proxy|node_extra_ca_certs)$/i
  return Object.fromEntries(
    Object.entries(process.env).flatMap(([name, value = '']) => (isNeeded.test(name) ? [[name, value]] : []))
  )
}

function collect(stream: Readable | null, take: (text: string) => void): void {
  stream?.setEncoding('utf8').on('data', take)
}

/** Drops the first half of a long text, so that copying is rare. */
function newest(text: string): string {
  return text.length > MAX_OUTPUT ? text.slice(text.length / 2) : text
}
