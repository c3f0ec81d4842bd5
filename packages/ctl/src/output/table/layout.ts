import type { ColumnKind } from '../printer.ts'
import { GAP, INDENT } from './cell.ts'

/** Text is not truncated to less than this width. */
const MIN_TEXT_WIDTH = 8

/** Text gets this width before an `optional` column gets any space. */
const READABLE_TEXT_WIDTH = 18

/** A column with its width in terminal columns. */
export interface Slot {
  /** Position of the column's cell in a row. */
  readonly index: number
  readonly title: string
  readonly kind: ColumnKind
  readonly width: number
}

/** Arrangement of each row of a table. */
export interface Layout {
  /** Columns that get a line of their own. If there are any, the aligned columns are indented. */
  readonly above: readonly Slot[]
  readonly aligned: readonly Slot[]
  /** Columns that are printed as paragraphs. */
  readonly below: readonly Slot[]
}

/**
 * Fits columns to a terminal, as {@link ColumnKind} describes. They overflow only if their smallest widths do not fit.
 *
 * @param slots - columns with the widths of their content
 */
export function layOut(slots: readonly Slot[], width: number): Layout {
  if (width === Infinity) return { above: [], aligned: slots, below: [] }
  const below = slots.filter(({ kind }) => kind === 'note')
  const columns = slots.filter(({ kind }) => kind !== 'note')
  const aligned = fit(columns, width)
  const above = columns.filter(({ kind }) => kind === 'id')
  if (totalWidth(aligned) <= width || above.length === 0) return { above: [], aligned, below }
  const others = columns.filter(({ kind }) => kind !== 'id')
  return { above, aligned: fit(others, width - INDENT.length), below }
}

/** True if the cells of a column may be truncated. */
export function isText({ kind }: Pick<Slot, 'kind'>): boolean {
  return kind === 'text' || kind === 'optional-text'
}

function fit(slots: readonly Slot[], width: number): Slot[] {
  const readable = omitToFit(slots, 'optional', READABLE_TEXT_WIDTH, width)
  const kept = omitToFit(readable, 'optional-text', MIN_TEXT_WIDTH, width)
  let limit = Math.max(width, MIN_TEXT_WIDTH)
  while (limit > MIN_TEXT_WIDTH && totalWidth(limitText(kept, limit)) > width) limit--
  // The remainder of the division goes to the leftmost truncated columns.
  const limited = limitText(kept, limit)
  let spare = width - totalWidth(limited)
  return limited.map((slot, i) => {
    const isTruncated = slot.width !== kept[i]?.width
    if (!isTruncated || spare <= 0) return slot
    spare--
    return { ...slot, width: slot.width + 1 }
  })
}

/** Omits columns of a kind, from right to left, until the text columns can be `textWidth` wide. */
function omitToFit(slots: readonly Slot[], kind: ColumnKind, textWidth: number, width: number): readonly Slot[] {
  const last = slots.findLastIndex((slot) => slot.kind === kind)
  if (last === -1 || totalWidth(limitText(slots, textWidth)) <= width) return slots
  return omitToFit(slots.toSpliced(last, 1), kind, textWidth, width)
}

function limitText(slots: readonly Slot[], limit: number): Slot[] {
  return slots.map((slot) => (isText(slot) ? { ...slot, width: Math.min(slot.width, limit) } : slot))
}

function totalWidth(slots: readonly Slot[]): number {
  return slots.reduce((sum, { width }) => sum + GAP.length + width, -GAP.length)
}
