import type { JsonValue } from '@ipfs-cluster/api'

/** Decoder of a response, such as the declaration of a type in `api`. Throws if the JSON has another form. */
export interface Decoder<T> {
  fromJSON(value: JsonValue): T
}

/** A response whose content is ignored. */
export const nothing: Decoder<void> = { fromJSON: () => undefined }

/** A response that is returned as plain JSON. */
export const anything: Decoder<JsonValue> = { fromJSON: (value) => value }

/** A list of strings. */
export const texts: Decoder<string[]> = listOf({ fromJSON: String })

/** An object of strings. */
export const textsByName: Decoder<Record<string, string>> = {
  fromJSON: (value) => Object.fromEntries(Object.entries(value ?? {}).map(([name, text]) => [name, String(text)]))
}

/** Decodes a list; anything else, such as null, is an empty one. */
export function listOf<T>(item: Decoder<T>): Decoder<T[]> {
  return { fromJSON: (value) => (Array.isArray(value) ? value.map((each: JsonValue) => item.fromJSON(each)) : []) }
}
