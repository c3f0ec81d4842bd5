import type { JsonValue } from './value.ts'

type Reviver = (key: string, value: unknown, context?: object) => unknown

/**
 * Random prefix of the placeholder keys, which no input can contain by chance or on purpose. The prefix is created on
 * first use, because the first random number of a process takes 0.2 ms.
 */
let standIn: string | undefined

/**
 * Parses JSON whose keys may contain escapes. `JSON.parse` of V8 can return a wrong key for these: after any document
 * with the key `\`, the key `"` is read as `\` too (https://github.com/nodejs/node/issues/63785). Such keys are
 * therefore parsed one by one as values, and inserted afterward.
 *
 * @throws SyntaxError when the text is not JSON
 */
export function parseEscapedKeys(text: string, reviver?: Reviver): JsonValue {
  const prefix = (standIn ??= `${globalThis.crypto.randomUUID()}:`)
  const keys: string[] = []
  let plain = ''
  let copied = 0
  for (let start = text.indexOf('"'); start !== -1;) {
    const { end, isEscaped } = endOfString(text, start)
    if (isEscaped && isKey(text, end)) {
      plain += `${text.slice(copied, start)}"${prefix}${keys.length}"`
      keys.push(JSON.parse(text.slice(start, end)) as string)
      copied = end
    }
    start = text.indexOf('"', end)
  }
  const value = JSON.parse(plain + text.slice(copied), reviver) as JsonValue
  return keys.length === 0 ? value : withKeys(value, keys, prefix)
}

/** Finds the position after the closing quote of the string that begins at `start`. */
function endOfString(text: string, start: number): { end: number; isEscaped: boolean } {
  let isEscaped = false
  for (let i = start + 1; i < text.length; i++) {
    const char = text.charCodeAt(i)
    if (char === 0x22) return { end: i + 1, isEscaped }
    if (char !== 0x5c) continue
    isEscaped = true
    i++
  }
  return { end: text.length, isEscaped }
}

/** True if a colon follows the string that ends at `end`. */
function isKey(text: string, end: number): boolean {
  let i = end
  while (' \n\r\t'.includes(text.charAt(i)) && i < text.length) i++
  return text[i] === ':'
}

function withKeys(value: JsonValue, keys: readonly string[], prefix: string): JsonValue {
  if (Array.isArray(value)) return value.map((item: JsonValue) => withKeys(item, keys, prefix))
  if (typeof value !== 'object' || value === null) return value
  const keyOf = (key: string): string =>
    key.startsWith(prefix) ? (keys[Number(key.slice(prefix.length))] ?? key) : key
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [keyOf(key), withKeys(member, keys, prefix)]))
}
