import { goQuote } from './go-values.ts'

const DAY = 86_400
const ZERO = 0x30
const LAYOUT = '2006-01-02T15:04:05Z07:00'

/** The first and the last second with a four-digit year, in seconds since the Unix epoch. */
const FIRST_SECOND = -62_167_219_200
const LAST_SECOND = 253_402_300_799

/** Number of cached dates: about three years of days. */
const DATES_KEPT = 1024

/** Seconds for which a UTC offset is cached: no time zone changes within a quarter of an hour. */
const QUARTER = 900

let quarterOfOffset = Number.NaN
let offsetOfQuarter = 0

/** UTC offset of the local time zone at a time, in minutes east. */
export function localOffsetMinutes(seconds: number): number {
  const quarter = Math.floor(seconds / QUARTER)
  if (quarter !== quarterOfOffset) {
    offsetOfQuarter = 0 - new Date(Math.min(seconds, LAST_SECOND) * 1000).getTimezoneOffset()
    quarterOfOffset = quarter
  }
  return offsetOfQuarter
}

/** Formats a time with arithmetic, which is ten times as fast as `Date.toISOString`. That matters in long listings. */
export function formatRfc3339(seconds: number, nanoseconds: number, offsetMinutes: number): string {
  const local = Math.min(Math.max(seconds + offsetMinutes * 60, FIRST_SECOND), LAST_SECOND)
  const day = Math.floor(local / DAY)
  const second = local - day * DAY
  const clock = `${two(Math.floor(second / 3600))}:${two(Math.floor(second / 60) % 60)}:${two(second % 60)}`
  const fraction = nanoseconds === 0 ? '' : `.${nineDigits(nanoseconds).replace(/0+$/, '')}`
  return `${dateOfDay(day)}T${clock}${fraction}${formatOffset(offsetMinutes)}`
}

/** Cached dates, indexed by the day modulo the size of the cache. A listing usually covers few distinct days. */
const dates = new Array<{ day: number; text: string } | undefined>(DATES_KEPT).fill(undefined)

function dateOfDay(day: number): string {
  const slot = Math.abs(day) % DATES_KEPT
  const known = dates[slot]
  if (known?.day === day) return known.text
  const text = formatDate(day)
  dates[slot] = { day, text }
  return text
}

/** Year, month and day of a day since the Unix epoch, in the proleptic Gregorian calendar (years start in March). */
function formatDate(day: number): string {
  const shifted = day + 719_468
  const era = Math.floor(shifted / 146_097)
  const dayOfEra = shifted - era * 146_097
  const yearOfEra = Math.floor(
    (dayOfEra - Math.floor(dayOfEra / 1460) + Math.floor(dayOfEra / 36_524) - Math.floor(dayOfEra / 146_096)) / 365
  )
  const dayOfYear = dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100))
  const march = Math.floor((5 * dayOfYear + 2) / 153)
  const month = march < 10 ? march + 3 : march - 9
  const year = era * 400 + yearOfEra + (month <= 2 ? 1 : 0)
  return `${String(year).padStart(4, '0')}-${two(month)}-${two(dayOfYear - Math.floor((153 * march + 2) / 5) + 1)}`
}

function formatOffset(minutes: number): string {
  if (minutes === 0) return 'Z'
  const absolute = Math.abs(minutes)
  return `${minutes < 0 ? '-' : '+'}${two(Math.floor(absolute / 60))}:${two(absolute % 60)}`
}

/** Texts of the numbers below 100, made on first use. */
const twoDigits = new Array<string | undefined>(100).fill(undefined)

function two(value: number): string {
  return (twoDigits[value] ??= String(value).padStart(2, '0'))
}

/** Texts of the numbers below 1000, made on first use. */
const threeDigits = new Array<string | undefined>(1000).fill(undefined)

function three(value: number): string {
  return (threeDigits[value] ??= String(value).padStart(3, '0'))
}

/**
 * Formats nine digits from cached strings. V8 caches the text of each converted number until only a full garbage
 * collection frees it, which took 25 MB for a list of 800,000 times.
 */
function nineDigits(value: number): string {
  return three(Math.floor(value / 1e6)) + three(Math.floor(value / 1000) % 1000) + three(value % 1000)
}

