import { AliasRules, DEFAULT_KEEP, MAX_KEEP, Time } from '@ipfs-cluster/api'
import type { Alias, AliasVersion, KeepReason, RunOrder } from '@ipfs-cluster/api'
import { TAKEDOWN } from '../requests/request-view.ts'
import { keepOf } from '../../legacy/aliases.ts'
import { findForks } from './forks.ts'
import { retain } from './retention.ts'
import { isLive, isPending, isReady, isUnconfirmed, newestFirst, versionId, wasReady } from './version.ts'
import type { Version } from './version.ts'

/** The maximum number of failed deployments that are listed ahead of the current version. */
export const MAX_FAILED = 10

/** The versions and the rules of one alias. Immutable. Peers with the same records derive the same results. */
export class History {
  /** The versions in the order of their runs, newest first. */
  readonly versions: readonly Version[]
  /**
   * The newest version that has reached its minimum number of replicas. If it has failed since, no older one takes
   * over.
   */
  readonly published: Version | undefined
  readonly rules: AliasRules

  /**
   * @param stored - the rules that are stored in records. They are ignored without versions, because they are then left
   *   over from a removed alias
   */
  constructor(versions: readonly Version[] = [], stored: Partial<AliasRules> = {}) {
    this.versions = versions.toSorted(newestFirst)
    this.published = this.versions.find(wasReady)
    // A lost record is no reason to remove versions, so the default of `keep` covers the existing versions.
    const keep = keepOf(this.baseline?.alias) ?? Math.min(MAX_KEEP, Math.max(DEFAULT_KEEP, versions.length))
    this.rules = { ...AliasRules.zero(), keep, ...(versions.length > 0 && stored) }
  }

  get current(): Version | undefined {
    return this.published !== undefined && isLive(this.published) ? this.published : undefined
  }

  get newest(): Version | undefined {
    return this.versions[0]
  }

  /** The version that will be current if all pending versions succeed. */
  get intended(): Version | undefined {
    return this.versions.find(isLive)
  }

  /**
   * The version whose placement a new one inherits. The current version is preferred, because an unfinished deployment
   * may be failing due to its placement.
   */
  get baseline(): Version | undefined {
    return this.current ?? this.newest
  }

  get pending(): Version[] {
    return this.versions.filter(isPending)
  }

  /** The pending versions, and those that an unchanged run waits for. */
  get unconfirmed(): Version[] {
    return this.versions.filter(isUnconfirmed)
  }

  /** The versions whose lowered rules are due, oldest first. */
  get lowering(): Version[] {
    return this.versions.filter((each) => each.alias.lowered && isReady(each) && !isUnconfirmed(each)).reverse()
  }

  /** The highest version number, or 0 without versions. */
  get highestNumber(): number {
    return this.versions.reduce((max, { alias }) => Math.max(max, alias.number), 0)
  }

  /** See {@link retain}. */
  reasons(now: number): Map<Version, KeepReason[]> {
    return retain(this.versions, this.rules, now)
  }

  /** Returns the versions to prune. @param now - Unix milliseconds */
  obsolete(now: number): Version[] {
    const { versions, published } = this
    const reasons = this.reasons(now)
    // A failed version has no content. It only shows why a deployment has failed, unless the trash can revive it.
    const ahead = versions.slice(0, published && versions.indexOf(published))
    const listed = new Set([published, ...ahead.filter((each) => !isLive(each)).slice(0, MAX_FAILED)])
    const hasContent = (version: Version): boolean => isLive(version) || version.failure === TAKEDOWN
    return versions.filter((each) => (hasContent(each) ? reasons.get(each)?.length === 0 : !listed.has(each)))
  }

  /**
   * Returns the order of a run that starts at `now`, in Unix milliseconds. It beats all versions, regardless of clock
   * skew.
   */
  nextOrder(now: number): RunOrder {
    const { epoch = 0, started = 0 } = this.newest?.alias.order ?? {}
    return { epoch: now > started ? epoch : epoch + 1, started: now }
  }

  /** Adds versions, or replaces those with the same request IDs. */
  with(versions: readonly Version[], rules: Partial<AliasRules> = {}): History {
    return new History([...this.without(versions).versions, ...versions], { ...this.rules, ...rules })
  }

  without(versions: readonly Pick<Version, 'id'>[]): History {
    const ids = new Set(versions.map(({ id }) => id))
    const remaining = this.versions.filter(({ id }) => !ids.has(id))
    return new History(remaining, this.rules)
  }

  /** @param to - see `AliasRollback.to` */
  rollbackTarget(to: string | undefined): Version | undefined {
    if (to === undefined) return this.versions.find((each) => isReady(each) && !each.cid.equals(this.current?.cid))
    return this.named(to).find(isReady)
  }

  /** The pending versions that are newer than the published one. Retention removes the others in time. */
  get pendingAhead(): Version[] {
    const { versions, published } = this
    return versions.slice(0, published && versions.indexOf(published)).filter(isPending)
  }

  /** The versions with an ID or a number, newest first. Concurrent runs and restores can repeat a number. */
  named(text: string): Version[] {
    return this.versions.filter((version) => text === versionId(version) || text === String(version.alias.number))
  }

  describe(): Omit<Alias, 'name' | 'followError' | 'readers' | 'writers' | 'formerWriters'> {
    const { current, newest, rules } = this
    const successes = this.versions.map(({ alias }) => alias.succeededAt).filter((time) => !time.isZero)
    const forks = new Set(findForks(this.versions))
    const isCompleteEdit = current?.alias.isEdit === true && !current.alias.isIncomplete
    return {
      ...rules,
      version: current && versionId(current),
      cid: current?.cid,
      // An alias that only gets edits has no runs, so the time of its current version counts as the last success.
      lastSuccess: successes[0] ?? (isCompleteEdit ? current.alias.readyAt : Time.ZERO),
      follow: newest?.alias.follow,
      versions: this.versions.map((version) => ({
        ...this.#describe(version),
        ...(forks.has(version) && { isFork: true })
      }))
    }
  }

  #describe(version: Version): AliasVersion {
    const { cid, created, name, metadata, failure, alias } = version
    const isReconfirming = isUnconfirmed(version) && wasReady(version)
    const reason = failure || (isReconfirming ? 'the replicas are being confirmed' : '')
    const state = this.#stateOf(version)
    const described = { version: versionId(version), cid, state, created, author: alias.author, name, metadata, reason }
    const chunker = new URLSearchParams(alias.importOptions).get('chunker')
    const { isEncrypted, encryptedSize, isEdit, isIncomplete, source } = alias
    const kind = {
      ...(isEncrypted && { isEncrypted }),
      ...(encryptedSize && { encryptedSize }),
      ...(isEdit && { isEdit }),
      ...(isIncomplete && { isIncomplete })
    }
    return { ...described, ...kind, ...(source && { source }), ...(chunker && { chunker }) }
  }

  #stateOf(version: Version): AliasVersion['state'] {
    if (isReady(version)) return version === this.current ? 'current' : 'previous'
    return isLive(version) ? 'pending' : 'failed'
  }
}
