import { escapeControls } from '@ipfs-cluster/api'
import type { TextSink } from './io.ts'
import { isAnsiTerminal, writeControl } from './terminal.ts'

/** Milliseconds between two updates of the line. */
const INTERVAL = 100
const CLEAR = '\r\u001b[K'

/** A progress line at the end of a terminal. Not written to files, pipes and dumb terminals. */
export class LiveLine {
  readonly #sink: TextSink | undefined
  #isShown = false
  #next = 0

  /** @param sink - ignored unless it is a terminal */
  constructor(sink: TextSink) {
    this.#sink = isAnsiTerminal(sink) ? sink : undefined
  }

  /** @param text - called only if the line is updated */
  show(text: () => string): void {
    const now = performance.now()
    if (this.#sink === undefined || now < this.#next) return
    this.#next = now + INTERVAL
    this.#isShown = true
    writeControl(this.#sink, CLEAR)
    this.#sink.write(clip(escapeControls(text()), this.#sink.columns || Infinity))
  }

  /** Removes the line. Must be called before any other output. */
  clear(): void {
    if (this.#isShown && this.#sink !== undefined) writeControl(this.#sink, CLEAR)
    this.#isShown = false
  }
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
