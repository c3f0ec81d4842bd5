import { escapeControls } from '@ipfs-cluster/api'
import Table from 'cli-table3'
import type { Details, RichCell } from '../printer.ts'
import { painted } from '../text/paint.ts'
import { escapeCell, GAP, widthOf, wrap, wrapIndented } from './cell.ts'
import type { Screen } from './cell.ts'

/** With less space beside the labels, the paragraphs are printed below them. */
const MIN_PARAGRAPH_WIDTH = 24

/** Most lines of a cell. The time that cli-table3 takes grows with the square of their number. */
const MAX_LINES = 200

const BORDERS =
  'top top-mid top-left top-right bottom bottom-mid bottom-left bottom-right left left-mid mid mid-mid right right-mid'

const BORDERLESS = {
  chars: { ...Object.fromEntries(BORDERS.split(' ').map((name) => [name, ''])), middle: GAP },
  style: { 'padding-left': 0, 'padding-right': 0, head: [], border: [] }
}

/** Formats labeled paragraphs as a table with cells of several lines. */
export function formatDetails({ head, details }: Details, { width, paint }: Screen): string {
  const entries = details
    .map(([labels, ...texts]) => ({ labels: labels.map(escapeCell), texts: texts.filter(Boolean).map(escapeControls) }))
    .filter(({ texts }) => texts.length > 0)
  const [first] = entries
  if (first === undefined) return ''
  const columnWidth = (i: number): number =>
    Math.max(head?.[i]?.length ?? 0, ...entries.map(({ labels }) => widthOf(labels[i]?.text ?? '')))
  const space = first.labels.reduce((left, _, i) => left - columnWidth(i) - GAP.length, width)
  const colored = ({ text, tone }: RichCell): string => painted(text, tone, paint)
  if (space < MIN_PARAGRAPH_WIDTH) {
    const lines = entries.flatMap(({ labels, texts }) => [
      labels.map(colored).join(GAP),
      ...texts.flatMap((text) => wrapIndented(text, width))
    ])
    return `${lines.join('\n')}\n`
  }
  const table = new Table({ ...BORDERLESS, head: head?.map((title) => paint.strong(title)) ?? [] })
  for (const { labels, texts } of entries) {
    const lines = texts.flatMap((text) => wrap(text, space))
    table.push([
      ...labels.map(colored),
      (lines.length > MAX_LINES ? [...lines.slice(0, MAX_LINES), '…'] : lines).join('\n')
    ])
  }
  return `${table
    .toString()
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n')}\n`
}
