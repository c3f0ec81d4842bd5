import { redactUrl } from '@ipfs-cluster/api'
import type { JsonObject, JsonValue } from '@ipfs-cluster/api'
import { ConfigError } from './errors.ts'
import { isObject } from './schema/go-type.ts'
import { keyIn } from './schema/read.ts'
import { sourceOf } from './service-config.ts'

/**
 * @param key - the option to change, for the error message
 * @throws ConfigError if a service.json refers to a remote configuration
 */
export function requireLocal(text: string, key: string): void {
  const source = sourceOf(text)
  if (source === undefined) return
  throw new ConfigError('this peer loads its configuration from a URL', {
    path: ['source'],
    found: redactUrl(source),
    allowed: `a local configuration. Change ${key} in the remote file instead`
  })
}

/** Returns a document with a new value at a path. Keeps the order and the spelling of existing keys. */
export function replaceIn(document: JsonObject, [name, ...rest]: readonly string[], value: JsonValue): JsonObject {
  if (name === undefined) return document
  const key = keyIn(document, name) ?? name
  const below = document[key] ?? null
  return { ...document, [key]: rest.length === 0 ? value : replaceIn(isObject(below) ? below : {}, rest, value) }
}
