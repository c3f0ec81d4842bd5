import { escapeControls, stringify } from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import { PLAIN } from './text/paint.ts'
import type { Paint } from './text/paint.ts'
import type { Printer } from './printer.ts'

/** Output formats. */
export const ENCODINGS = ['text', 'json', 'table', 'wide', 'csv'] as const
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

/** Returns the text format of the Go release, colored by `paint`. */
export function textForm(paint: Paint = PLAIN): Form {
  const one: Form['one'] = (printer, value) => {
    if (printer.text === undefined) throw new TypeError('this value can be printed only as a table or as JSON')
    return printer.text(value, paint)
  }
  return {
    one,
    list: (printer, values) => values.map((value) => one(printer, value)).join(''),
    flush: () => '',
    end: () => ''
  }
}

/** JSON documents, or a list for the values of a single response. */
export const jsonForm: Form = {
  one: (printer, value) => [printer.json(value)].flat().map(formatJson).join(''),
  list: (printer, values) => formatJson(values.map((value) => printer.json(value))),
  flush: () => '',
  end: () => ''
}

/** Control characters that JSON allows in strings. Escaping them does not change the value. */
const RAW_CONTROLS = /[\u007f-\u009f\p{Bidi_Control}]/gu

/** JSON on one line, which is safe for a terminal. */
export function inlineJson(value: JsonValue): string {
  return escapeControls(JSON.stringify(value))
}

/** JSON with the indentation of the Go release. */
export function formatJson(value: JsonValue): string {
  return `${stringify(value, 4).replace(RAW_CONTROLS, escapeControls)}\n`
}
