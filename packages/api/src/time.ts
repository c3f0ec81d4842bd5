import { formatRfc3339, localOffsetMinutes, parseRfc3339 } from './rfc3339.ts'

/** Seconds between 0001-01-01T00:00:00Z, the zero time of the Go release, and the Unix epoch. */
const ZERO_SECONDS = -62135596800

const ZERO_TEXT = '0001-01-01T00:00:00Z'

/**
 * A point in time with nanoseconds and a UTC offset. JavaScript's Date stores neither, but clients see both: a new
 * timestamp includes nanoseconds, and `expire_at` keeps the offset that the user gave.
 */
export class Time {
  /** The time that stands for "not set": `0001-01-01T00:00:00Z`. */
  static readonly ZERO: Time = new Time(ZERO_SECONDS, 0, 0)

  /** Seconds since the Unix epoch, whole, negative before 1970. */
  readonly seconds: number
  /** Nanoseconds within the second, 0 to 999,999,999. */
  readonly nanoseconds: number
  /** UTC offset of the text form, in minutes east. Undefined selects the local time zone. */
  readonly offsetMinutes: number | undefined

  constructor(seconds: number, nanoseconds: number = 0, offsetMinutes?: number) {
    this.seconds = seconds
    this.nanoseconds = nanoseconds
    this.offsetMinutes = offsetMinutes
  }

  /** True if this is the time that stands for "not set". */
  get isZero(): boolean {
    return this.seconds === ZERO_SECONDS && this.nanoseconds === 0
  }

  /**
   * The current time in the local time zone. Strictly increasing over calls, unless the system clock is set back by
   * more than a second.
   */
  static now(): Time {
    // Date.now() follows changes of the system clock; performance.now() only adds the digits below the millisecond.
    const now = Date.now()
    let seconds = Math.floor(now / 1000)
    let nanoseconds = (now - seconds * 1000) * 1e6 + Math.floor((performance.now() % 1) * 1e6)
    const ahead = (lastSeconds - seconds) * 1e9 + lastNanoseconds - nanoseconds
    if (ahead >= 0 && ahead < 1e9) {
      const next = lastNanoseconds + 1
      seconds = next < 1e9 ? lastSeconds : lastSeconds + 1
      nanoseconds = next < 1e9 ? next : 0
    }
    lastSeconds = seconds
    lastNanoseconds = nanoseconds
    return new Time(seconds, nanoseconds)
  }

  static fromUnixNanoseconds(nanoseconds: bigint): Time {
    let seconds = nanoseconds / 1_000_000_000n
    let rest = nanoseconds % 1_000_000_000n
    if (rest < 0n) {
      rest += 1_000_000_000n
      seconds -= 1n
    }
    return new Time(Number(seconds), Number(rest))
  }

  static fromDate(date: Date): Time {
    return Time.fromUnixNanoseconds(BigInt(date.getTime()) * 1_000_000n)
  }

  /**
   * Reads RFC 3339, with or without a fraction; digits below a nanosecond are dropped.
   *
   * @throws SyntaxError if the text is not a valid time, with the message of Go's `time.Parse`
   */
  static parse(text: string): Time {
    // Nearly every pin has the zero time as its expiry.
    if (text === ZERO_TEXT) return Time.ZERO
    const { seconds, nanoseconds, offsetMinutes } = parseRfc3339(text)
    return new Time(seconds, nanoseconds, offsetMinutes)
  }

  /** Whole milliseconds since the Unix epoch, as Date counts. */
  toMilliseconds(): number {
    return this.seconds * 1000 + Math.floor(this.nanoseconds / 1e6)
  }

  toUnixNanoseconds(): bigint {
    return BigInt(this.seconds) * 1_000_000_000n + BigInt(this.nanoseconds)
  }

  /** Truncates the time to whole seconds, which is the precision of the stored state. */
  truncate(): Time {
    return new Time(this.seconds, 0, this.offsetMinutes)
  }

  /**
   * RFC 3339 without trailing zeros in the fraction, like Go's `time.RFC3339Nano`. Years outside 0 to 9999 are clamped:
   * a stored pin may contain any number, and must not break a listing.
   */
  toString(): string {
    if (this.isZero) return ZERO_TEXT
    return formatRfc3339(this.seconds, this.nanoseconds, this.offsetMinutes ?? localOffsetMinutes(this.seconds))
  }

  toJSON(): string {
    return this.toString()
  }
}

let lastSeconds = 0
let lastNanoseconds = 0
