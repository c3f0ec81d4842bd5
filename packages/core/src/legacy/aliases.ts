/** Reads the aliases of fe4d6e92 and dc76407a, which had neither rules nor run orders. */
import { MAX_KEEP, RemovedAlias, unknownFieldsOf } from '@ipfs-cluster/api'
import type { AliasTag } from '@ipfs-cluster/api'
import { RecordKind } from '../consensus/records/kinds.ts'

/** The last version of each removed alias of dc76407a, by its full name. Its numbers are never used again. */
export const REMOVED_ALIASES = new RecordKind('removed-alias', RemovedAlias)

/** The number of versions to keep, which each version stored. Undefined for a version of a later main. */
export function keepOf(tag: AliasTag | undefined): number | undefined {
  const { keep } = unknownFieldsOf(tag)
  return typeof keep === 'number' && keep >= 1 ? Math.min(keep, MAX_KEEP) : undefined
}

/** Positive if `a` is newer. Orders the versions without a run by their numbers, which clock skew cannot affect. */
export function compareWithoutRuns(a: AliasTag, b: AliasTag): number {
  return a.order.started === 0 && b.order.started === 0 ? a.number - b.number : 0
}
