import { ClusterError } from '../errors.ts'
import { formatNumber, newJsonMap, quote, sortedKeys } from './value.ts'
import type { JsonObject, JsonValue } from './value.ts'

/** Registers a named schema, and returns a reference to it. */
export type DefineSchema = (name: string, schema: JsonObject) => JsonObject

/** A type that has a JSON Schema, in the dialect of OpenAPI 3.1. */
export interface JsonType {
  schema(define: DefineSchema): JsonObject
}

/**
 * Encodes and decodes a type as JSON, by the rules of Go's encoding/json. One declaration gives all forms of a type, so
 * they cannot drift apart.
 */
export interface JsonCodec<T> extends JsonType {
  /** The value as plain JSON data. */
  toJSON(value: T): JsonValue
  /**
   * Encodes the value as one line of JSON text, without building the plain data first. Long listings use this for
   * speed.
   */
  toText(this: void, value: T): string
  /**
   * @param path - place of the value in the document, for error messages
   * @throws ClusterError `ERR_BAD_JSON` if the value has the wrong type
   */
  fromJSON(value: NonNullable<unknown>, path: string): T
  /** The value of an absent or null member. */
  zero(): T
  /** True if `omitempty` leaves the value out. */
  isEmpty(value: T): boolean
}

function badJson(path: string, expected: string, value: unknown): ClusterError {
  let found = `a value of type ${typeof value}`
  if (value === null) found = 'null'
  else if (Array.isArray(value)) found = 'a list'
  return new ClusterError('ERR_BAD_JSON', `${path === '' ? 'the document' : path} must be ${expected}, not ${found}`)
}

/** Creates a codec for a type that JSON supports natively. */
function scalar<T extends JsonValue>(
  type: string,
  zero: T,
  toText: (value: T) => string,
  read: JsonCodec<T>['fromJSON']
): JsonCodec<T> {
  return {
    toJSON: (value) => value,
    toText,
    fromJSON: read,
    schema: () => ({ type }),
    zero: () => zero,
    isEmpty: (value) => value === zero
  }
}

export const text: JsonCodec<string> = scalar('string', '', quote, (value, path) => {
  if (typeof value !== 'string') throw badJson(path, 'text', value)
  return value
})

export const boolean: JsonCodec<boolean> = scalar<boolean>('boolean', false, String, (value, path) => {
  if (typeof value !== 'boolean') throw badJson(path, 'true or false', value)
  return value
})

/** A Go float. */
export const float: JsonCodec<number> = scalar('number', 0, formatNumber, (value, path) => {
  if (typeof value === 'bigint') return Number(value)
  if (typeof value !== 'number') throw badJson(path, 'a number', value)
  return value
})

/** A Go integer that is small in practice. A value beyond 2^53 loses its last digits. */
export const integer: JsonCodec<number> = scalar('integer', 0, formatNumber, (value, path) => {
  if (typeof value === 'bigint') return Number(value)
  if (typeof value !== 'number' || !Number.isInteger(value)) throw badJson(path, 'an integer', value)
  return value
})

/** Like {@link integer}, but refuses negative numbers. */
export const unsigned: JsonCodec<number> = {
  ...integer,
  fromJSON(value, path) {
    const number = integer.fromJSON(value, path)
    if (number < 0) throw badJson(path, 'a non-negative integer', value)
    return number
  }
}

/** A Go integer of 64 bits, exact. */
export const bigInteger: JsonCodec<bigint> = {
  toJSON: (value) => value,
  toText: String,
  fromJSON(value, path) {
    if (typeof value === 'bigint') return value
    if (typeof value !== 'number' || !Number.isInteger(value)) throw badJson(path, 'an integer', value)
    return BigInt(value)
  },
  schema: () => ({ type: 'integer' }),
  zero: () => 0n,
  isEmpty: (value) => value === 0n
}

/** Creates a codec for a value that JSON stores as text, such as an enum, a CID or a time. */
export function parsed<T>(
  expected: string,
  zero: T,
  format: (value: T) => string | null,
  parse: (text: string) => T
): JsonCodec<T> {
  return {
    toJSON: format,
    toText(value) {
      const formatted = format(value)
      return formatted === null ? 'null' : quote(formatted)
    },
    fromJSON(value, path) {
      if (typeof value !== 'string') throw badJson(path, expected, value)
      try {
        return parse(value)
      } catch (cause) {
        const reason = cause instanceof Error ? cause.message : 'malformed'
        throw new ClusterError('ERR_BAD_JSON', `${path}: ${reason}`, { cause })
      }
    },
    schema: () => ({ type: 'string' }),
    zero: () => zero,
    isEmpty: (value) => value === zero
  }
}

/** Adds keywords to the schema of a codec. Decoding does not check them. */
export function refine<T>(codec: JsonCodec<T>, keywords: JsonObject): JsonCodec<T> {
  return { ...codec, schema: (define) => ({ ...codec.schema(define), ...keywords }) }
}

/** The schema keyword of {@link emptyMeans}. */
export const EMPTY_KEYWORD = 'x-empty'

