/**
 * Refuses empty values in a JSON body, which a handler would take for an omitted selector. The schema of a member
 * exempts it by stating what an empty value means (`emptyMeans`).
 */
import { ClusterError, EMPTY_KEYWORD } from '@ipfs-cluster/api'
import type { JsonObject, JsonType, JsonValue } from '@ipfs-cluster/api'

const schemas = new WeakMap<JsonType, JsonObject>()

/** @throws ClusterError `ERR_BAD_REQUEST` for blank text, a blank key or an empty list */
export function refuseEmptyMembers(json: JsonValue, type: JsonType): void {
  const schema = schemas.getOrInsertComputed(type, () => type.schema((_name, definition) => definition))
  const [place] = emptyPlaces(json, schema, '')
  if (place !== undefined)
    throw new ClusterError('ERR_BAD_REQUEST', `${place || 'the document'} is empty. Give it a value, or omit it`)
}

function* emptyPlaces(value: JsonValue | undefined, declared: JsonValue | undefined, path: string): Generator<string> {
  const schema = withoutNull(declared)
  const mayBeEmpty = EMPTY_KEYWORD in schema
  if (typeof value === 'string') {
    if (value.trim() === '' && !mayBeEmpty) yield path
  } else if (Array.isArray(value)) {
    if (value.length === 0 && !mayBeEmpty) yield path
    for (const [i, item] of (value as JsonValue[]).entries())
      yield* emptyPlaces(item ?? '', schema['items'], `${path}[${i}]`)
  } else if (typeof value === 'object' && value !== null) {
    const properties = schema['properties'] as JsonObject | undefined
    for (const [key, member] of Object.entries(value)) {
      if (key.trim() === '') yield `a key of ${path || 'the document'}`
      yield* emptyPlaces(member, properties?.[key] ?? schema['additionalProperties'], path ? `${path}.${key}` : key)
    }
  }
}

/** Merges the schema of a nullable value with its first alternative, which describes the value. */
function withoutNull(schema: JsonValue | undefined): JsonObject {
  if (typeof schema !== 'object' || schema === null) return {}
  const { anyOf, ...keywords } = schema as JsonObject
  return Array.isArray(anyOf) ? { ...withoutNull(anyOf[0] as JsonValue), ...keywords } : keywords
}
