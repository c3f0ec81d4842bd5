import { ClusterError } from '../errors.ts'
import { defaultPinOptions } from '../pins/pin-defaults.ts'
import type { PinChanges } from '../pins/pin-changes.ts'
import { PinOptions } from '../pins/pin.ts'
import { emptyMeans, nullable, record, text } from './codec.ts'
import type { DefineSchema } from './codec.ts'
import type { JsonObject, JsonValue } from './value.ts'

type Name = keyof PinChanges

const { pinUpdate: _pinUpdate, shardSize: _shardSize, ...changeable } = PinOptions.fields

/** Names of the options that can be changed, by their JSON keys. */
const NAMES: ReadonlyMap<string, Name> = new Map(
  Object.entries(changeable).map(([name, { key }]) => [key, name as Name])
)

const metadataChanges = nullable(record(nullable(emptyMeans(text, 'Stored as it is'))))

/** The options that an empty value clears, by their JSON keys. */
const CLEARED: ReadonlySet<string> = new Set([
  changeable.name.key,
  changeable.userAllocations.key,
  changeable.origins.key
])

/** JSON Schema of {@link pinChangesToJSON}. */
export function pinChangesSchema(define: DefineSchema): JsonObject & { properties: JsonObject } {
  const options = Object.values(changeable).map(({ key, codec }) => {
    const option = nullable<unknown>(codec)
    return [key, (CLEARED.has(key) ? emptyMeans(option, 'Clears the option') : option).schema(define)] as const
  })
  const metadata = {
    ...metadataChanges.schema(define),
    description: 'Metadata entries to set. A null value removes an entry. Entries that you omit are unchanged.'
  }
  return { type: 'object', properties: { ...Object.fromEntries(options), metadata }, additionalProperties: false }
}

/** Changes as a JSON merge patch (RFC 7396): absent members stay as they are. */
export function pinChangesToJSON({ metadata, ...options }: PinChanges): JsonObject {
  const document = PinOptions.toJSON({ ...defaultPinOptions(), ...options })
  const given = [...NAMES].flatMap(([key, name]): [string, JsonValue][] => {
    if (name === 'metadata') return metadata === undefined ? [] : [[key, metadataChanges.toJSON(metadata)]]
    return options[name] === undefined ? [] : [[key, document[key] ?? null]]
  })
  return Object.fromEntries(given)
}

/**
 * Reads {@link pinChangesToJSON}. `null` gives an option its default.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` for a member that cannot be changed
 * @throws ClusterError `ERR_BAD_JSON` for a value of the wrong type
 */
export function pinChangesFromJSON({ metadata, ...document }: JsonObject): PinChanges {
  const options = PinOptions.fromJSON(document)
  const given = Object.keys(document).map((key) => {
    const name = NAMES.get(key)
    if (name !== undefined) return [name, options[name]] as const
    const keys = [...NAMES.keys()].join(', ')
    throw new ClusterError('ERR_BAD_REQUEST', `${JSON.stringify(key)} cannot be changed. You can change: ${keys}`)
  })
  return {
    ...(Object.fromEntries(given) as PinChanges),
    ...(metadata !== undefined && {
      metadata: metadata === null ? null : metadataChanges.fromJSON(metadata, 'metadata')
    })
  }
}
