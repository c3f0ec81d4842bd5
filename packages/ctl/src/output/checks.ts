import { HealthCheck } from '@ipfs-cluster/api'
import { padEnd, wrap } from './text/columns.ts'
import { PLAIN } from './text/paint.ts'
import type { Paint } from './text/paint.ts'
import type { Printer } from './printer.ts'
import { oneLine } from './text/sanitize.ts'

const TONES: Readonly<Record<string, keyof Paint>> = { ok: 'good', warning: 'busy', critical: 'bad' }

/** Width of the columns before the text. */
const STATE = 10
const NAME = 10
const MARGIN = ' '.repeat(STATE + NAME)

/** Prints a check with the time since which it has been in its state, and what to do. */
export const checkPrinter: Printer<HealthCheck> = {
  text: ({ name, state, text, advice, since }, paint = PLAIN) => {
    const tone = TONES[state] ?? 'strong'
    const head = padEnd(oneLine(state), STATE) + padEnd(oneLine(name), NAME)
    const time = since.isZero ? '' : ` (since ${since.toString()})`
    const [first = '', ...rest] = wrap(oneLine(text) + time, head, MARGIN).split('\n')
    const next = advice === '' ? '' : wrap(`Next: ${oneLine(advice)}`, MARGIN)
    return `${paint[tone](first)}\n${rest.join('\n')}${next}`
  },
  json: HealthCheck.toJSON,
  table: {
    head: ['STATE', 'CHECK', 'SINCE', 'TEXT', 'ADVICE'],
    rows: ({ name, state, text, advice, since }) => [[state, name, since.isZero ? '-' : since.toString(), text, advice]]
  }
}

/** One line for monitoring programs, which show only the first. */
export function summaryOf(checks: readonly HealthCheck[]): string {
  const problems = checks.filter(({ state }) => state === 'critical' || state === 'warning')
  const [first] = problems
  if (first !== undefined)
    return `${first.state.toUpperCase()}: ${problems.map(({ text }) => oneLine(text)).join('; ')}\n`
  const unknown = checks.filter(({ state }) => state !== 'ok').length
  return unknown === 0 ? `OK: ${checks.length} checks\n` : `UNKNOWN: ${unknown} of ${checks.length} checks\n`
}
