const WIDTH = 32

/** Milliseconds between two lines if the output is not a terminal. */
const LINE_INTERVAL = 500

/** Milliseconds without progress after which the line is printed again, to show that the program is running. */
const REFRESH_INTERVAL = 1500

/** A progress bar. Prints separate lines if the output is not a terminal. */
export class ProgressBar implements Disposable {
  readonly #total: number
  readonly #stream: NodeJS.WriteStream
  readonly #started = performance.now()
  readonly #timer = setInterval(() => this.#draw(), REFRESH_INTERVAL).unref()
  #done = 0
  #drawn = -1
  #drawnAt = performance.now()

  constructor(total: number, stream: NodeJS.WriteStream = process.stdout) {
    this.#total = total
    this.#stream = stream
    if (canRedraw(stream)) this.#draw()
  }

  add(bytes: number): void {
    this.set(this.#done + bytes)
  }

  /** Sets the total progress. */
  set(bytes: number): void {
    this.#done = Math.min(bytes, this.#total)
    const isDue = canRedraw(this.#stream) || performance.now() - this.#drawnAt > LINE_INTERVAL
    if (isDue && this.#step !== this.#drawn) this.#draw()
  }

  finish(): void {
    this.#done = this.#total
    if (this.#step !== this.#drawn) this.#draw()
    if (canRedraw(this.#stream)) this.#stream.write('\n')
    this[Symbol.dispose]()
  }

  /** Must also be called if the work fails. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  /** Progress in steps of 0.5 %. Smaller changes are not drawn. */
  get #step(): number {
    return Math.floor(this.#share * 200)
  }

  get #share(): number {
    return this.#total === 0 ? 1 : this.#done / this.#total
  }

  #draw(): void {
    this.#drawn = this.#step
    this.#drawnAt = performance.now()
    this.#timer.refresh()
    const filled = Math.round(this.#share * WIDTH)
    const rate = this.#done / Math.max(0.001, (performance.now() - this.#started) / 1000)
    const percent = String(Math.floor(this.#share * 100)).padStart(3)
    const bar = `  [${'#'.repeat(filled)}${'.'.repeat(WIDTH - filled)}] ${percent} %`
    const line = `${bar}  ${formatBytes(this.#done)} of ${formatBytes(this.#total)}, ${formatBytes(rate)}/s`
    this.#stream.write(canRedraw(this.#stream) ? `\r\x1b[K${line}` : `${line}\n`)
  }
}

/**
 * Waits for a promise and prints its description and duration at intervals. On a terminal, this is a single line, which
 * is removed at the end.
 */
export async function withStatusLine<T>(
  work: Promise<T>,
  describe: () => string,
  stream: NodeJS.WriteStream = process.stdout
): Promise<T> {
  const started = performance.now()
  const timer = setInterval(() => {
    const line = `  ${describe()} (${Math.round((performance.now() - started) / 1000)} s)`
    stream.write(canRedraw(stream) ? `\r\x1b[K${line}` : `${line}\n`)
  }, REFRESH_INTERVAL)
  try {
    return await work
  } finally {
    clearInterval(timer)
    if (canRedraw(stream)) stream.write('\r\x1b[K')
  }
}

/** Formats a size with decimal units. */
export function formatBytes(bytes: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB']
  let value = bytes
  let unit = 0
  while (value >= 999.5 && unit < units.length - 1) {
    value /= 1000
    unit++
  }
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${units[unit] ?? ''}`
}

function canRedraw(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY && process.env.TERM !== 'dumb'
}
