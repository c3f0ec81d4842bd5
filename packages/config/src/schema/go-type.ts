import { newJsonMap, parseGoBool, parseGoFloat, parseGoInt, parseGoUint } from '@ipfs-cluster/api'
import type { JsonObject, JsonValue } from '@ipfs-cluster/api'

/** The Go type of a JSON value: its valid and zero values, and its form in the environment. */
export interface GoType {
  /** Name in Go's error messages. */
  readonly name: string
  /** Value of an absent key. */
  readonly zero: JsonValue
  /** True if the value, which is not null, has this type. */
  accepts(value: JsonValue): boolean
  /**
   * Parses an environment variable like the envconfig library.
   *
   * @throws Error if the text is not a value of this type, with Go's message
   */
  fromEnv(text: string): JsonValue
}

const isText = (value: JsonValue): boolean => typeof value === 'string'
const isTextList = (value: JsonValue): boolean => isList(value) && value.every(isText)

export const goString: GoType = { name: 'string', zero: '', accepts: isText, fromEnv: (text) => text }

export const goBool: GoType = {
  name: 'bool',
  zero: false,
  accepts: (value) => typeof value === 'boolean',
  fromEnv: parseGoBool
}

export const goInt: GoType = {
  name: 'int',
  zero: 0,
  accepts: (value) => typeof value === 'bigint' || Number.isInteger(value),
  fromEnv: parseGoInt
}

export const goUint: GoType = {
  name: 'uint64',
  zero: 0,
  accepts: (value) => goInt.accepts(value) && Number(value) >= 0,
  fromEnv: parseGoUint
}

export const goFloat: GoType = {
  name: 'float64',
  zero: 0,
  accepts: (value) => typeof value === 'number' || typeof value === 'bigint',
  fromEnv: parseGoFloat
}

export const goList: GoType = {
  name: '[]string',
  zero: [],
  accepts: isTextList,
  fromEnv: (text) => (text.trim() === '' ? [] : text.split(','))
}

/** A list that may be written as a single string. */
export const goStrings: GoType = {
  ...goList,
  name: 'config.Strings',
  accepts: (value) => isText(value) || isTextList(value)
}

export const goMap: GoType = {
  name: 'map[string]string',
  zero: null,
  accepts: (value) => isObject(value) && Object.values(value).every(isText),
  fromEnv: (text) => pairs(text, (value) => value)
}

export const goMapOfLists: GoType = {
  name: 'map[string][]string',
  zero: null,
  accepts: (value) => isObject(value) && Object.values(value).every(isTextList),
  fromEnv: (text) => pairs(text, (value) => [value])
}

export function isObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !isList(value)
}

export function isList(value: JsonValue): value is readonly JsonValue[] {
  return Array.isArray(value)
}

/** Name of a JSON type in Go's error messages. */
export function jsonKind(value: JsonValue): string {
  if (typeof value === 'boolean') return 'bool'
  if (typeof value === 'number' || typeof value === 'bigint') return 'number'
  if (value === null) return 'null'
  if (typeof value === 'string') return 'string'
  return isList(value) ? 'array' : 'object'
}

/** Parses `key:value,key:value`. */
function pairs(text: string, toValue: (value: string) => JsonValue): JsonObject {
  const map = newJsonMap()
  if (text.trim() === '') return map
  for (const pair of text.split(',')) {
    const [key, value, ...rest] = pair.split(':')
    if (key === undefined || value === undefined || rest.length > 0)
      throw new Error(`invalid map item: ${JSON.stringify(pair)}`)
    map[key] = toValue(value)
  }
  return map
}
