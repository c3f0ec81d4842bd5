import { controlOf, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { decodePin, encodePin } from '../../state/codec/index.ts'
import { beats } from '@ipfs-cluster/merkle-crdt'
import type { Winner } from '@ipfs-cluster/merkle-crdt'
import { isRequested, restamped, withLabels } from '../../state/control.ts'
import { longest, retentionOf, withRetention } from '../../state/retention.ts'
import type { Contender } from './retention-stamps.ts'
import { contendersAmong } from './retention-stamps.ts'
import { comparePlacements, isRevision, revisionOf, withoutRevision, withRevision } from './revision.ts'
import type { Revision } from './revision.ts'

/** Sorts the values of a key, the highest first. */
export function rank(values: readonly Winner[]): Uint8Array[] {
  const highestFirst = (a: Winner, b: Winner): number => Number(beats(b, a)) - Number(beats(a, b))
  return values.toSorted(highestFirst).map(({ value }) => value)
}

/**
 * Merges the values of a pin that have not been removed. The latest original decides which of them count. The result
 * has the newest placement among these, the newest name and metadata, and the latest replacement. Its retention is the
 * longest of all concurrent writes.
 *
 * @returns a revision; undefined if no user has asked to keep the pin
 */
export function mergeValues(values: readonly Winner[]): Uint8Array | undefined {
  const ranked = rank(values).map((value) => ({ value, ...revisionOf(value) }))
  const kept = ranked.find(({ value }) => !isRevision(value)) ?? ranked.find(({ survivesUnpin }) => survivesUnpin)
  if (kept === undefined) return undefined
  const family = ranked.filter(({ original }) => original === kept.original)
  const placed = family.reduce((best, each) => (comparePlacements(each, best) > 0 ? each : best))
  // In a tie, the policy in the metadata stays with the placement that was chosen for it.
  const edited = family.reduce((best, each) => (each.edits > best.edits ? each : best), placed)
  const replaced = family.find(({ setsReplacement }) => setsReplacement) ?? placed
  const flags = { survivesUnpin: false, isReplaced: replaced.isReplaced, setsReplacement: false }
  const revision = { ...placed, edits: edited.edits, ...flags }
  try {
    const contenders = contendersAmong(ranked.map(({ value }) => value))
    const labeled = withLabels(decodePin(placed.value), labelsOf(edited, contenders))
    const retentions = contenders.map(({ retention }) => retention)
    const merged = retentions.length === 0 ? labeled : withRetention(labeled, retentions.reduce(longest))
    const source = decodePin(replaced.value)
    const isImported = contenders.some(({ value }) => controlOf(decodePin(value)).isImported)
    const pin = restamped(withControl(merged, { replacedBy: controlOf(source).replacedBy, isImported }), source)
    return withRevision(encodePin(pin), revision)
  } catch {
    // Another peer may have written a value that is not a pin.
    return withRevision(withoutRevision(placed.value), revision)
  }
}

/**
 * Returns the pin whose labels apply. A contender with a longer claim supplies its labels, unless the edited labels are
 * newer. With the metadata of `pin import`, the pin would be pruned again.
 */
function labelsOf(edited: Revision & { value: Uint8Array }, contenders: readonly Contender[]): Pin {
  const pin = decodePin(edited.value)
  const longer = contenders.find(({ value, retention }) => {
    const { original, edits } = revisionOf(value)
    const isOutdated = original === edited.original && edits < edited.edits && !isRequested(pin)
    return retention.claim > retentionOf(pin).claim && !isOutdated
  })
  return longer === undefined ? pin : decodePin(longer.value)
}
