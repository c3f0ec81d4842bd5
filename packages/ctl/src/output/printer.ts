import type { JsonValue } from '@ipfs-cluster/api'
import type { Paint, Tone } from './text/paint.ts'

/** Output formats of a value. A printer defines `text`, `view` or both. */
export interface Printer<T> {
  /**
   * Complete lines, in which remote text must be escaped with `escapeControls`. For a command of the Go release, they
   * equal its output unless the paint adds colors.
   */
  text?(value: T, paint?: Paint): string
  /** Converts the value to JSON. An array is printed as a stream of its items. */
  json(value: T): JsonValue
  /** Content for the formats `table` and `wide`, which escape it and lay it out. Without a view, they print `text`. */
  view?(value: T): readonly Block[]
  /** The cells of a row by their headers, for a command that supports the format `csv`. */
  readonly csv?: Readonly<Record<string, (value: T) => string | number>>
  /** Returns plain error messages for standard error, for errors that `text` prints only after the URL of a request. */
  reasons?(value: T): Iterable<string>
}

/** A printer for all formats. */
export type FullPrinter<T> = Printer<T> & Required<Pick<Printer<T>, 'text' | 'view'>>

/** Section of a view. A string is a paragraph, or a blank line if it is empty. */
export type Block = string | Table | Details

/** Rows below a header. Consecutive blocks with the same `columns` object form one table. */
export interface Table {
  readonly columns: Columns
  readonly rows: readonly (readonly Cell[])[]
}

/** Columns from left to right, by their titles. */
export type Columns = Readonly<Record<string, ColumnKind>>

/**
 * Behavior of a column on a terminal that is too narrow:
 *
 * - `fixed` keeps its width.
 * - `id` is never truncated, and gets a line of its own if necessary.
 * - `text` is truncated.
 * - `optional` and `optional-text` are omitted, from right to left. The latter is truncated first.
 * - `note` is always printed below its row on a terminal.
 * - `wide` appears only in the format `wide`.
 */
export type ColumnKind = 'fixed' | 'id' | 'text' | 'optional' | 'optional-text' | 'note' | 'wide'

/** Value in a table. An empty one is printed as `-`. */
export type Cell = string | number | RichCell

export interface RichCell {
  readonly text: string
  readonly tone?: Tone | undefined
  /** Returns abbreviations to try before the text is truncated, the best one first. */
  readonly shorter?: () => readonly string[]
  /** Note to print below the row if the terminal is too narrow for this column. */
  readonly ifOmitted?: string
  /** Short form of a note, which a terminal shows once the full text has been printed. */
  readonly ifRepeated?: string
}

/** Labeled paragraphs. Empty paragraphs are omitted, and so are labels without any paragraph. */
export interface Details {
  readonly head?: readonly string[]
  readonly details: readonly (readonly [labels: readonly Cell[], ...paragraphs: string[]])[]
}
