import type { Write } from '@ipfs-cluster/datastore'
import type { BlockId } from '../blocks/block-id.ts'
import type { CrdtKeys } from './keys.ts'
import type { History } from './merge.ts'

const EMPTY = new Uint8Array(0)

/** Maximum number of marker pairs of one key that one transaction deletes; the next removal of the key deletes more. */
const MAX_CLEARED = 1000

/** Additions and revocations of a key in one transaction. */
export interface MarkerChanges {
  /** Blocks of the transaction that add the key. */
  readonly elements: Set<BlockId>
  /** The blocks in `elements` whose addition was revoked before the block arrived. */
  readonly alreadyRevoked: Set<BlockId>
  /** Blocks whose addition is revoked. */
  readonly tombstones: Set<BlockId>
  /** Stored markers, if a removal or the merge has read them. */
  stored?: History | undefined
}

/** Merge state of blocks when markers are written. */
export interface MergedBlocks {
  /** True if the delta of the block is part of the set, by this transaction or an earlier one. */
  has(id: BlockId): boolean
}

/** Blocks whose merge state {@link markerWrites} needs. */
export function blocksToLookUp(changes: MarkerChanges): BlockId[] {
  return [...changes.tombstones, ...pairs(changes.stored)]
}

/**
 * Markers of a key after a transaction. An addition and its tombstone are both deleted once the two blocks are merged:
 * a block is merged once, so the addition cannot come again, and other peers never read markers. A tombstone is kept
 * while its block is missing, and revokes the addition when the block arrives.
 *
 * The Go release keeps both forever, and reads all of them whenever the key is removed. Its pairs are deleted the next
 * time the key is removed; it works without them.
 */
export function* markerWrites(
  key: string,
  { elements, alreadyRevoked, tombstones, stored }: MarkerChanges,
  merged: MergedBlocks,
  keys: CrdtKeys
): Generator<Write> {
  for (const id of elements) {
    if (alreadyRevoked.has(id)) yield* deletePair(key, id, keys)
    else if (!tombstones.has(id)) yield { type: 'put', key: keys.element(key, id), value: EMPTY }
  }
  for (const id of tombstones) {
    if (!merged.has(id)) yield { type: 'put', key: keys.tombstone(key, id), value: EMPTY }
    else if (stored?.elements.has(id) === true) yield { type: 'del', key: keys.element(key, id) }
  }
  for (const id of pairs(stored)) {
    if (merged.has(id)) yield* deletePair(key, id, keys)
  }
}

/**
 * Deletes the element marker and the tombstone, even if this program would not have written both: a Go peer that was
 * stopped may have written an element without its marker.
 */
function deletePair(key: string, id: BlockId, keys: CrdtKeys): Write[] {
  return [
    { type: 'del', key: keys.element(key, id) },
    { type: 'del', key: keys.tombstone(key, id) }
  ]
}

/** Stored additions that have a tombstone. */
function pairs(stored: History | undefined): BlockId[] {
  return stored === undefined ? [] : [...stored.elements.intersection(stored.tombstones)].slice(0, MAX_CLEARED)
}
