import type { JsonValue } from '@ipfs-cluster/api'
import type { Paint } from './text/paint.ts'

/** Output formats of a value. */
export interface Printer<T> {
  /** Complete lines. Without a paint they equal those of the Go release. */
  text(value: T, paint?: Paint): string
  json(value: T): JsonValue
  readonly table: Table<T>
  /** Plain errors, printed on standard error if the text has them only inside the URL of a request. */
  reasons?(value: T): Iterable<string>
}

export interface Table<T> {
  readonly head: readonly string[]
  /** Columns that are left out on a terminal. */
  readonly wideOnly?: readonly string[]
  /** Columns of IDs, which are shortened first. */
  readonly ids?: readonly string[]
  rows(value: T): readonly (readonly string[])[]
}
