import { compareText, DEFAULT_KEEP } from '@ipfs-cluster/api'
import type { Alias, AliasTag, AliasVersion, PinRequest } from '@ipfs-cluster/api'

/** Versions that can wait for their replicas, or have failed, ahead of the current one. */
export const MAX_UNFINISHED = 10

/** A pin request that is a version of an alias. */
export interface Version extends PinRequest {
  alias: AliasTag
}

export function isVersion(request: PinRequest | undefined): request is Version {
  return request?.alias !== undefined
}

/** See `AliasVersion.version`. */
export function versionId({ alias, id }: Version): string {
  return `${alias.number}-${id.slice(-6)}`
}

/** The versions of one alias. Immutable. Peers that have the same versions derive the same results. */
export class History {
  /** Newest first. The request ID starts with a time, but it only orders versions with the same number. */
  readonly versions: readonly Version[]
  /** The newest version that has reached its minimum number of replicas. If an operator has removed that, no older one takes over. */
  readonly current: Version | undefined

  constructor(versions: readonly Version[] = []) {
    this.versions = versions.toSorted((a, b) => b.alias.number - a.alias.number || compareText(b.id, a.id))
    const published = this.versions.find(({ alias }) => !alias.readyAt.isZero)
    this.current = published?.failure === '' ? published : undefined
  }

  get newest(): Version | undefined {
    return this.versions[0]
  }

  /** The version that will be current if all pending versions succeed. */
  get intended(): Version | undefined {
    return this.versions.find(({ failure }) => failure === '')
  }

  /** The version whose settings a new one inherits. Those of an unfinished deployment may be the reason why it fails. */
  get baseline(): Version | undefined {
    return this.current ?? this.newest
  }

  get keep(): number {
    return this.baseline?.alias.keep ?? DEFAULT_KEEP
  }

  get pending(): Version[] {
    return this.versions.filter((version) => version.failure === '' && !isReady(version))
  }

  /** The versions to prune. Unfinished deployments and repetitions of a CID do not displace a rollback target. */
  get obsolete(): Version[] {
    const { versions } = this
    const published = versions.find(({ alias }) => !alias.readyAt.isZero)
    const unfinished = versions.slice(0, published && versions.indexOf(published))
    // A peer that lacked some versions gives a later deployment a lower number.
    const later = versions.filter(
      (version) =>
        published !== undefined &&
        isReady(version) &&
        version.alias.peer !== published.alias.peer &&
        version.id > published.id
    )
    const changes = versions.filter(isReady).filter(({ cid }, i, all) => !cid.equals(all[i - 1]?.cid))
    const kept = new Set([published, later[0], ...unfinished.slice(0, MAX_UNFINISHED), ...changes.slice(0, this.keep)])
    // Peers that deploy concurrently assign the same number, and neither version supersedes the other.
    const isConcurrent = ({ alias, failure, cid }: Version): boolean =>
      failure === '' &&
      [...kept].some(
        (each) => each?.alias.number === alias.number && each.alias.peer !== alias.peer && !each.cid.equals(cid)
      )
    return versions.filter((version) => !kept.has(version) && !isConcurrent(version))
  }

  /** Adds, replaces or removes the version with a request ID. */
  with(id: string, version: Version | undefined): History {
    return new History(this.versions.filter((each) => each.id !== id).concat(version ?? []))
  }

  /**
   * The request IDs of the saved versions that are older than all of this history, and would not be pruned. Empty unless
   * a version is in both: otherwise, the name was reused for other content.
   */
  missingPredecessors(saved: readonly Version[]): Set<string> {
    const oldest = this.versions.at(-1)
    if (oldest === undefined || this.current === undefined || !saved.some(({ id }) => id === oldest.id))
      return new Set()
    const older = saved.filter((version) => isReady(version) && version.alias.number < oldest.alias.number)
    const { obsolete } = new History([...this.versions, ...older])
    return new Set(older.filter((version) => !obsolete.includes(version)).map(({ id }) => id))
  }

  /** @param to - see `AliasRollback.to` */
  rollbackTarget(to: string | undefined): Version | undefined {
    const ready = this.versions.filter(isReady)
    if (to === undefined) return ready.find(({ cid }) => !cid.equals(this.current?.cid))
    return ready.find((version) => isNamed(version, to))
  }

  /** A version that has not failed, by its ID or its number. */
  find(text: string): Version | undefined {
    return this.versions.find((version) => version.failure === '' && isNamed(version, text))
  }

  describe(): Omit<Alias, 'name' | 'followError' | 'readers' | 'writers'> {
    const { current, keep, newest } = this
    const versions = this.versions.map((version): AliasVersion => {
      const { cid, created, name, metadata, failure: reason } = version
      return { version: versionId(version), cid, state: this.#stateOf(version), created, name, metadata, reason }
    })
    return { version: current && versionId(current), cid: current?.cid, keep, follow: newest?.alias.follow, versions }
  }

  #stateOf(version: Version): AliasVersion['state'] {
    if (isReady(version)) return version === this.current ? 'current' : 'previous'
    return version.failure === '' ? 'pending' : 'failed'
  }
}

function isReady({ failure, alias }: Version): boolean {
  return failure === '' && !alias.readyAt.isZero
}

function isNamed(version: Version, text: string): boolean {
  return text === versionId(version) || text === String(version.alias.number)
}
