import { compareText } from '@ipfs-cluster/api'
import type { ListOptions, PinLines, PinState, PinView, UnreadablePin } from './interface.ts'
import { joinPinLines, splitPinLines } from './pages/pin-line.ts'

/** Lists pins without decoding them, in batches, sorted by key. Includes damaged pins. */
export async function* listViews(
  state: Pick<PinState, 'listLines'>,
  options?: ListOptions
): AsyncGenerator<readonly PinView[], void, undefined> {
  for await (const lines of state.listLines(options)) yield viewsOf(lines)
}

/** Converts lines to views, and releases the lines. */
export function viewsOf(lines: PinLines): PinView[] {
  const pins = splitPinLines(lines.bytes)
  lines.release()
  if (lines.unreadable.length === 0) return pins
  return [...pins, ...lines.unreadable.map(damagedView)].sort((a, b) => compareText(a.key, b.key))
}

/** Copies the lines of matching pins, and releases the original. Damaged pins never match. */
export function filterLines(lines: PinLines, matches: (pin: PinView) => boolean): PinLines {
  const bytes = joinPinLines(splitPinLines(lines.bytes).filter(matches))
  lines.release()
  return { bytes, unreadable: [], release: () => {} }
}

function damagedView({ key, cause }: UnreadablePin): PinView {
  const fail = (): never => {
    throw cause
  }
  const fields = { cid: '', type: 'bad-type', maxDepth: -1, timestamp: '', seconds: NaN, expires: false } as const
  return {
    ...fields,
    key,
    metadata: 'null',
    isDamaged: true,
    isAllocatedTo: () => true,
    placementJson: fail,
    statusJson: fail,
    decodeName: fail,
    decode: fail
  }
}