const WELL_FORMED = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/

/** Position of the first digit of a fraction of seconds. */
const FRACTION = 20

/**
 * Reads RFC 3339 as strictly as Go does.
 *
 * @throws SyntaxError if the text is not a valid time, with the message of Go's `time.Parse`
 */
export function parseRfc3339(text: string): { seconds: number; nanoseconds: number; offsetMinutes: number } {
  if (!WELL_FORMED.test(text)) throwMalformed(text)
  const zoneStart = text.length - (text.endsWith('Z') ? 1 : '+00:00'.length)
  const offsetMinutes = parseOffset(text.slice(zoneStart))
  const fraction = text.slice(FRACTION, zoneStart)
  const nanoseconds = fraction === '' ? 0 : Number(fraction.slice(0, 9).padEnd(9, '0'))
  return { seconds: localSeconds(text) - offsetMinutes * 60, nanoseconds, offsetMinutes }
}

/** Reads digits in place, without substrings: imports and long listings parse millions of times. */
function localSeconds(text: string): number {
  const year = twoDigitsAt(text, 0) * 100 + twoDigitsAt(text, 2)
  const month = twoDigitsAt(text, 5)
  const day = twoDigitsAt(text, 8)
  const hour = twoDigitsAt(text, 11)
  const minute = twoDigitsAt(text, 14)
  const second = twoDigitsAt(text, 17)
  if (month < 1 || month > 12) throw outOfRange(text, 'month')
  if (hour > 23) throw outOfRange(text, 'hour')
  if (minute > 59) throw outOfRange(text, 'minute')
  if (second > 59) throw outOfRange(text, 'second')
  const days = dayOfDate(year, month, day)
  if (day < 1 || days >= dayOfDate(year, month + 1, 1)) throw outOfRange(text, 'day')
  return days * DAY + hour * 3600 + minute * 60 + second
}

function twoDigitsAt(text: string, index: number): number {
  return (text.charCodeAt(index) - ZERO) * 10 + text.charCodeAt(index + 1) - ZERO
}

function outOfRange(text: string, part: string): SyntaxError {
  return new SyntaxError(`parsing time ${goQuote(text)}: ${part} out of range`)
}

/** The inverse of `dateOfDay`; a month of 13 is the next January. */
function dayOfDate(year: number, month: number, day: number): number {
  const months = month + 9
  const yearFromMarch = year + Math.floor(months / 12) - 1
  const era = Math.floor(yearFromMarch / 400)
  const yearOfEra = yearFromMarch - era * 400
  const dayOfYear = Math.floor((153 * (months % 12) + 2) / 5) + day - 1
  return era * 146_097 + yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear - 719_468
}

/** Parts of an RFC 3339 time in order, with their names in Go's layout. */
function partsOfTime(): readonly (readonly [element: string, form: RegExp])[] {
  return [
    ['2006', /^\d{4}/],
    ['-', /^-/],
    ['01', /^\d{2}/],
    ['-', /^-/],
    ['02', /^\d{2}/],
    ['T', /^T/],
    ['15', /^\d{2}/],
    [':', /^:/],
    ['04', /^\d{2}/],
    [':', /^:/],
    ['05', /^\d{2}(?:\.\d+)?/],
    ['Z07:00', /^(?:Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)/]
  ]
}

/** Throws an error that names the first malformed part. */
function throwMalformed(text: string): never {
  let rest = text
  for (const [element, form] of partsOfTime()) {
    const part = form.exec(rest)?.[0]
    if (part === undefined) {
      throw new SyntaxError(
        `parsing time ${goQuote(text)} as "${LAYOUT}": cannot parse ${goQuote(rest)} as "${element}"`
      )
    }
    rest = rest.slice(part.length)
  }
  throw new SyntaxError(`parsing time ${goQuote(text)}: extra text: ${goQuote(rest)}`)
}

function parseOffset(zone: string): number {
  if (zone === 'Z') return 0
  const minutes = +zone.slice(1, 3) * 60 + +zone.slice(4, 6)
  return zone.startsWith('-') ? -minutes : minutes
}
