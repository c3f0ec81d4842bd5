/**
 * Decides which versions an alias keeps (docs/reference/aliases.md#retention). Pure.
 *
 * Each rule divides the versions into periods, and keeps the newest version of the last N periods. Only ready versions
 * take up a period, and a restored one must be confirmed again. Any other version is kept for as long as it would be if
 * it were the only one to become ready. Seeing fewer versions therefore never makes a peer remove more. The rules apply
 * to each *kind* of version separately, so that neither edits nor incomplete versions push out a complete snapshot.
 * Complete versions also take up the periods of incomplete ones, which would otherwise never leave.
 *
 * While a calendar rule has unused periods, the oldest version of a kind is kept too, as in restic. Otherwise, the runs
 * of one month would remove everything that a new alias has from before a mishap.
 */
import { RETENTION_RULES, RULE_REASONS } from '@ipfs-cluster/api'
import type { KeepReason, RetentionRule, RetentionRules } from '@ipfs-cluster/api'
import { findForks } from './forks.ts'
import { isReady, wasReady } from './version.ts'
import type { Version } from './version.ts'

const DAY = 86_400_000

/** The Unix epoch was a Thursday, and an ISO week begins on Monday. */
const WEEK_OFFSET = 3 * DAY

/** Numbers the periods of each rule in UTC, later ones higher. For `keep`, each version is a period. */
const PERIODS: Record<RetentionRule, (created: Date, position: number) => number> = {
  keep: (_, position) => -position,
  keepDaily: (created) => Math.floor(created.getTime() / DAY),
  keepWeekly: (created) => Math.floor((created.getTime() + WEEK_OFFSET) / (7 * DAY)),
  keepMonthly: (created) => 12 * created.getUTCFullYear() + created.getUTCMonth(),
  keepYearly: (created) => created.getUTCFullYear()
}

/**
 * @param versions - newest first
 * @param now - Unix milliseconds. This time only ends the protection of restored versions
 * @returns the reasons for which each version is kept. A version without any can be removed
 */
export function retain(versions: readonly Version[], rules: RetentionRules, now: number): Map<Version, KeepReason[]> {
  const reasons = new Map(versions.map((version) => [version, [] as KeepReason[]]))
  const published = versions.find(wasReady)
  if (published !== undefined) reasons.get(published)?.push('current')
  const kinds = [...new Map(versions.map((version) => [kindOf(version), version])).values()]
  const selectByKind = (select: (rivals: readonly Version[]) => Version[]): Version[] =>
    kinds.flatMap((model) =>
      select(versions.filter((each) => canPushOut(each, model))).filter((each) => kindOf(each) === kindOf(model))
    )
  for (const rule of RETENTION_RULES)
    for (const version of selectByKind((rivals) => keptBy(rule, rules[rule], rivals)))
      reasons.get(version)?.push(RULE_REASONS[rule])
  for (const version of findForks(versions)) reasons.get(version)?.push('fork')
  for (const version of selectByKind((rivals) => oldestOf(rivals, rules)))
    if (reasons.get(version)?.length === 0) reasons.get(version)?.push('oldest')
  for (const [{ alias }, list] of reasons)
    if (list.length === 0 && !alias.sparedUntil.isZero && now < alias.sparedUntil.toMilliseconds())
      list.push('restored')
  return reasons
}

function kindOf({ alias }: Version): string {
  return `${alias.isEdit} ${alias.isIncomplete}`
}

/** True if a version takes up the periods of the kind of another one. No edit pushes out a snapshot. */
function canPushOut(rival: Version, version: Version): boolean {
  if (kindOf(rival) === kindOf(version)) return true
  return version.alias.isIncomplete && !rival.alias.isIncomplete && (version.alias.isEdit || !rival.alias.isEdit)
}

function keptBy(rule: RetentionRule, count: number, versions: readonly Version[]): Version[] {
  if (count === 0) return []
  const taken = new Set<number>()
  const candidates: { version: Version; period: number }[] = []
  for (const [position, version] of versions.entries()) {
    const period = periodOf(rule, version, position)
    if (taken.has(period)) continue
    candidates.push({ version, period })
    if (isConfirmed(version)) taken.add(period)
  }
  // The periods are sorted independently of the versions, so that a wrong time displaces no more than one of them.
  const earliest = [...taken].sort((a, b) => b - a)[count - 1] ?? -Infinity
  return candidates.filter(({ period }) => period >= earliest).map(({ version }) => version)
}

/** Returns the oldest confirmed version, and the restored ones before it, unless all calendar rules are used up. */
function oldestOf(versions: readonly Version[], rules: RetentionRules): Version[] {
  const confirmed = versions.filter(isConfirmed)
  const usedBy = (rule: RetentionRule): number => new Set(confirmed.map((each, i) => periodOf(rule, each, i))).size
  if (!RETENTION_RULES.some((rule) => rule !== 'keep' && usedBy(rule) < rules[rule])) return []
  const position = versions.findLastIndex(isConfirmed)
  return versions.slice(Math.max(0, position)).filter(isReady)
}

function periodOf(rule: RetentionRule, { created }: Version, position: number): number {
  return PERIODS[rule](new Date(created.toMilliseconds()), position)
}

function isConfirmed(version: Version): boolean {
  return isReady(version) && !version.alias.isRestored
}
