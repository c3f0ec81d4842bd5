import { HealthCheck, mergeUnknownChecks } from '@ipfs-cluster/api'
import type { Block, Details, Printer } from '../printer.ts'
import { countOf, shortTime } from '../text/humanize.ts'
import type { Tone } from '../text/paint.ts'

/** Tones by the state of a health check. */
const SEVERITY_TONES: Readonly<Record<string, Tone>> = { ok: 'good', warning: 'busy', critical: 'bad' }

/** @param withPassing - also lists the checks that pass */
export function checksPrinter(withPassing: boolean): Printer<readonly HealthCheck[]> {
  return {
    json: (checks) => listed(checks, withPassing).map((check) => HealthCheck.toJSON(check)),
    view: (checks) => checksView(checks, withPassing)
  }
}

/** A summary, and then each problem with its fix. */
export function checksView(checks: readonly HealthCheck[], withPassing: boolean): Block[] {
  const details: Details['details'] = mergeUnknownChecks(listed(checks, withPassing)).map(
    ({ name, state, text, advice, since }) => [
      [{ text: state, tone: SEVERITY_TONES[state] }, name],
      since.isZero ? text : `${text} (since ${shortTime(since)})`,
      advice && `Fix: ${advice}`
    ]
  )
  return [summaryOf(checks), ...(details.length === 0 ? [] : ['', { head: ['STATE', 'CHECK', 'DETAILS'], details }])]
}

function listed(checks: readonly HealthCheck[], withPassing: boolean): HealthCheck[] {
  return checks.filter(({ state }) => withPassing || state !== 'ok')
}

/** Returns a one-line summary, because monitoring programs show only the first line. */
function summaryOf(checks: readonly HealthCheck[]): string {
  const problems = checks.filter(({ state }) => state === 'critical' || state === 'warning')
  const [first] = problems
  if (first !== undefined) return `${first.state.toUpperCase()}: ${problems.map(({ text }) => text).join('; ')}`
  const unknown = checks.filter(({ state }) => state !== 'ok').length
  const all = countOf(checks.length, 'check')
  return unknown === 0 ? `OK: ${all} passed` : `UNKNOWN: no result for ${unknown} of ${all}`
}
