import type { Logger } from './logger.ts'

const MINUTE = 60_000

/** Maximum length of a line, which may contain text of other peers. */
const MAX_LINE = 1000

/** Characters that end a line or control a terminal. */
const CONTROL = /[\p{Cc}\u2028\u2029]+/gu

/**
 * A logger for events caused by other peers: limits warnings and errors per minute, logs how many were omitted, and
 * removes control characters.
 *
 * @param perMinute - maximum number of lines
 * @param now - monotonic clock in milliseconds
 */
export function limitedLogger(log: Logger, perMinute: number, now: () => number): Logger {
  let since = -Infinity
  let written = 0
  let left = 0
  const limit =
    (write: (message: string) => void) =>
    (message: string): void => {
      if (now() - since >= MINUTE) {
        if (left > 0) log.warn(`${left} similar lines were suppressed`)
        since = now()
        written = 0
        left = 0
      }
      if (written++ < perMinute) write(plainLine(message))
      else left++
    }
  return {
    error: limit((message) => log.error(message)),
    warn: limit((message) => log.warn(message)),
    info: (message) => log.info(plainLine(message)),
    debug: (message) => log.debug(plainLine(message))
  }
}

/** Makes text of other peers safe for a log line. */
export function plainLine(message: string): string {
  return message.replace(CONTROL, ' ').slice(0, MAX_LINE)
}
