const LOCALE = 'en'

const SIZES = ['kilobyte', 'megabyte', 'gigabyte', 'terabyte', 'petabyte'] as const

/** Milliseconds of each unit, the largest first. */
const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000]
] as const

// The formats are created once, because a table needs hundreds of results and creating a format is slower than using
// it.
const counts = new Intl.NumberFormat(LOCALE)
const shares = new Intl.NumberFormat(LOCALE, { style: 'percent', maximumFractionDigits: 0 })
const distances = new Intl.RelativeTimeFormat(LOCALE, { style: 'short', numeric: 'auto' })

/** Formats a number, such as `12,400`. */
export function formatCount(count: number): string {
  return counts.format(count)
}

/** Formats a number with a noun, such as `1 pin` or `12,400 pins`. */
export function counted(count: number, one: string, many: string = `${one}s`): string {
  return `${formatCount(count)} ${count === 1 ? one : many}`
}

/** Formats a size in units of 1,000, such as `1.3 GB`. */
export function formatBytes(bytes: number | bigint): string {
  let value = Number(bytes)
  let unit = -1
  // From 999.5 on, a value would be shown as 1,000.
  while (value >= 999.5 && unit < SIZES.length - 1) {
    value /= 1000
    unit++
  }
  if (unit < 0) return `${value}\u00a0B`
  const format = new Intl.NumberFormat(LOCALE, {
    style: 'unit',
    unit: SIZES[unit] ?? 'byte',
    unitDisplay: 'short',
    maximumFractionDigits: value < 10 ? 1 : 0
  })
  // A non-breaking space keeps the number and its unit on one line.
  return format.format(value).replace(' ', '\u00a0')
}

/** Formats a fraction as a percentage, such as `62%`. */
export function formatShare(part: number, whole: number): string {
  return shares.format(whole === 0 ? 0 : part / whole)
}

/** Formats an age, such as `5 min. ago`. Times after `now` are shown as now. */
export function formatAge(time: number, now: number): string {
  return formatDistance(-Math.max(0, now - time))
}

/** Formats a relative time: `in 5 min.`, or `5 min. ago` for a negative number of milliseconds. */
export function formatDistance(distance: number): string {
  const length = Math.abs(distance)
  const [unit, size] = UNITS.find(([, milliseconds]) => length >= milliseconds) ?? (['second', 1_000] as const)
  return distances.format(Math.trunc(distance / size), unit)
}

/** Formats a duration in whole minutes, such as `60 minutes`. */
export function formatDuration(milliseconds: number): string {
  return new Intl.NumberFormat(LOCALE, { style: 'unit', unit: 'minute', unitDisplay: 'long' }).format(
    Math.round(milliseconds / 60_000)
  )
}

/** Date and time in the time zone of the user. */
export function formatTime(time: number): string {
  return new Intl.DateTimeFormat(LOCALE, { dateStyle: 'medium', timeStyle: 'medium' }).format(time)
}

/** Formats a number for the axis of a chart: `12,400`, but `1.2M` for a number that would be too wide. */
export function formatCompact(count: number): string {
  if (count < 100_000) return formatCount(count)
  return new Intl.NumberFormat(LOCALE, { notation: 'compact', maximumSignificantDigits: 4 }).format(count)
}

/** Hour and minute in the time zone of the user. */
export function formatClock(time: number): string {
  return new Intl.DateTimeFormat(LOCALE, { timeStyle: 'short', hourCycle: 'h23' }).format(time)
}
