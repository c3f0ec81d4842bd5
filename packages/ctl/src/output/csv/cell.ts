/**
 * Keeps text intact in a spreadsheet, which would run `=x`, and convert `007`, `1e5` or `2024-01-02`. Quotes prevent
 * neither, so such a cell gets a leading apostrophe (https://owasp.org/www-community/attacks/CSV_Injection). Pure.
 */
import { inlineJson } from '../form.ts'

/** Formulas, also in full-width characters, error values such as `#N/A`, booleans, and the apostrophe itself. */
const SPECIAL = /^(?:[=+\-@#'＝＋－＠]|(?:true|false)$)/i

/** The letters that numbers, dates and times can contain. */
const VALUE_WORDS =
  /(?<!\p{L})(?:(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec|mon|tue|wed|thu|fri|sat|sun)[a-z]*|[ap]m?|[etz])(?!\p{L})/giu

/** Spreadsheets, terminals and the reader change control characters and outer spaces, except for inner line feeds. */
const FRAGILE = /^\s|\s$|(?!\n)[\p{Cc}\p{Bidi_Control}\u2028\u2029]/u

export function writeCell(text: string): string {
  const isValue = SPECIAL.test(text) || (/\p{Nd}/u.test(text) && !/\p{L}/u.test(text.replace(VALUE_WORDS, '')))
  // After an apostrophe, a quote always begins a JSON string.
  if (FRAGILE.test(text) || (isValue && text.startsWith('"'))) return `'${inlineJson(text)}`
  return isValue ? `'${text}` : text
}

/** Reverses {@link writeCell}. Any other apostrophe, as in `'90s music`, belongs to the text. */
export function readCell(cell: string): string {
  if (!cell.startsWith("'")) return cell
  const text = cell.startsWith(`'"`) ? parseString(cell.slice(1)) : cell.slice(1)
  return text !== undefined && writeCell(text) === cell ? text : cell
}

function parseString(json: string): string | undefined {
  try {
    return JSON.parse(json) as string
  } catch {
    return undefined
  }
}
