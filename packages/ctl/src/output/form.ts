import { stringify } from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import { PLAIN } from './text/paint.ts'
import type { Paint } from './text/paint.ts'
import type { Printer } from './printer.ts'

/** Output formats. */
export const ENCODINGS = ['text', 'json', 'table', 'wide'] as const
export type Encoding = (typeof ENCODINGS)[number]

/** Converts values to text. A form may buffer some, to align them. */
export interface Form {
  one<T>(printer: Printer<T>, value: T): string
  /** Values of a single response. */
  list<T>(printer: Printer<T>, values: readonly T[]): string
  /** Flushes the buffer; further values of the same kind follow. */
  flush(): string
  /** Flushes the buffer at the end of a list. */
  end(): string
}

/** Text of the Go release, with colours if the paint has any. */
export function textForm(paint: Paint = PLAIN): Form {
  return {
    one: (printer, value) => printer.text(value, paint),
    list: (printer, values) => values.map((value) => printer.text(value, paint)).join(''),
    flush: () => '',
    end: () => ''
  }
}

/** JSON documents, or a list for the values of a single response. */
export const jsonForm: Form = {
  one: (printer, value) => formatJson(printer.json(value)),
  list: (printer, values) => formatJson(values.map((value) => printer.json(value))),
  flush: () => '',
  end: () => ''
}

/** JSON with the indentation of the Go release. */
export function formatJson(value: JsonValue): string {
  return `${stringify(value, 4)}\n`
}
