import { PassThrough } from 'node:stream'
import type { Io, TextSink } from '../../src/index.ts'
import type { Outcome } from './differences.ts'

/** Standard input of a program, and whether its streams are a terminal. */
export interface Terminal {
  stdin?: string
  isTTY?: boolean
  columns?: number
}

/** Runs a program with these arguments. */
export type RunHere = (
  argv: readonly string[],
  env?: Readonly<Record<string, string>>,
  terminal?: Terminal
) => Promise<Outcome>

/** Runs a program within this process, with its own streams and environment. */
export function inProcess(run: (argv: readonly string[], io: Io) => Promise<number>): RunHere {
  return async (argv, env = {}, { stdin = '', isTTY = false, columns } = {}) => {
    const stdout = new Memory(isTTY, columns)
    const stderr = new Memory(isTTY, columns)
    const input = Object.assign(new PassThrough().end(stdin), { isTTY })
    const status = await run(argv, { env, stdin: input, stdout, stderr })
    return { status, stdout: stdout.text, stderr: stderr.text }
  }
}

class Memory implements TextSink {
  readonly isTTY: boolean
  readonly columns: number | undefined
  text = ''

  constructor(isTTY: boolean, columns: number | undefined) {
    this.columns = columns
    this.isTTY = isTTY
  }

  write(text: string): void {
    this.text += text
  }

  writeBytes(bytes: Uint8Array): void {
    this.text += Buffer.from(bytes).toString()
  }
}
