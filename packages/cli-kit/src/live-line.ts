import type { TextSink } from './io.ts'
import { writeControl } from './terminal.ts'

/** Milliseconds between two updates of the line. */
const INTERVAL = 100
const CLEAR = '\r\u001b[K'

/** A progress line at the end of a terminal. Not written to files and pipes. */
export class LiveLine {
  readonly #sink: TextSink | undefined
  #isShown = false
  #next = 0

  /** @param sink - ignored unless it is a terminal */
  constructor(sink: TextSink) {
    this.#sink = sink.isTTY === true ? sink : undefined
  }

  /** @param text - called only if the line is updated */
  show(text: () => string): void {
    const now = performance.now()
    if (this.#sink === undefined || now < this.#next) return
    this.#next = now + INTERVAL
    this.#isShown = true
    writeControl(this.#sink, CLEAR)
    this.#sink.write(text())
  }

  /** Removes the line. Must be called before any other output. */
  clear(): void {
    if (this.#isShown && this.#sink !== undefined) writeControl(this.#sink, CLEAR)
    this.#isShown = false
  }
}
