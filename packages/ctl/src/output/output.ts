import type { Io, TextSink } from '@ipfs-cluster/cli-kit'
import { TERMINAL_WIDTH } from './text/columns.ts'
import { jsonForm, textForm } from './form.ts'
import type { Encoding, Form } from './form.ts'
import { paintFor } from './text/paint.ts'
import type { Printer } from './printer.ts'
import { Reasons } from './reasons.ts'

/** Prints values on standard output in the selected format. */
export class Output {
  readonly encoding: Encoding
  /** True if peers are shown by name instead of by ID, to save width on a terminal. */
  readonly isNarrow: boolean
  readonly #sink: TextSink
  readonly #form: Form
  /** Errors in the printed values. */
  readonly reasons = new Reasons()

  constructor(sink: TextSink, form: Form, { encoding, isNarrow = false }: { encoding: Encoding; isNarrow?: boolean }) {
    this.encoding = encoding
    this.isNarrow = isNarrow
    this.#sink = sink
    this.#form = form
  }

  get isTable(): boolean {
    return this.encoding === 'table' || this.encoding === 'wide'
  }

  print<T>(printer: Printer<T>, value: T): void {
    this.#write(this.#form.one(printer, value))
    for (const reason of printer.reasons?.(value) ?? []) this.reasons.add(reason)
  }

  /** Prints a stream of values: in JSON, a document for each. */
  async printEach<T>(printer: Printer<T>, values: AsyncIterable<T>): Promise<void> {
    for await (const value of values) this.print(printer, value)
  }

  /** Like {@link printEach}, but shows each value at once, also in formats with a buffer. */
  async printLive<T>(printer: Printer<T>, values: AsyncIterable<T>): Promise<void> {
    for await (const value of values) {
      this.print(printer, value)
      this.#write(this.#form.flush())
    }
  }

  /** Prints the values of a single response: in JSON, a list. */
  printAll<T>(printer: Printer<T>, values: readonly T[]): void {
    this.#write(this.#form.list(printer, values))
  }

  /** Prints text that does not depend on the format. */
  raw(text: string): void {
    this.#sink.write(text)
  }

  /** Prints buffered values. Call it after errors too. */
  end(): void {
    this.#write(this.#form.end())
  }

  #write(text: string): void {
    if (text !== '') this.#sink.write(text)
  }
}

/** Opens the output in the selected format. */
export async function openOutput(io: Io, encoding: Encoding): Promise<Output> {
  const sink = io.stdout
  if (encoding === 'json') return new Output(sink, jsonForm, { encoding })
  if (encoding === 'text') return new Output(sink, textForm(paintFor(io)), { encoding })
  const { TableForm } = await import('./table-form.ts')
  const isNarrow = encoding === 'table' && io.stdout.isTTY === true
  const width = isNarrow ? (io.stdout.columns ?? TERMINAL_WIDTH) : undefined
  return new Output(sink, new TableForm(width), { encoding, isNarrow })
}