/**
 * Allows empty text or an empty list in a request body, where the REST API otherwise refuses them.
 *
 * @param meaning - effect of the empty value, for the OpenAPI document
 */
export function emptyMeans<T>(codec: JsonCodec<T>, meaning: string): JsonCodec<T> {
  return refine(codec, { [EMPTY_KEYWORD]: meaning })
}

/** Creates a codec for an enum. Decoding accepts any text, because newer peers may send additional words. */
export function word(...words: string[]): JsonCodec<string> {
  return refine(text, { enum: words })
}

/**
 * Creates a codec for a closed enum. Unlike {@link word}, it rejects any other text. The zero value is the first word.
 */
export function choice<T extends string>(what: string, words: readonly [T, ...T[]]): JsonCodec<T> {
  const parse = (value: string): T => {
    const found = words.find((each) => each === value)
    if (found === undefined) throw new SyntaxError(`use one of ${words.join(', ')}`)
    return found
  }
  return refine(parsed<T>(what, words[0], identity, parse), { enum: words })
}

/**
 * Like {@link choice}, but also reads the words of a newer version, so that a record stays visible. Code that uses the
 * value must fail closed.
 */
export function openChoice<T extends string>(words: readonly [T, ...T[]]): JsonCodec<T> {
  return refine(
    parsed<T>('text', words[0], identity, (value) => value as T),
    { enum: words }
  )
}

/** Format function of {@link parsed} for types that are strings. */
export function identity(value: string): string {
  return value
}

/** A list that is never null in our types: null is read as empty. */
export function list<T>(item: JsonCodec<T>): JsonCodec<T[]> {
  return {
    toJSON: (values) => values.map((value) => item.toJSON(value)),
    toText: (values) => listText(item, values),
    fromJSON: (value, path) => readList(item, value, path),
    schema: (define) => ({ type: 'array', items: item.schema(define) }),
    zero: () => [],
    isEmpty: (values) => values.length === 0
  }
}

function listText<T>(item: JsonCodec<T>, values: readonly T[]): string {
  let out = '['
  for (let i = 0; i < values.length; i++) out += (i === 0 ? '' : ',') + item.toText(values[i] as T)
  return `${out}]`
}

function readList<T>(item: JsonCodec<T>, value: unknown, path: string): T[] {
  if (!Array.isArray(value)) throw badJson(path, 'a list', value)
  return value.map((entry: unknown, i) =>
    entry === null || entry === undefined ? item.zero() : item.fromJSON(entry, `${path}[${i}]`)
  )
}

/** A map with text keys. */
export function record<T>(item: JsonCodec<T>): JsonCodec<Record<string, T>> {
  return {
    toJSON(map) {
      const result = newJsonMap()
      for (const [key, value] of Object.entries(map)) result[key] = item.toJSON(value)
      return result
    },
    toText: (map) => recordText(item, map),
    fromJSON: (value, path) => readRecord(item, value, path),
    schema: (define) => ({ type: 'object', additionalProperties: item.schema(define) }),
    zero: () => ({}),
    isEmpty: (map) => Object.keys(map).length === 0
  }
}

function recordText<T>(item: JsonCodec<T>, map: Record<string, T>): string {
  let out = '{'
  for (const key of sortedKeys(map)) out += `${out === '{' ? '' : ','}${quote(key)}:${item.toText(map[key] as T)}`
  return `${out}}`
}

function readRecord<T>(item: JsonCodec<T>, value: unknown, path: string): Record<string, T> {
  // The copy has an own property even for the key "__proto__", so no assignment can change its prototype.
  const result: Record<string, unknown> = { ...asObject(value, path) }
  for (const key of Object.keys(result)) {
    const entry = result[key]
    result[key] = entry === null || entry === undefined ? item.zero() : item.fromJSON(entry, join(path, key))
  }
  return result as Record<string, T>
}

/** A value that may be null in our types: a Go slice, map or pointer. */
export function nullable<T>(codec: JsonCodec<T>): JsonCodec<T | null> {
  return {
    toJSON: (value) => (value === null ? null : codec.toJSON(value)),
    toText: (value) => (value === null ? 'null' : codec.toText(value)),
    fromJSON: (value, path) => codec.fromJSON(value, path),
    schema: (define) => ({ anyOf: [codec.schema(define), { type: 'null' }] }),
    zero: () => null,
    isEmpty: (value) => value === null || codec.isEmpty(value)
  }
}

/** A value that may be undefined in our types. Declare it with `optional`. */
export function absentable<T>(codec: JsonCodec<T>): JsonCodec<T | undefined> {
  return {
    toJSON: (value) => (value === undefined ? null : codec.toJSON(value)),
    toText: (value) => (value === undefined ? 'null' : codec.toText(value)),
    fromJSON: (value, path) => codec.fromJSON(value, path),
    schema: (define) => codec.schema(define),
    zero: () => undefined,
    isEmpty: (value) => value === undefined
  }
}

export function asObject(value: unknown, path: string): JsonObject {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw badJson(path, 'an object', value)
  return value as JsonObject
}

export function join(path: string, key: string): string {
  return path === '' ? key : `${path}.${key}`
}
