import { parseJSON } from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { isObject } from './schema/go-type.ts'
import { keysOf } from './schema/json-keys.ts'
import type { JsonKey } from './schema/json-keys.ts'
import { COMPONENTS } from './layout.ts'
import { eachOption, isGroup } from './schema/option.ts'
import type { Option, Options } from './schema/option.ts'
import { keyIn } from './schema/read.ts'

/** Top-level keys that are not components: the URL of a remote configuration, and one that was never used. */
const OTHER_KEYS = ['source', 'state']

/**
 * Finds likely mistakes that are accepted, as in the Go release: unknown keys, duplicate keys, and invalid values that
 * are replaced by the default.
 *
 * @param text - a valid service.json
 * @param file - the name of the file, which prefixes each notice
 */
export function noticesOf(text: string, file: string): string[] {
  const notices: { line: number; message: string }[] = []
  const lines = new Map<string, number>()
  let unknown: string | undefined
  for (const key of keysOf(text)) {
    const name = key.path.join('.')
    lines.set(name.toLowerCase(), key.line)
    if (key.isRepeated) notices.push({ line: key.line, message: `${name} is a duplicate; only the last value is used` })
    if (unknown !== undefined && name.startsWith(`${unknown}.`)) continue
    unknown = isKnown(key) ? undefined : name
    if (unknown !== undefined) notices.push({ line: key.line, message: `${name} is unknown and ignored` })
  }
  for (const { name, message } of invalidValues(parseJSON(text))) notices.push({ line: lines.get(name) ?? 1, message })
  return notices.sort((a, b) => a.line - b.line).map(({ line, message }) => `${file}:${line}: ${message}`)
}

function isKnown({ path }: JsonKey): boolean {
  const [top = '', ...rest] = path.map((key) => key.toLowerCase())
  if (OTHER_KEYS.includes(top)) return true
  const components = COMPONENTS.filter((component) => component.path[0] === top)
  if (components.length === 0 || rest.length === 0) return components.length > 0
  return components.some(({ path: [, key], section }) => {
    if (key === undefined) return isOption(section.options, rest)
    return rest[0] === key && isOption(section.options, rest.slice(1))
  })
}

/** True if the path leads to an option, or into its value. */
function isOption(options: Options, [key, ...rest]: readonly string[]): boolean {
  if (key === undefined) return true
  const member = options[key]
  if (member === undefined) return false
  return isGroup(member) && member.keepUnknown !== true ? isOption(member.group, rest) : true
}

function invalidValues(document: JsonValue): { name: string; message: string }[] {
  return COMPONENTS.flatMap(({ path: component, section }) =>
    [...eachOption(section.options)].flatMap(([keys, option]) => {
      const path = [...component, ...keys]
      const reason = option.unreadable === undefined ? undefined : reasonAgainst(option, valueAt(document, path))
      const name = path.join('.')
      return reason === undefined ? [] : [{ name, message: `${name} is ignored: ${reason}` }]
    })
  )
}

function reasonAgainst({ kind }: Option, json: JsonValue): string | undefined {
  if (json === null || json === '') return undefined
  try {
    kind.read(json)
    return undefined
  } catch (err) {
    return messageOf(err)
  }
}

function valueAt(json: JsonValue, [key, ...rest]: readonly string[]): JsonValue {
  if (key === undefined) return json
  if (!isObject(json)) return null
  const present = keyIn(json, key)
  return present === undefined ? null : valueAt(json[present] ?? null, rest)
}
