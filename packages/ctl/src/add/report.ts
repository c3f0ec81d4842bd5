import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import type { Output } from '../output/output.ts'
import { addedPrinter, quietAddedPrinter } from '../output/pin.ts'
import type { Printer } from '../output/printer.ts'
import { countOf, sizeOf } from '../output/text/humanize.ts'
import type { ChangedFile } from '@ipfs-cluster/snapshots/run'

export interface ReportOptions {
  /** Prints only CIDs. */
  readonly quiet: boolean
  /** Prints only the last CID. */
  readonly quieter: boolean
  /** Prints everything at the end; in JSON, as one list. */
  readonly noStream: boolean
}

/** Prints the results of an add. */
export class AddReport {
  readonly #output: Output
  readonly #options: ReportOptions
  readonly #kept: AddedOutput[] = []
  #last: AddedOutput | undefined

  constructor(output: Output, options: ReportOptions) {
    this.#output = output
    this.#options = options
  }

  /** The last result, which is the root. */
  get last(): AddedOutput | undefined {
    return this.#last
  }

  add(added: AddedOutput): void {
    this.#last = added
    if (this.#options.quieter) return
    if (this.#options.noStream) this.#kept.push(added)
    else this.#output.print(this.#printer, added)
  }

  /** Prints the buffered results. Call it after errors too, so that the user sees what was added. */
  finish(): void {
    const last = this.#last
    if (last === undefined || last.cid === null) return
    if (this.#options.noStream) this.#output.printAll(this.#printer, this.#options.quieter ? [last] : this.#kept)
    else if (this.#options.quieter) this.#output.print(this.#printer, last)
  }

  get #printer(): typeof addedPrinter {
    return this.#options.quiet || this.#options.quieter ? quietAddedPrinter : addedPrinter
  }
}

const changePrinter: Printer<ChangedFile> = {
  json: ({ name, bytes }) => ({ name: escapeBytes(name), bytes }),
  text: ({ name, bytes }) => `would upload ${escapeControls(escapeBytes(name))} (${sizeOf(bytes)})\n`
}

/** Prints the result of a dry run. */
export async function reportChanges(
  output: Output,
  stderr: TextSink,
  files: AsyncIterable<ChangedFile>
): Promise<void> {
  const total = { files: 0, bytes: 0 }
  for await (const file of files) {
    output.print(changePrinter, file)
    total.files++
    total.bytes += file.bytes
  }
  output.end()
  stderr.write(`Dry run: ${countOf(total.files, 'file')} with ${sizeOf(total.bytes)} to upload.\n`)
}
