import { join } from 'node:path'
import { root } from '../../scripts/lib/project.ts'
import { temporaryDirectory } from './directory.ts'
import type { Machine } from './machines.ts'
import { Program } from './process.ts'

/** First character of lines for the harness, to distinguish them from the output of commands. */
const MARKER = '\x1e'

export interface TerminalOptions {
  /** Name of the machine. */
  name: string
  /** Environment variables of all processes on the machine. */
  env?: Readonly<Record<string, string>>
  /** Directories of the host that the machine can read, in addition to this repository. */
  shared?: readonly string[]
}

/** Result of commands. */
export interface Transcript {
  /** Standard output and standard error, as in a terminal. */
  output: string
  /** Failed commands, each with its exit status. */
  failures: string[]
}

/**
 * A root shell on a simulated machine with its own host name, files and processes. Disposing kills the processes and
 * discards the files.
 */
export class Terminal implements AsyncDisposable {
  readonly #directory = temporaryDirectory()
  readonly #shell: Program
  #count = 0

  constructor({ namespace }: Machine, { name, env = {}, shared = [] }: TerminalOptions) {
    const script = join(import.meta.dirname, 'programs/machine.sh')
    const spaces = ['--mount', '--uts', '--pid', '--fork', '--kill-child']
    const variables = Object.entries(env).map((pair) => pair.join('='))
    const args = [this.#directory.path, name, [root, ...shared].join(':'), ...variables]
    this.#shell = new Program('unshare', [...spaces, 'sh', script, ...args], { prefix: namespace.prefix })
    this.#type(`exec 9>&1; set -E -o pipefail; trap 'echo "${MARKER}$BASH_COMMAND: $?" >&9' ERR; cd`)
  }

  /**
   * Runs commands in the shell.
   *
   * @throws Error with the commands and their output, if they do not end
   */
  async run(commands: string, timeoutMs = 120_000): Promise<Transcript> {
    const end = `${MARKER}end ${++this.#count}`
    const start = this.#shell.stdout.length
    this.#type(`{ ${commands}\n} < /dev/null 2>&1\necho '${end}'`)
    await this.#shell.waitFor(new RegExp(`^${end}$`, 'm'), timeoutMs).catch((cause: unknown) => {
      throw new Error(`these commands did not end:\n${commands}\n\noutput\n${this.#shell.stdout.slice(start)}`, {
        cause
      })
    })
    const lines = this.#shell.stdout.slice(start).split('\n').slice(0, -2)
    return {
      output: lines.filter((line) => !line.startsWith(MARKER)).join('\n'),
      failures: lines.filter((line) => line.startsWith(MARKER)).map((line) => line.slice(1))
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#shell.stop('SIGKILL')
    this.#directory[Symbol.dispose]()
  }

  #type(text: string): void {
    this.#shell.child.stdin?.write(`${text}\n`)
  }
}
