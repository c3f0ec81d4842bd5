import { escapeControls } from '@ipfs-cluster/api'
import stringWidth from 'string-width'
import type { Cell, RichCell } from '../printer.ts'
import type { Paint } from '../text/paint.ts'

/** Space between two columns. */
export const GAP = '  '

/** Prefix of lines that belong to the row above them. */
export const INDENT = '  '

/** Destination of a view. */
export interface Screen {
  /** Width in terminal columns; Infinity prints every value in full, with one line for each row. */
  readonly width: number
  /** True to include columns of the kind `wide`. */
  readonly isWide: boolean
  readonly paint: Paint
}

/** Text with one column for each character, which needs no slow measuring. */
const NARROW = /^[ -~…]*$/

/** A word, or a command in double quotes with the punctuation around it. */
const UNBREAKABLE = /(?:"[^"]*"|[^ ])+/g

/** The segmenter is created on first use, because it loads Unicode data. */
let graphemes: Intl.Segmenter | undefined

/** Converts a cell to text that is safe to print. */
export function escapeCell(cell: Cell): RichCell {
  return typeof cell === 'object'
    ? { ...cell, text: escapeControls(cell.text) }
    : { text: escapeControls(String(cell)) }
}

/** Width of escaped text in terminal columns. */
export function widthOf(text: string): number {
  return NARROW.test(text) ? text.length : stringWidth(text)
}

/** Abbreviates a cell that is wider than `width`, or truncates it between two glyphs. */
export function shorten({ text, shorter }: RichCell, width: number): string {
  if (widthOf(text) <= width) return text
  const abbreviation = shorter?.()
    .map(escapeControls)
    .find((each) => widthOf(each) <= width)
  if (abbreviation !== undefined) return abbreviation
  if (NARROW.test(text)) return `${text.slice(0, width - 1)}…`
  let kept = ''
  let used = 0
  for (const { segment } of (graphemes ??= new Intl.Segmenter()).segment(text)) {
    used += widthOf(segment)
    if (used >= width) break
    kept += segment
  }
  return `${kept}…`
}

/** Breaks a paragraph into lines. A long word or quoted command overflows instead, so that users can copy it. */
export function wrap(text: string, width: number): string[] {
  if (widthOf(text) <= width) return [text]
  const lines: string[] = []
  let line = ''
  for (const word of text.match(UNBREAKABLE) ?? []) {
    const isFull = line !== '' && widthOf(`${line} ${word}`) > width
    if (isFull) lines.push(line)
    line = isFull || line === '' ? word : `${line} ${word}`
  }
  return [...lines, line]
}

/** Wraps a paragraph that belongs to the row above it. */
export function wrapIndented(text: string, width: number): string[] {
  return wrap(text, width - INDENT.length).map((line) => INDENT + line)
}
