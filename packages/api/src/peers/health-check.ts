import { absentable, boolean, list, text, word } from '../json/codec.ts'
import { peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Result of one health check. */
export interface HealthCheck extends Infer<typeof HealthCheck> {}
export const HealthCheck = struct('HealthCheck', {
  /** Stable, unique name of the check, such as `replicas`. */
  name: field('name', text),
  /** Outcome of the check. The state is `unknown` while the peer lacks the data to run the check. */
  state: field('state', word('ok', 'warning', 'critical', 'unknown')),
  /** Human-readable description of the result. */
  text: field('text', text),
  /** Suggested fix. Empty if no action is needed. */
  advice: optional('advice', text),
  /** Time when the check entered its current state, if known. */
  since: optional('since', time),
  /** True if the check passes only because the cluster does not use its feature. */
  disabled: optional('disabled', absentable(boolean)),
  /** IDs of the affected peers. */
  peers: optional('peers', list(peerId))
})

/** The parenthesis with which the text of an unknown check ends. */
const CAUSE = / \(([^()]*)\)$/

/**
 * Merges the unknown checks that have the same cause, so that one slow peer is one problem. The result has the place of
 * the first.
 */
export function mergeUnknownChecks(checks: readonly HealthCheck[]): HealthCheck[] {
  const causeOf = ({ state, text }: HealthCheck): string | undefined =>
    state === 'unknown' ? CAUSE.exec(text)?.[1] : undefined
  return [...Map.groupBy(checks, (check) => causeOf(check) ?? check)].flatMap(([cause, group]) => {
    const [first] = group
    if (first === undefined || typeof cause !== 'string' || group.length === 1) return group
    const names = group.map(({ name }) => name).join(', ')
    return { ...first, name: `${group.length} checks`, text: `${cause}, so these checks have no result: ${names}` }
  })
}
