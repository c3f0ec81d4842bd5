import { compareText } from '@ipfs-cluster/api'
import type { AliasTag, PinRequest, RunOrder } from '@ipfs-cluster/api'
import { compareWithoutRuns } from '../../legacy/aliases.ts'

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

/** True unless the version has failed. Only a live version keeps its content pinned. */
export function isLive({ failure }: Version): boolean {
  return failure === ''
}

/** True if the version was once replicated, even if it has failed since. */
export function wasReady({ alias }: Version): boolean {
  return !alias.readyAt.isZero
}

export function isReady(version: Version): boolean {
  return isLive(version) && wasReady(version)
}

export function isPending(version: Version): boolean {
  return isLive(version) && !wasReady(version)
}

/** True if the latest run of a version, or its restore, waits for its replicas. */
export function isUnconfirmed(version: Version): boolean {
  return isPending(version) || (isLive(version) && (version.alias.isRepeated || version.alias.isRestored))
}

export function withTag(version: Version, changes: Partial<AliasTag>): Version {
  return { ...version, alias: { ...version.alias, ...changes } }
}

/** Positive if run `a` beats run `b`. */
export function compareRuns(a: RunOrder, b: RunOrder): number {
  return a.epoch - b.epoch || a.started - b.started
}

/** Sorts versions from the newest to the oldest. */
export function newestFirst(a: Version, b: Version): number {
  return compareRuns(b.alias.order, a.alias.order) || compareWithoutRuns(b.alias, a.alias) || compareText(b.id, a.id)
}
