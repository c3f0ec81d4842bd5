import type { Io } from './io.ts'

const ATTEMPTS = 3

/** Longest answer in bytes; longer lines are split. */
const MAX_ANSWER = 64 * 1024

/**
 * Asks on standard output and reads answers from standard input, line by line. The rest of the input stays readable.
 */
export class Prompt implements Disposable {
  readonly #io: Pick<Io, 'stdin' | 'stdout'>
  #pieces: AsyncIterator<string | Buffer> | undefined
  /** Input that was read but not used yet. */
  #pending: Buffer = Buffer.alloc(0)

  constructor(io: Pick<Io, 'stdin' | 'stdout'>) {
    this.#io = io
  }

  /** Returns a line; empty at the end of the input. */
  async ask(question: string): Promise<string> {
    this.#io.stdout.write(question)
    return this.#nextLine()
  }

  /**
   * Asks a yes-or-no question. Repeats it for anything but `y`, `Y`, `n` and `N`, up to three times in all; an empty
   * answer means no. As in the Go release, an empty line repeats the previous answer.
   */
  async confirm(question: string): Promise<boolean> {
    let answer = ''
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const [word] = (await this.ask(`${question} `)).trim().split(/\s+/)
      if (word !== undefined && word !== '') answer = word
      if (answer === 'y' || answer === 'Y') return true
      if (answer === 'n' || answer === 'N' || answer === '') return false
      this.#io.stdout.write("Please press either 'y' or 'n'\n")
    }
    return false
  }

  /** The rest of the input, not decoded. */
  async *rest(): AsyncGenerator<Uint8Array> {
    for (;;) {
      if (this.#pending.length > 0) yield this.#pending
      this.#pending = Buffer.alloc(0)
      if (!(await this.#readOn())) return
    }
  }

  [Symbol.dispose](): void {
    this.#io.stdin.pause()
  }

  async #nextLine(): Promise<string> {
    for (;;) {
      const end = this.#pending.indexOf('\n')
      if (end === -1 && this.#pending.length < MAX_ANSWER && (await this.#readOn())) continue
      const line = end === -1 ? this.#pending : this.#pending.subarray(0, end)
      this.#pending = end === -1 ? Buffer.alloc(0) : this.#pending.subarray(end + 1)
      return line.toString()
    }
  }

  /** @returns false at the end of the input */
  async #readOn(): Promise<boolean> {
    this.#pieces ??= this.#io.stdin[Symbol.asyncIterator]()
    const next = await this.#pieces.next()
    if (next.done !== true) this.#pending = Buffer.concat([this.#pending, Buffer.from(next.value)])
    return next.done !== true
  }
}
