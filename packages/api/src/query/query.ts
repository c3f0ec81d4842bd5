import { ClusterError } from '../errors.ts'
import { parseGoBool } from '../go-values.ts'
import { compareText } from '../json/compare.ts'

/** Parameters of a URL, such as a Map or URLSearchParams. The first value of a name counts. */
export interface QueryParams {
  get(name: string): string | null | undefined
  keys(): Iterable<string>
  /** Parameters whose name or value was not UTF-8, and so contains U+FFFD in place of some bytes. Absent if unknown. */
  readonly undecodable?: ReadonlySet<string>
}

class ParsedQuery extends Map<string, string> implements QueryParams {
  readonly undecodable = new Set<string>()
}

/**
 * Parses a query as the Go release does: `+` is a space, and a pair with `;` or a bad escape is dropped.
 *
 * @param text - the query without its `?`
 */
export function parseQuery(text: string): Map<string, string> & QueryParams {
  const params = new ParsedQuery()
  for (const pair of text.split('&')) {
    if (pair === '' || pair.includes(';')) continue
    const equals = pair.indexOf('=')
    const name = unescape(equals === -1 ? pair : pair.slice(0, equals))
    const value = equals === -1 ? '' : unescape(pair.slice(equals + 1))
    if (name === undefined || value === undefined || params.has(name)) continue
    params.set(name, value)
    if (pair.includes('%') && !isDecodable(pair)) params.undecodable.add(name)
  }
  return params
}

/** Writes a query as the Go release does: sorted by name, a space as `+`. */
export function encodeQuery(params: Iterable<readonly [name: string, value: string]>): string {
  return [...params]
    .sort(([a], [b]) => compareText(a, b))
    .map(([name, value]) => `${escape(name)}=${escape(value)}`)
    .join('&')
}

/** Value of a parameter; empty if it is absent. */
export function getText(query: QueryParams, name: string): string {
  return query.get(name) ?? ''
}

/**
 * Value of a parameter that will be stored, which has to be UTF-8.
 *
 * @throws ClusterError `ERR_NOT_UTF8` if the value is not UTF-8, with the message of the Go release
 */
export function getStoredText(query: QueryParams, name: string): string {
  if (query.undecodable?.has(name) !== true) return getText(query, name)
  throw new ClusterError('ERR_NOT_UTF8', 'string field contains invalid UTF-8')
}

/** @throws ClusterError `ERR_BAD_REQUEST` if the value is not a decimal integer of 64 bits */
export function getInteger(query: QueryParams, name: string, absent: number): number {
  const text = getText(query, name)
  if (text === '') return absent
  if (!/^[+-]?\d+$/.test(text) || BigInt.asIntN(64, toBigInt(text)) !== toBigInt(text)) throw invalidParameter(name)
  return Number(text)
}

/** @throws ClusterError `ERR_BAD_REQUEST` if the value is not a boolean by Go's rules */
export function getBoolean(query: QueryParams, name: string, absent: boolean): boolean {
  const text = getText(query, name)
  if (text === '') return absent
  try {
    return parseGoBool(text)
  } catch {
    throw invalidParameter(name)
  }
}

export function invalidParameter(name: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', `parameter ${name} invalid`)
}

function toBigInt(text: string): bigint {
  return BigInt(text.startsWith('+') ? text.slice(1) : text)
}

function escape(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replace(/%20|[!'()*]/g, (match) =>
    match === '%20' ? '+' : `%${match.charCodeAt(0).toString(16).toUpperCase()}`
  )
}

/** Returns undefined if an escape is malformed. Bytes that are not UTF-8 become U+FFFD. */
function unescape(text: string): string | undefined {
  const spaced = text.replaceAll('+', ' ')
  if (!spaced.includes('%')) return spaced
  if (/%(?![0-9a-fA-F]{2})/.test(spaced)) return undefined
  return spaced.replace(/(?:%[0-9a-fA-F]{2})+/g, (escapes) => {
    const bytes = escapes
      .slice(1)
      .split('%')
      .map((hex) => Number.parseInt(hex, 16))
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(Uint8Array.from(bytes))
  })
}

/** True if the well-formed escapes of a text are UTF-8. */
function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text)
    return true
  } catch {
    return false
  }
}
