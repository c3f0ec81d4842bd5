import { escapeControls } from '@ipfs-cluster/api'
import type { TextSink } from './io.ts'
import { isAnsiTerminal, writeControl } from './terminal.ts'

/** Milliseconds between two updates of the line. */
const INTERVAL = 100
const CLEAR = '\r\u001b[K'
const CLEAR_ABOVE = '\u001b[A\u001b[K'

/** Milliseconds at the start of a command without progress. A script that captures a terminal gets only the result. */
const DELAY = 1000

/** The time from which a terminal shows progress; Infinity for never. */
const starts = new WeakMap<TextSink, number>()

/**
 * Decides whether and when a command shows progress. Quiet output and JSON are for scripts, which also capture
 * terminals, as with `docker exec -it`.
 *
 * @param flags - the values of the command's flags and of the global options
 */
export function planProgress(sink: TextSink, flags: Readonly<Record<string, unknown>>): void {
  const isForScript = flags.quiet === true || flags.quieter === true || [flags.enc, flags.encoding].includes('json')
  starts.set(sink, isForScript ? Infinity : performance.now() + DELAY)
}

/** True for a terminal, unless the output is for a script. Only then print remarks beside the result. */
export function isWatched(sink: TextSink): boolean {
  return sink.isTTY === true && starts.get(sink) !== Infinity
}

/**
 * A progress line at the end of a terminal, from the time that {@link planProgress} has set. Not written to files, pipes
 * and dumb terminals.
 */
export class LiveLine {
  readonly #sink: TextSink | undefined
  readonly #start: number
  /** The number of lines on the screen. */
  #height = 0
  #next = 0
  /** Shows the last text at the start, since a command that waits may not update it again. */
  #deferred: NodeJS.Timeout | undefined

  /** @param sink - ignored unless it is a terminal */
  constructor(sink: TextSink) {
    this.#sink = isAnsiTerminal(sink) && isWatched(sink) ? sink : undefined
    this.#start = starts.get(sink) ?? 0
  }

  /** False if nothing is ever shown, so that the progress need not be requested. */
  get isVisible(): boolean {
    return this.#sink !== undefined
  }

  /** @param text - returns the line, or several. It is called only for an update */
  show(text: () => string | readonly string[]): void {
    const now = performance.now()
    if (this.#sink === undefined || now < this.#next) return
    clearTimeout(this.#deferred)
    if (now < this.#start) {
      this.#deferred = setTimeout(() => this.show(text), this.#start - now).unref()
      return
    }
    this.#next = now + INTERVAL
    const columns = this.#sink.columns || Infinity
    const lines = [text()].flat().map((line) => clip(escapeControls(line), columns))
    writeControl(this.#sink, erase(this.#height))
    this.#height = lines.length
    this.#sink.write(lines.join('\n'))
  }

  /** Removes the line. Must be called before any other output. */
  clear(): void {
    clearTimeout(this.#deferred)
    if (this.#height > 0 && this.#sink !== undefined) writeControl(this.#sink, erase(this.#height))
    this.#height = 0
  }
}

/** Erases the line of the cursor, and as many above it as a text of this height has. */
function erase(height: number): string {
  return CLEAR + CLEAR_ABOVE.repeat(Math.max(0, height - 1))
}

/**
 * Keeps text on one line, since a wrapped line cannot be cleared. Assumes that all characters beyond ASCII are wide.
 */
function clip(text: string, columns: number): string {
  let used = 0
  let clipped = ''
  for (const character of text) {
    used += character > '~' ? 2 : 1
    if (used >= columns) break
    clipped += character
  }
  return clipped
}
