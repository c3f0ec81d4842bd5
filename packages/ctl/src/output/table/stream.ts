import { escapeControls } from '@ipfs-cluster/api'
import type { Cell, ColumnKind, Columns, RichCell } from '../printer.ts'
import { painted } from '../text/paint.ts'
import { escapeCell, GAP, INDENT, shorten, widthOf, wrapIndented } from './cell.ts'
import type { Screen } from './cell.ts'
import { isText, layOut } from './layout.ts'
import type { Layout, Slot } from './layout.ts'

/** Maximum number of buffered rows. They are measured together. */
const BATCH_SIZE = 500

/** Widest padding, so that one huge name cannot inflate all rows. */
const MAX_WIDTH = 256

/** Smallest widths while further rows may follow, so that the columns rarely have to move. */
const RESERVED: Partial<Record<ColumnKind, number>> = { fixed: 7, text: 32, 'optional-text': 32 }

type Row = readonly RichCell[]

/**
 * Formats a table of any length with bounded memory. Each row is aligned with the header above it: if a later value is
 * too wide and must not be truncated, the columns move and the header is repeated.
 */
export class TableStream {
  readonly columns: Columns
  readonly #screen: Screen
  #slots: readonly Slot[]
  #layout: Layout | undefined
  #header = ''
  /** The note that each short form currently refers to. */
  readonly #notes = new Map<string, string>()
  #rows: Row[] = []

  constructor(columns: Columns, screen: Screen) {
    this.columns = columns
    this.#screen = screen
    this.#slots = Object.entries(columns)
      .map(([title, kind], index) => ({ index, title, kind, width: title.length }))
      .filter(({ kind }) => screen.isWide || kind !== 'wide')
  }

  /** Buffers a row. Returns the buffered lines when a batch is full. */
  add(row: readonly Cell[]): string {
    this.#rows.push(row.map(escapeCell))
    return this.#rows.length < BATCH_SIZE ? '' : this.flush()
  }

  /** Returns the buffered lines. Further rows may follow. */
  flush(): string {
    if (this.#rows.length === 0) return ''
    this.#slots = this.#slots.map((slot) => ({ ...slot, width: Math.max(slot.width, RESERVED[slot.kind] ?? 0) }))
    return this.#drain(this.#rows.length === BATCH_SIZE)
  }

  /** Returns the last lines. */
  end(): string {
    if (this.#rows.length === 0) return ''
    if (this.#layout === undefined) {
      const isUsed = ({ index }: Slot): boolean => this.#rows.some((row) => textAt(row, index) !== '')
      this.#slots = this.#slots.filter((slot) => slot.kind !== 'note' || isUsed(slot))
    }
    return this.#drain(true)
  }

  /** @param isRepresentative - true if the buffered rows are enough to narrow a column */
  #drain(isRepresentative: boolean): string {
    this.#slots = this.#slots.map((slot) => this.#measured(slot))
    if (isRepresentative && this.#layout === undefined) this.#narrowAbbreviated()
    const layout = layOut(this.#slots, this.#screen.width)
    this.#layout = layout
    const titles = Object.keys(this.columns).map((text): RichCell => ({ text, tone: 'strong' }))
    const header = this.#format(titles, { ...layout, below: [] })
    const start = header === this.#header ? '' : header
    this.#header = header
    return (
      start +
      this.#rows
        .splice(0)
        .map((row) => this.#format(row, layout))
        .join('')
    )
  }

  /** Frees the space that abbreviated cells do not use. */
  #narrowAbbreviated(): void {
    for (const slot of layOut(this.#slots, this.#screen.width).aligned) {
      const cells = this.#rows.flatMap((row) => row[slot.index] ?? [])
      if (!this.#isTruncated(slot) || cells.every(({ shorter }) => shorter === undefined)) continue
      const width = Math.max(slot.title.length, ...cells.map((cell) => widthOf(shorten(cell, slot.width))))
      this.#slots = this.#slots.map((each) => (each.index === slot.index ? { ...each, width } : each))
    }
  }

  #note({ text, ifRepeated }: RichCell = { text: '' }): string {
    if (ifRepeated === undefined) return text
    if (this.#notes.get(ifRepeated) === text) return escapeControls(ifRepeated)
    if (this.#notes.size >= BATCH_SIZE) this.#notes.clear()
    this.#notes.set(ifRepeated, text)
    return text
  }

  #measured(slot: Slot): Slot {
    if (this.#layout !== undefined && this.#isTruncated(slot)) return slot
    const widths = this.#rows.map((row) => widthOf(textAt(row, slot.index)))
    return { ...slot, width: Math.min(MAX_WIDTH, Math.max(slot.width, ...widths)) }
  }

  #isTruncated(slot: Slot): boolean {
    return isText(slot) && this.#screen.width !== Infinity
  }

  #format(row: Row, { above, aligned, below }: Layout): string {
    const lines = above.map((slot) => this.#cell(row, slot, true))
    const cells = aligned.map((slot, i) => this.#cell(row, slot, i === aligned.length - 1))
    if (cells.length > 0) lines.push((above.length > 0 ? INDENT : '') + cells.join(GAP))
    const omitted = row.map(({ ifOmitted }, i) =>
      ifOmitted && !aligned.some(({ index }) => index === i) ? escapeControls(ifOmitted) : ''
    )
    const note = [...omitted, ...below.map(({ index }) => this.#note(row[index]))].filter(Boolean).join('; ')
    if (note === '') return `${lines.join('\n')}\n`
    return `${lines.concat(wrapIndented(note, this.#screen.width)).join('\n')}\n`
  }

  #cell(row: Row, slot: Slot, isLast: boolean): string {
    const cell = row[slot.index] ?? { text: '' }
    const text = (this.#isTruncated(slot) ? shorten(cell, slot.width) : cell.text) || '-'
    const padding = isLast ? 0 : Math.max(0, slot.width - widthOf(text))
    return painted(text, cell.tone, this.#screen.paint) + ' '.repeat(padding)
  }
}

function textAt(row: Row, index: number): string {
  return row[index]?.text ?? ''
}
