/** Combines the options in a row of a list with those on the command line, which take precedence. Pure. */
import { hasFactors, POLICY_KEY } from '@ipfs-cluster/api'
import type { PinChanges, PinOptions } from '@ipfs-cluster/api'

/** The changes of `pin set`. */
export function changesOfRow(row: PinChanges, flags: PinChanges): PinChanges {
  const { replicationFactorMin: _min, replicationFactorMax: _max, ...unplaced } = row
  const { [POLICY_KEY]: _policy, ...entries } = row.metadata ?? {}
  // A policy and factors exclude each other, so either one on the command line replaces the other in the row.
  const metadata = { ...(hasFactors(flags) ? entries : row.metadata), ...flags.metadata }
  const changes = { ...(flags.metadata?.[POLICY_KEY] ? unplaced : row), ...flags, metadata }
  if (Object.keys(metadata).length > 0) return changes
  const { metadata: _, ...others } = changes
  return others
}

/** The options of `pin add`. */
export function optionsOfRow(row: PinChanges, flags: PinChanges): Partial<PinOptions> {
  const { metadata, ...options } = changesOfRow(row, flags)
  const entries = Object.entries(metadata ?? {}).filter((entry): entry is [string, string] => entry[1] !== null)
  // A listing prints the factors that the policy has determined.
  const isDerived = Boolean(metadata?.[POLICY_KEY]) && !hasFactors(flags)
  return {
    ...options,
    ...(isDerived && { replicationFactorMin: 0, replicationFactorMax: 0 }),
    ...(entries.length > 0 && { metadata: Object.fromEntries(entries) })
  }
}

/** True if a row states more than labels, as the rows of a listing do even where a user has changed nothing. */
export function statesPlacement({ name: _, metadata, ...others }: PinChanges): boolean {
  return Object.keys(others).length > 0 || metadata?.[POLICY_KEY] !== undefined
}
