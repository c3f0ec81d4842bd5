import { escapeControls } from '@ipfs-cluster/api'
import Table from 'cli-table3'
import type { Details, RichCell } from '../printer.ts'
import { painted } from '../text/paint.ts'
import { escapeCell, GAP, widthOf, wrap, wrapIndented } from './cell.ts'
import type { Screen } from './cell.ts'

/** Minimum width of paragraphs beside their labels. With less space, they are printed below the labels. */
const MIN_PARAGRAPH_WIDTH = 24

/** Maximum number of rows, and of characters per cell, passed to cli-table3 (docs/upstream/README.md). */
const MAX_SIZE = 1000

const BORDERS =
  'top top-mid top-left top-right bottom bottom-mid bottom-left bottom-right left left-mid mid mid-mid right right-mid'

const BORDERLESS = {
  chars: { ...Object.fromEntries(BORDERS.split(' ').map((name) => [name, ''])), middle: GAP },
  style: { 'padding-left': 0, 'padding-right': 0, head: [], border: [] }
}

/** Formats labeled paragraphs as a table, or as an indented list if they do not fit. */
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
  // Each line is a row, because cli-table3 takes seconds for a cell of 100 lines.
  const rows = entries.flatMap(({ labels, texts }) =>
    texts.flatMap((text) => wrap(text, space)).map((line, i) => [...labels.map(i === 0 ? colored : () => ''), line])
  )
  const isHuge = rows.length > MAX_SIZE || rows.flat().some((cell) => cell.length > MAX_SIZE)
  if (space < MIN_PARAGRAPH_WIDTH || isHuge) {
    const lines = entries.flatMap(({ labels, texts }) => [
      labels.map(colored).join(GAP),
      ...texts.flatMap((text) => wrapIndented(text, width))
    ])
    return `${lines.join('\n')}\n`
  }
  const table = new Table({ ...BORDERLESS, head: head?.map((title) => paint.strong(title)) ?? [] })
  table.push(...rows)
  const padded = table.toString().split('\n')
  return padded.map((line) => `${line.trimEnd()}\n`).join('')
}
