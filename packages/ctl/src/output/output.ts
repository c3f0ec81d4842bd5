import { writeColored } from '@ipfs-cluster/cli-kit'
import type { Io, TextSink } from '@ipfs-cluster/cli-kit'
import { batchesOf } from '@ipfs-cluster/client'
import { jsonForm, textForm } from './form.ts'
import type { Encoding, Form } from './form.ts'
import { paintFor } from './text/paint.ts'
import type { Printer } from './printer.ts'
import { Reasons } from './reasons.ts'

/** Width of a terminal that does not report one. */
const DEFAULT_WIDTH = 80

/** Prints values on standard output in the selected format. */
export class Output {
  readonly encoding: Encoding
  readonly #sink: TextSink
  readonly #form: Form
  /** Errors in the printed values. */
  readonly reasons = new Reasons()

  constructor(sink: TextSink, form: Form, encoding: Encoding) {
    this.encoding = encoding
    this.#sink = sink
    this.#form = form
  }

  get isTable(): boolean {
    return this.encoding === 'table' || this.encoding === 'wide'
  }

  print<T>(printer: Printer<T>, value: T): void {
    this.#write(this.#form.one(printer, value))
    if (this.isTable) return
    for (const reason of printer.reasons?.(value) ?? []) this.reasons.add(reason)
  }

  /** Prints a stream of values: in JSON, a document for each. */
  async printEach<T>(printer: Printer<T>, values: AsyncIterable<T> | Iterable<T>): Promise<void> {
    let isEmpty = true
    for await (const batch of batchesOf(values)) {
      for (const value of batch) this.print(printer, value)
      isEmpty &&= batch.length === 0
    }
    if (isEmpty && (this.isTable || this.encoding === 'csv')) this.printAll(printer, [])
  }

  /** Like {@link printEach}, but shows each value at once, also in formats with a buffer. */
  async printLive<T>(printer: Printer<T>, values: AsyncIterable<T>): Promise<void> {
    for await (const value of values) {
      this.print(printer, value)
      this.flush()
    }
  }

  /** Prints the values of a single response: in JSON, an array. Only for the commands of the Go release that do so. */
  printAll<T>(printer: Printer<T>, values: readonly T[]): void {
    this.#write(this.#form.list(printer, values))
  }

  /** Prints text that does not depend on the format. */
  raw(text: string): void {
    this.#sink.write(text)
  }

  /** Like {@link raw}, for a stream of UTF-8. */
  async rawStream(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const decoder = new TextDecoder()
    for await (const bytes of chunks) this.raw(decoder.decode(bytes, { stream: true }))
    this.raw(decoder.decode())
  }

  /** Prints buffered rows of a table that continues. */
  flush(): void {
    this.#write(this.#form.flush())
  }

  /** Prints buffered values. Call it after errors too. */
  end(): void {
    this.#write(this.#form.end())
  }

  #write(text: string): void {
    if (text !== '') writeColored(this.#sink, text)
  }
}

/** Opens the output in the selected format. */
export async function openOutput(io: Io, encoding: Encoding): Promise<Output> {
  const sink = io.stdout
  if (encoding === 'json') return new Output(sink, jsonForm, encoding)
  if (encoding === 'text') return new Output(sink, textForm(paintFor(io)), encoding)
  if (encoding === 'csv') return new Output(sink, (await import('./csv/form.ts')).csvForm(), encoding)
  const { TableForm } = await import('./table/form.ts')
  const isWide = encoding === 'wide'
  const width = isWide || sink.isTTY !== true ? Infinity : sink.columns || DEFAULT_WIDTH
  return new Output(sink, new TableForm({ width, isWide, paint: paintFor(io) }), encoding)
}
