import { asObject, join } from './codec.ts'
import type { DefineSchema, JsonCodec } from './codec.ts'
import { quote, stringify } from './value.ts'
import type { JsonObject, JsonValue } from './value.ts'

/** One member of an object. */
export interface JsonField<T> {
  readonly key: string
  readonly codec: JsonCodec<T>
  readonly omitEmpty: boolean
  readonly isReadOnly: boolean
}

/** The members of an object in the order in which they are written. */
export type JsonFields = Readonly<Record<string, JsonField<unknown>>>

/** A member that is always written. */
export function field<T>(key: string, codec: JsonCodec<T>): JsonField<T> {
  return { key, codec, omitEmpty: false, isReadOnly: false }
}

/** A member that is omitted if it is empty (`omitempty`). */
export function optional<T>(key: string, codec: JsonCodec<T>): JsonField<T> {
  return { key, codec, omitEmpty: true, isReadOnly: false }
}

/** A member that is read, but is never written and is not in the schema. */
export function readOnly<T>(key: string, codec: JsonCodec<T>): JsonField<T> {
  return { key, codec, omitEmpty: true, isReadOnly: true }
}

/** Codec of a type that can be a whole JSON document. */
export interface JsonDocument<T> extends JsonCodec<T> {
  /** The value as plain data, for `stringify` or as part of a larger document. */
  toJSON(this: void, value: T): JsonObject
  /**
   * Reads the result of `parseJSON` as the Go release does: unknown keys are ignored, keys match in any case, absent
   * and null members get their zero value.
   *
   * @throws ClusterError `ERR_BAD_JSON`, naming the member that has the wrong type
   */
  fromJSON(this: void, value: unknown, path?: string): T
  /** The value as one line of a stream, with its line feed. Several times as fast as `stringify`. */
  toLine(this: void, value: T): string
}

/** Extends the codec of an object or a map to whole documents. */
export function document<T>(codec: JsonCodec<T>): JsonDocument<T> {
  return {
    ...codec,
    toJSON: (value) => codec.toJSON(value) as JsonObject,
    fromJSON: (value, path = '') =>
      value === null || value === undefined ? codec.zero() : codec.fromJSON(value, path),
    toLine: (value) => `${codec.toText(value)}\n`
  }
}

/** Declaration of an object type; see `struct`. */
export interface JsonStruct<F extends JsonFields> extends JsonDocument<ObjectOf<F>> {
  /** Name of its schema in the OpenAPI document. */
  readonly schemaName: string
  /** Spread these into another declaration to extend the type. */
  readonly fields: F
}

/** The TypeScript type of a declaration. Its members keep the docstrings of the fields. */
export type Infer<S extends { readonly fields: JsonFields }> = ObjectOf<S['fields']>

type ValueOf<F> = F extends JsonField<infer T> ? T : never
type RequiredMembers<F> = { [K in keyof F as undefined extends ValueOf<F[K]> ? never : K]: ValueOf<F[K]> }
type OptionalMembers<F> = { [K in keyof F as undefined extends ValueOf<F[K]> ? K : never]?: ValueOf<F[K]> }
type ObjectOf<F> = RequiredMembers<F> & OptionalMembers<F>

/**
 * Declares an object type: its JSON codec, its schema and, with {@link Infer}, its TypeScript type. `npm run docs`
 * copies the docstrings to the OpenAPI document.
 *
 * @param keywords - additions to the schema
 */
export function struct<F extends JsonFields>(schemaName: string, fields: F, keywords: JsonObject = {}): JsonStruct<F> {
  const schema = (define: DefineSchema): JsonObject =>
    define(schemaName, { ...objectSchema(fields, define), ...keywords })
  return { ...document({ ...objectCodec<ObjectOf<F>>(fields), schema }), schemaName, fields }
}

/** Key of the unknown members. A symbol survives when the value is spread, and other codecs do not write it. */
const UNKNOWN = Symbol.for('ipfs-cluster.unknown-fields')

type WithUnknown = { readonly [UNKNOWN]?: JsonObject }

/**
 * Like {@link struct}, for a type that peers store. The codec preserves members that a newer version has added
 * (docs/dev/spec/formats.md). To edit a value without losing those members, spread it.
 */
