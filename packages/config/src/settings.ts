import { parseJSON } from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import type { GoType } from './schema/go-type.ts'
import { bool, float, int, text } from './schema/kinds.ts'
import type { Kind } from './schema/kinds.ts'
import { option } from './schema/option.ts'
import type { Group, Option } from './schema/option.ts'

const goJson: GoType = { name: 'object', zero: null, accepts: () => true, fromEnv: parseJSON }

/** Any JSON value. */
export const anything: Kind<JsonValue> = {
  go: goJson,
  allowed: 'any JSON',
  read: (json) => json,
  write: (json) => json
}

/**
 * Declares the options of a Go storage engine by their defaults. This peer does not use them, but keeps them when it
 * rewrites a file, including unknown keys. As in the Go release, zero values mean the default.
 */
export function engineSettings(engine: string, defaults: Readonly<Record<string, JsonValue>>): Group {
  const entries = Object.entries(defaults).map(([key, value]) => [key, setting(engine, key, value)])
  return { group: Object.fromEntries(entries) as Record<string, Option>, keepUnknown: true }
}

function setting(engine: string, key: string, value: JsonValue): Option {
  const doc = `Option \`${key}\` of ${engine}. Kept for the Go release, not used.`
  const init = { default: value, doc }
  if (typeof value === 'boolean') return option<JsonValue>(bool, init)
  if (typeof value === 'string') return option<JsonValue>(text, init)
  if (typeof value !== 'number') return option(anything, init)
  return option<JsonValue>(Number.isInteger(value) ? int : float, init)
}
