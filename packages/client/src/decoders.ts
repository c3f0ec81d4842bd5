import type { JsonValue } from '@ipfs-cluster/api'

/** Decoder of a response, such as the declaration of a type in `api`. Throws if the JSON has another shape. */
export interface Decoder<T> {
  fromJSON(value: JsonValue): T
}

/** Ignores the content of a response. */
export const nothing: Decoder<void> = { fromJSON: () => undefined }

/** Returns a response as plain JSON. */
export const anything: Decoder<JsonValue> = { fromJSON: (value) => value }

/** Decodes a list of strings. */
export const texts: Decoder<string[]> = listOf({ fromJSON: String })

/** Decodes an object whose values are strings. */
export const textsByName: Decoder<Record<string, string>> = {
  fromJSON: (value) => Object.fromEntries(Object.entries(value ?? {}).map(([name, text]) => [name, String(text)]))
}

/** Returns a decoder of lists. Any other value, such as null, decodes to an empty list. */
export function listOf<T>(item: Decoder<T>): Decoder<T[]> {
  return { fromJSON: (value) => (Array.isArray(value) ? value.map((each: JsonValue) => item.fromJSON(each)) : []) }
}
