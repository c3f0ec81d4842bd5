import type { CopyState, PeerId } from '@ipfs-cluster/api'
import { joinPinLines, splitPinLines } from '../codec/index.ts'
import type { PinLine } from '../codec/index.ts'
import { copyStateOf } from './copy-state.ts'
import type { LineOptions, PinLines, PinState } from './interface.ts'
import { isPinnedEverywhere } from './pinned-everywhere.ts'
import { placementPredicate } from './placement-predicate.ts'

/** Selects data pins by their copies on peers that are online. */
export interface CopiesFilter {
  readonly states: ReadonlySet<CopyState>
  /** Peers that are online. */
  readonly alive: ReadonlySet<PeerId>
}

/**
 * Lists data pins that lack copies. Reads the pinset only if its index counts such pins. Damaged pins match nothing.
 */
export async function* listByCopies(
  state: Pick<PinState, 'copyCounts' | 'listLines'>,
  filter: CopiesFilter,
  options: LineOptions = {}
): AsyncGenerator<PinLines, void, undefined> {
  const { reduced, underReplicated, unavailable, uncertain } = await state.copyCounts(filter.alive, options)
  const counts = { reduced, under_replicated: underReplicated, unavailable }
  if (uncertain === 0 && [...filter.states].every((each) => counts[each] === 0)) return
  const matches = linePredicate(filter)
  for await (const lines of state.listLines(options)) {
    const bytes = joinPinLines(splitPinLines(lines.bytes).filter(matches))
    lines.release()
    if (bytes.length > 0) yield { bytes, unreadable: [], release: () => {} }
  }
}

function linePredicate({ states, alive }: CopiesFilter): (line: PinLine) => boolean {
  return placementPredicate((placement) => {
    if (isPinnedEverywhere(placement)) return false
    const peers = new Set(placement.allocations)
    const state = copyStateOf(peers.intersection(alive).size, peers.size, placement.replicationFactorMin)
    return state !== 'complete' && states.has(state)
  })
}
