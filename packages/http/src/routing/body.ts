import { ClusterError, LIMITS, parseJSON, quote } from '@ipfs-cluster/api'
import type { JsonDocument, JsonFields } from '@ipfs-cluster/api'
import { refuseEmptyMembers } from './empty-members.ts'
import { parseArgument } from './parse-argument.ts'
import type { HttpRequest } from './request.ts'

export type BodySource = Pick<HttpRequest, 'raw' | 'signal'>

/**
 * Streams the body of a request. Ending the iteration early does not close the connection, which the response still
 * needs.
 *
 * @throws the reason of the signal, so that a client whose token was revoked cannot complete a request that it has held
 *   open
 */
export async function* bodyOf({ raw, signal }: BodySource): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of raw.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>) {
    signal.throwIfAborted()
    yield chunk
  }
  signal.throwIfAborted()
}

/**
 * Reads a small body as text.
 *
 * @param max - largest size in bytes
 * @throws ClusterError `ERR_BAD_REQUEST` if the body is larger
 */
export async function readText(request: BodySource, max: number = LIMITS.requestBody): Promise<string> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of bodyOf(request)) {
    chunks.push(chunk)
    size += chunk.length
    if (size > max) break
  }
  if (size <= max) return Buffer.concat(chunks).toString()
  // The rest of the body is discarded, or it would block the next request on the connection.
  request.raw.resume()
  throw new ClusterError('ERR_BAD_REQUEST', `the request body has more than ${max} bytes. Shorten it`)
}

type StrictType<T> = JsonDocument<T> & { readonly fields: JsonFields }

/**
 * Reads a small JSON body with {@link parseStrict}. An empty body counts as an empty object.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the body is malformed or has an unknown key
 */
export async function readStrict<T>(request: BodySource, type: StrictType<T>): Promise<T> {
  return parseStrict((await readText(request)) || '{}', type, 'the request body')
}

/**
 * Parses a JSON object, and rejects unknown keys and empty values. A misspelled restriction must not grant more than
 * was intended.
 *
 * @param source - name of the text in error messages
 * @throws ClusterError `ERR_BAD_REQUEST` if the text is malformed, or has an unknown key or an invalid value
 */
export function parseStrict<T>(text: string, type: StrictType<T>, source: string): T {
  return parseArgument(`error decoding ${source}`, () => {
    const json = parseJSON(text)
    refuseEmptyMembers(json, type)
    const value = type.fromJSON(json)
    const known = Object.values(type.fields).map(({ key }) => key)
    const unknown = Object.keys(json ?? {}).find((key) => !known.includes(key))
    if (unknown !== undefined) throw new SyntaxError(`unknown key ${quote(unknown)}: use ${known.join(', ')}`)
    return value
  })
}