export function storedStruct<F extends JsonFields>(schemaName: string, fields: F): JsonStruct<F> {
  const known = struct(schemaName, fields)
  let keys: ReadonlySet<string> | undefined
  const isUnknown = (key: string): boolean => {
    keys ??= new Set(Object.values(fields).map((member) => fold(member.key)))
    return !keys.has(key) && !keys.has(fold(key))
  }
  const toJSON = (value: ObjectOf<F>): JsonObject => ({ ...known.toJSON(value), ...unknownFieldsOf(value) })
  const codec = document<ObjectOf<F>>({
    ...known,
    toJSON,
    toText: (value) => (UNKNOWN in value ? stringify(toJSON(value)) : known.toText(value)),
    fromJSON(json, path) {
      const unknown = Object.entries(asObject(json, path)).filter(([key]) => isUnknown(key))
      const value = known.fromJSON(json, path)
      return unknown.length === 0 ? value : withUnknownFields(value, Object.fromEntries(unknown))
    }
  })
  return { ...known, ...codec }
}

/**
 * Returns the members of a {@link storedStruct} value that are unknown to this version, as JSON. Empty for an absent
 * value.
 */
export function unknownFieldsOf(value: object | undefined): JsonObject {
  const stored: WithUnknown | undefined = value
  return stored?.[UNKNOWN] ?? {}
}

/** Attaches unknown members to a {@link storedStruct} value, typically the members of the value that it replaces. */
export function withUnknownFields<T extends object>(value: T, unknown: JsonObject): T {
  return Object.keys(unknown).length === 0 ? value : { ...value, [UNKNOWN]: unknown }
}

/** Schema of an object with exactly these members. */
export function objectSchema(fields: JsonFields, define: DefineSchema): JsonObject & { properties: JsonObject } {
  const written = Object.values(fields).filter(({ isReadOnly }) => !isReadOnly)
  return {
    type: 'object',
    properties: Object.fromEntries(written.map(({ key, codec }) => [key, codec.schema(define)])),
    required: written.filter(({ omitEmpty }) => !omitEmpty).map(({ key }) => key),
    additionalProperties: false
  }
}

function objectCodec<T>(fields: JsonFields): Omit<JsonCodec<T>, 'schema'> {
  // The table is built on first use, because a short-lived program needs only one or two of all the declared types.
  let known: Members<T> | undefined
  const table = (): Members<T> => (known ??= membersOf(fields))
  const zero = (): T => {
    const { template, mutable } = table()
    const result = { ...template }
    for (const { name, codec } of mutable) result[name] = codec.zero()
    return result
  }
  return {
    zero,
    toJSON(value) {
      const result: Record<string, JsonValue> = {}
      for (const { name, key, codec, omitEmpty } of table().written) {
        if (!omitEmpty || !codec.isEmpty(value[name])) result[key] = codec.toJSON(value[name])
      }
      return result
    },
    toText(value) {
      let out = '{'
      for (const { name, prefix, codec, omitEmpty } of table().written) {
        if (omitEmpty && codec.isEmpty(value[name])) continue
        out += (out.length === 1 ? '' : ',') + prefix + codec.toText(value[name])
      }
      return `${out}}`
    },
    fromJSON(value, path) {
      const result = zero()
      const { byKey } = table()
      const object = asObject(value, path)
      for (const key of Object.keys(object)) {
        const entry = object[key]
        const member = byKey.get(key) ?? byKey.get(fold(key))
        if (member === undefined || entry === null || entry === undefined) continue
        result[member.name] = member.codec.fromJSON(entry, join(path, key))
      }
      return result
    },
    isEmpty: () => false
  }
}

/** The members of an object, ready to be written and looked up. */
interface Members<T> {
  /** The zero value. Copying it is several times as fast as adding the members one by one. */
  readonly template: T
  /** The members whose zero value objects must not share, such as a list. */
  readonly mutable: readonly Member<T>[]
  readonly written: readonly Member<T>[]
  /** The members by their key, as written and case-folded. */
  readonly byKey: ReadonlyMap<string, Member<T>>
}

interface Member<T> extends JsonField<T[keyof T]> {
  readonly name: keyof T
  /** The key as written, quoted and with its colon. */
  readonly prefix: string
}

function membersOf<T>(fields: JsonFields): Members<T> {
  const inOrder = (Object.entries(fields) as [keyof T, JsonField<T[keyof T]>][]).map(([name, member]) => ({
    name,
    prefix: `${quote(member.key)}:`,
    ...member
  }))
  const template = Object.fromEntries(inOrder.map(({ name, codec }) => [name, codec.zero()])) as T
  return {
    template,
    mutable: inOrder.filter(({ name, codec }) => codec.zero() !== template[name]),
    written: inOrder.filter(({ isReadOnly }) => !isReadOnly),
    byKey: new Map(inOrder.flatMap((member) => [member.key, fold(member.key)].map((key) => [key, member])))
  }
}

/** Folds case as Go's decoder does. This covers ASCII, and the two non-ASCII letters that fold to ASCII. */
function fold(key: string): string {
  return key.toLowerCase().replaceAll('\u017f', 's')
}
