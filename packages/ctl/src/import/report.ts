import { cidToText, escapeControls } from '@ipfs-cluster/api'
import type { Pin, PinResult } from '@ipfs-cluster/api'
import { LiveLine } from '@ipfs-cluster/cli-kit'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import { EXIT } from '../exit-status.ts'
import type { Output } from '../output/output.ts'
import { pinLabel } from '../output/pin.ts'
import type { Printer } from '../output/printer.ts'
import { countOf, sizeOf } from '../output/text/humanize.ts'
import { printWarning } from '../pin/overwritten.ts'

const BAR_WIDTH = 20

/** Maximum number of errors in the JSON summary. Standard error lists all errors. */
const MAX_ERRORS = 100

const VERBS = { added: 'add', updated: 'update', retried: 'retry', pruned: 'prune' } as const

type Action = keyof typeof VERBS

/** See docs/reference/pin-import.md#output. */
type Counts = Record<Action | 'listed' | 'complete' | 'pending' | 'missing' | 'temporary' | 'dropped' | 'bytes', number>

export type NamedPin = Pick<Pin, 'cid' | 'name'>

interface ReportInit {
  readonly label: string
  readonly isDryRun: boolean
  readonly isQuiet: boolean
}

/** The progress, errors and summary of an import. */
export class Report {
  readonly counts: Counts = {
    listed: 0,
    added: 0,
    updated: 0,
    retried: 0,
    pruned: 0,
    complete: 0,
    pending: 0,
    missing: 0,
    temporary: 0,
    dropped: 0,
    bytes: 0
  }
  isListingComplete = true
  /** The exit status, which the first error determines. */
  status = 0
  readonly #output: Output
  readonly #stderr: TextSink
  readonly #init: ReportInit
  readonly #line: LiveLine
  readonly #errors: { cid: string | null; name: string; message: string }[] = []
  #step: { name: string; done: number; total?: number | undefined } = { name: 'Waiting for the peer', done: 0 }

  constructor(output: Output, stderr: TextSink, init: ReportInit) {
    this.#output = output
    this.#stderr = stderr
    this.#init = init
    this.#line = new LiveLine(stderr)
  }

  /** Shows the progress on a terminal while `work` runs. The clock keeps running while a server is slow. */
  async showProgress(work: () => Promise<void>): Promise<void> {
    const start = performance.now()
    const timer = setInterval(() => this.#line.show(() => this.#progressText(performance.now() - start)), 125)
    try {
      await work()
    } finally {
      clearInterval(timer)
      this.#line.clear()
    }
  }

  progress(name: string, done: number, total?: number): void {
    this.#step = { name, done, total }
  }

  /** Counts a change. A dry run also prints it. */
  record(action: Action, { cid, name }: Pin): void {
    this.counts[action]++
    if (!this.#init.isDryRun || this.#init.isQuiet || this.#output.encoding === 'json') return
    this.#line.clear()
    this.#output.raw(`would ${VERBS[action]} ${cidToText(cid)}${name && ` ${escapeControls(name)}`}\n`)
  }

  /** Reports the options of a new pin that the import does not copy, if there are any. */
  drop(pin: NamedPin, options: readonly string[]): void {
    if (options.length === 0) return
    this.counts.dropped++
    this.warn({ ...pin, warning: `${this.#init.isDryRun ? 'would drop' : 'dropped'} ${options.join(' and ')}` })
  }

  /** Prints the warning that the peer has returned with a pin, if any. */
  warn(pin: NamedPin & Pick<PinResult, 'warning'>): void {
    if (pin.warning === undefined || this.#init.isQuiet) return
    this.#line.clear()
    printWarning(this.#stderr, pin)
  }

  fail(message: string, { pin, status = EXIT.refused }: { pin?: NamedPin; status?: number } = {}): void {
    this.status ||= status
    if (this.#errors.length < MAX_ERRORS)
      this.#errors.push({ cid: pin === undefined ? null : cidToText(pin.cid), name: pin?.name ?? '', message })
    this.#line.clear()
    this.#stderr.write(`error : ${escapeControls(pin === undefined ? message : `${pinLabel(pin)}: ${message}`)}\n`)
  }

  printSummary(): void {
    const { label, isDryRun, isQuiet } = this.#init
    if (isQuiet && this.status === 0) return
    const printer: Printer<Counts> = {
      text: (counts) => summaryText(counts, this.#init, this.isListingComplete),
      json: (counts) => ({
        source: label,
        dry_run: isDryRun,
        listing_complete: this.isListingComplete,
        ...counts,
        errors: this.#errors
      })
    }
    this.#output.print(printer, this.counts)
  }

  #progressText(milliseconds: number): string {
    const { name, done, total } = this.#step
    const { bytes } = this.counts
    const seconds = Math.floor(milliseconds / 1000)
    const clock = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`
    if (!total) return `${clock} ${name}${done === 0 ? '' : `: ${countOf(done)}`}`
    const bar = '='.repeat(Math.floor(Math.min(1, done / total) * BAR_WIDTH)).padEnd(BAR_WIDTH)
    return `${clock} ${name} [${bar}] ${done} of ${countOf(total)}${bytes === 0 ? '' : `, ${sizeOf(bytes)}`}`
  }
}

function summaryText(counts: Counts, { label, isDryRun }: ReportInit, isListingComplete: boolean): string {
  const list = (...names: (keyof Counts)[]): string => names.map((name) => `${counts[name]} ${name}`).join(', ')
  const lines = [
    `Source:   ${countOf(counts.listed)} in ${label}${isListingComplete ? '' : ' (incomplete listing)'}`,
    `Changes:  ${list('added', 'updated', 'retried', 'pruned')}${isDryRun ? ' (dry run)' : ''}`,
    counts.bytes > 0 && `Fetched:  ${sizeOf(counts.bytes)}`,
    `Content:  ${list('complete', 'pending', 'missing')}`,
    counts.dropped > 0 && `Dropped:  the expiry, policy or sharding of ${countOf(counts.dropped)}`,
    counts.temporary > 0 &&
      `Warning:  ${countOf(counts.temporary)} already existed with an expiry or for a user, and can disappear.`,
    counts.pending > 0 &&
      !isDryRun &&
      'Keep the source online until no pins are pending. To wait, run again with --wait.'
  ]
  return `${lines.filter((line) => line !== false).join('\n')}\n`
}
