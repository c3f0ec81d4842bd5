import type { Logger } from './logger.ts'

/** Milliseconds after which a summary is logged. */
const INTERVAL = 60_000

/** Maximum number of lines of one kind that are logged per interval. Further lines are counted. */
const LINES_PER_KIND = 10

export interface BurstLogInit {
  log: Logger
  /**
   * Returns text to append to the summary, for example the remaining work.
   *
   * @default nothing
   */
  rest?: () => string
  /**
   * Milliseconds between summaries.
   *
   * @default 60_000
   */
  interval?: number
}

/**
 * Logs events that are usually rare but may come by the hundred thousand: each on its own line while they are few,
 * otherwise a summary per minute, with the single lines at debug level.
 *
 * @example
 * const pins = new BurstLog({ log })
 * pins.info('pinned', `pinned ${cid}`)
 * // after a minute with many of them: 12,000 pinned in the last minute
 */
export class BurstLog {
  readonly #init: BurstLogInit
  readonly #counts = new Map<string, number>()
  #timer: NodeJS.Timeout | undefined

  constructor(init: BurstLogInit) {
    this.#init = init
  }

  /** @param kind - groups lines, and follows their number in the summary; there must be few kinds */
  info(kind: string, message: string): void {
    this.#write('info', kind, message)
  }

  warn(kind: string, message: string): void {
    this.#write('warn', kind, message)
  }

  /** Logs an event that matters only in large numbers. */
  debug(kind: string, message: string): void {
    this.#write('debug', kind, message)
  }

  /** Logs the summary now. */
  flush(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const counts = [...this.#counts]
    this.#counts.clear()
    if (counts.every(([, count]) => count <= LINES_PER_KIND)) return
    const { log, rest = () => '' } = this.#init
    const numbers = counts.map(([kind, count]) => `${count.toLocaleString('en')} ${kind}`)
    log.info(`${numbers.join(', ')} in the last minute${rest()}`)
  }

  #write(level: 'debug' | 'info' | 'warn', kind: string, message: string): void {
    const count = (this.#counts.get(kind) ?? 0) + 1
    this.#counts.set(kind, count)
    this.#init.log[count <= LINES_PER_KIND ? level : 'debug'](message)
    this.#timer ??= setTimeout(() => this.flush(), this.#init.interval ?? INTERVAL).unref()
  }
}
