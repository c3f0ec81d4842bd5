/**
 * Finds the changes that the newest version lacks, because another peer has changed the alias at the same time. Pure.
 *
 * Each version names its *parents*: the versions whose content it has edited or knowingly replaced. A version that is
 * not the newest one and has no child is the head of a *fork*, unless it is an upload that a concurrent upload was
 * meant to replace. Before a child is removed, its parents are marked as superseded. A peer that lacks a child or a
 * mark finds more forks, and therefore keeps more.
 */
import { isLive } from './version.ts'
import type { Version } from './version.ts'

/** The maximum number of parents of one version. Further heads remain forks. */
const MAX_PARENTS = 8

/** @param versions - newest first */
export function findForks(versions: readonly Version[]): Version[] {
  const live = versions.filter(isLive)
  return headsOf(versions)
    .filter(({ cid }) => !cid.equals(live[0]?.cid))
    .filter((head) => !isMeantToReplace(live[live.indexOf(head) - 1], head))
}

/**
 * The request IDs of the parents of a new version: the newest one, and the heads with the same content as the newest or
 * the new version.
 */
export function parentsFor(versions: readonly Version[], content: Version['cid']): string[] {
  const newest = versions.find(isLive)
  if (newest === undefined) return []
  const merged = headsOf(versions).filter(({ cid }) => cid.equals(newest.cid) || cid.equals(content))
  return [...new Set([newest, ...merged].map(({ id }) => id))].slice(0, MAX_PARENTS)
}

/** The versions that could look like forks once some versions are removed. */
export function orphanedBy(versions: readonly Version[], removed: readonly Version[]): Version[] {
  const heads = new Set(headsOf(versions))
  const remaining = versions.filter((version) => removed.every(({ id }) => id !== version.id))
  const newest = remaining.find(isLive)
  return headsOf(remaining).filter((version) => version !== newest && !heads.has(version))
}

/** Of concurrent uploads, the later one wins, unless they are snapshots of different sources. */
function isMeantToReplace(winner: Version | undefined, { alias: loser }: Version): boolean {
  if (loser.isEdit || winner?.alias.isEdit === true) return false
  const source = winner?.alias.source ?? ''
  return source === '' || loser.source === '' || source === loser.source
}

/** The live versions without a child. A failed child counts only if another version has continued it. */
function headsOf(versions: readonly Version[]): Version[] {
  const continued = new Set<string>()
  for (const version of versions) {
    if (!isLive(version) && !continued.has(version.id)) continue
    for (const id of version.alias.parents) continued.add(id)
  }
  return versions.filter((version) => isLive(version) && !version.alias.isSuperseded && !continued.has(version.id))
}
