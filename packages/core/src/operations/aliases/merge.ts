/** Merges versions from the trash or from a backup into the history of an alias. Pure. */
import { RETENTION_OPTIONS, RETENTION_RULES, Time } from '@ipfs-cluster/api'
import type { AliasRules, RetentionRule, RunOrder } from '@ipfs-cluster/api'
import { TAKEDOWN } from '../requests/request-view.ts'
import { findForks } from './forks.ts'
import { History } from './history.ts'
import { compareRuns, isLive, isReady, versionId, withTag } from './version.ts'
import type { Version } from './version.ts'

/** Milliseconds for which retention spares the versions that it would remove right after a restore. */
export const SPARED_PERIOD = 86_400_000

/**
 * Failure of a version whose content could not be restored. If it was current, it keeps an older one from going live.
 */
export const NOT_RESTORED = 'its content could not be restored'

/** The maximum number of versions that a notice names. */
const MAX_NAMED = 20

/** Versions of one alias from the trash or from a backup. */
export interface SavedHistory {
  /** The saved versions. A version without content is marked as failed. */
  readonly versions: readonly Version[]
  /** The saved rules; undefined if the alias itself was not removed. */
  readonly rules: AliasRules | undefined
}

export interface Merge {
  /** The merged history, which includes the saved versions and the higher value of each rule. */
  readonly history: History
  /** The versions of the result that were missing, newest first. */
  readonly restored: readonly Version[]
  /** The versions of the result, restored or not, that only the restore protects from retention. */
  readonly spared: readonly Version[]
  /** The rules of a live alias that are higher now. */
  readonly raised: readonly RetentionRule[]
}

/** True if a history lacks a saved version, or contains it only as a failed version. */
export function lacks({ versions }: History, { id }: Pick<Version, 'id'>): boolean {
  const stored = versions.find((each) => each.id === id)
  return stored === undefined || stored.failure === TAKEDOWN || stored.failure === NOT_RESTORED
}

/**
 * Merges saved versions into a live history. Never replaces an existing current version.
 *
 * @param now - Unix milliseconds
 */
export function merge(live: History, saved: SavedHistory, now: number): Merge {
  const isNew = ({ id }: Version): boolean => live.versions.every((each) => each.id !== id)
  const missing = saved.versions.filter((version) => (isLive(version) ? lacks(live, version) : isNew(version)))
  const renewed = {
    renewedAt: Time.fromDate(new Date(now)),
    lowered: undefined,
    isRepeated: false,
    isRestored: false,
    sparedUntil: Time.ZERO
  }
  // The children of a saved version may have been pruned by now, so forks are looked up in the saved history.
  const forks = new Set(findForks(new History(saved.versions).versions))
  const isSuperseded = (version: Version): boolean =>
    version.alias.isSuperseded || (live.intended !== undefined && !forks.has(version))
  const placed = missing.map((version) =>
    withTag(version, { ...renewed, order: orderIn(live, version), isSuperseded: isSuperseded(version) })
  )
  const merged = live.with(placed, raisedRules(live, saved))
  const confirmed = merged.versions.map((each) => (each.alias.isRestored ? withTag(each, { isRestored: false }) : each))
  const obsoleteVersions = merged.with(confirmed).obsolete(now)
  const obsolete = new Set(obsoleteVersions.map(({ id }) => id))
  const wasObsolete = new Set(live.obsolete(now))
  const sparedUntil = Time.fromDate(new Date(now + SPARED_PERIOD))
  const spared = merged.versions
    .filter((version) => isLive(version) && obsolete.has(version.id) && !wasObsolete.has(version))
    .map((version) => withTag(version, { sparedUntil }))
  const unconfirmed = placed.map((version, i) => {
    // A version whose order has changed can lose against older versions that have not arrived yet, so it is spared too.
    const isSpared = isLive(version) && (obsolete.has(version.id) || version.alias.order !== missing[i]?.alias.order)
    return withTag(version, { isRestored: isReady(version), ...(isSpared && { sparedUntil }) })
  })
  const dropped = placed.filter((version) => !isLive(version) && obsolete.has(version.id))
  const history = merged.with(spared).with(unconfirmed).without(dropped)
  const ids = new Set(placed.map(({ id }) => id))
  const raised = RETENTION_RULES.filter((rule) => live.newest !== undefined && history.rules[rule] > live.rules[rule])
  return { history, restored: history.versions.filter(({ id }) => ids.has(id)), spared, raised }
}

/** Describes how a merge affects the retention, in notices for the user. */
export function mergeNotices(name: string, { history, spared, raised }: Merge): string[] {
  const rules = raised.map((rule) => `${RETENTION_OPTIONS[rule]} is ${history.rules[rule]}`).join(', ')
  return [
    ...(raised.length === 0 ? [] : [`${rules} again for ${name}. Check that its job passes no lower value`]),
    ...(spared.length === 0 ? [] : [sparedNotice(name, spared)])
  ]
}

function sparedNotice(name: string, spared: readonly Version[]): string {
  const more = spared.length > MAX_NAMED ? ` and ${spared.length - MAX_NAMED} more` : ''
  const ids = spared.slice(0, MAX_NAMED).map(versionId).join(', ') + more
  return `the retention of ${name} removes ${ids} in a day. To keep more, run "ipfs-cluster-ctl alias set ${name} --keep N", and pass the same in its job`
}

function raisedRules(live: History, { rules, versions }: SavedHistory): AliasRules {
  const exists = live.newest !== undefined
  if (rules === undefined) {
    const alone = new History(versions)
    return exists ? live.rules : { ...alone.rules, encrypt: alone.newest?.alias.isEncrypted === true }
  }
  if (!exists) return rules
  const raised = {
    ...live.rules,
    encrypt: live.rules.encrypt || rules.encrypt,
    maxAge: live.rules.maxAge || rules.maxAge
  }
  for (const rule of RETENTION_RULES) raised[rule] = Math.max(live.rules[rule], rules[rule])
  return raised
}

/**
 * Returns the order of a restored version. The version keeps its order, unless that is ahead of the version that the
 * alias serves, or will serve first.
 */
function orderIn(live: History, { id, alias: { order } }: Version): RunOrder {
  const front = live.published ?? live.versions.at(-1)
  if (front === undefined) return order
  if (front.id === id) return front.alias.order
  if (compareRuns(order, front.alias.order) < 0) return order
  // Epochs of separate histories cannot be compared, so the time decides.
  const behind = live.versions.slice(live.versions.indexOf(front))
  const successor = behind.findLast(({ alias }) => alias.order.started > order.started)
  if (successor !== undefined) return { ...order, epoch: successor.alias.order.epoch }
  return { ...front.alias.order, started: Math.max(0, front.alias.order.started - 1) }
}
