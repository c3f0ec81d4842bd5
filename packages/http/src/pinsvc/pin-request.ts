import { ClusterError, LIMITS, parseCid, parseJSON, parseMultiaddr } from '@ipfs-cluster/api'
import type { JsonValue, Multiaddr } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** `Pin` object of the specification. Members that the request leaves out are undefined. */
export interface PinRequest {
  readonly cid: CID
  readonly name: string | undefined
  readonly origins: Multiaddr[] | undefined
  readonly metadata: Record<string, string> | undefined
}

/** Largest number of characters in a name, by the specification. */
export const MAX_NAME: number = LIMITS.serviceName

/**
 * Reads the body of a request to pin. Unknown members are ignored.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the body is invalid, with the text of the Go release in most cases
 */
export function readPinRequest(body: string): PinRequest {
  try {
    const { cid, name, origins, meta } = members(parseBody(body), 'pinsvc.Pin')
    return {
      cid: readCid(cid),
      name: absentOr(name, readName),
      origins: absentOr(origins, readOrigins),
      metadata: absentOr(meta, readMetadata)
    }
  } catch (cause) {
    throw new ClusterError('ERR_BAD_REQUEST', `error decoding request body: ${messageOf(cause)}`, { cause })
  }
}

/** True if a name has more than {@link MAX_NAME} characters. */
export function isTooLong(name: string): boolean {
  return name.length > MAX_NAME && [...name].length > MAX_NAME
}

function parseBody(body: string): JsonValue {
  if (body.trim() === '') throw new SyntaxError('EOF')
  try {
    return parseJSON(body)
  } catch (err) {
    const isIncomplete = /^(?:Unexpected end of JSON input|Unterminated string)/.test(messageOf(err))
    throw isIncomplete ? new SyntaxError('unexpected EOF') : err
  }
}

type Members = Readonly<Partial<Record<string, JsonValue>>>

function members(value: JsonValue, type: string): Members {
  if (value === null) return {}
  if (typeof value !== 'object' || Array.isArray(value)) throw wrongType(value, `value of type ${type}`)
  return value as Members
}

function absentOr<T>(value: JsonValue | undefined, read: (value: JsonValue) => T): T | undefined {
  return value === undefined || value === null ? undefined : read(value)
}

function readCid(value: JsonValue | undefined): CID {
  if (value === undefined || value === null) throw new SyntaxError('cid is missing')
  return parseCid(readText(value, 'cid'))
}

function readName(value: JsonValue): string {
  const name = readText(value, 'name')
  if (isTooLong(name)) throw new SyntaxError(`pin name is over ${MAX_NAME} chars`)
  return name
}

function readOrigins(value: JsonValue): Multiaddr[] {
  if (!Array.isArray(value)) throw wrongType(value, 'struct field Pin.origins of type []string')
  return (value as readonly JsonValue[]).map((item) => {
    const origin = readText(item, 'origins')
    parseMultiaddr(origin)
    return origin
  })
}

function readMetadata(value: JsonValue): Record<string, string> {
  const entries = Object.entries(members(value, 'map[string]string'))
  return Object.fromEntries(entries.map(([key, item]) => [key, readText(item ?? '', 'meta')]))
}

function readText(value: JsonValue, member: string): string {
  if (typeof value === 'string') return value
  throw wrongType(value, `struct field Pin.${member} of type string`)
}

function wrongType(value: JsonValue, expected: string): SyntaxError {
  return new SyntaxError(`json: cannot unmarshal ${goTypeName(value)} into Go ${expected}`)
}

function goTypeName(value: JsonValue): string {
  if (Array.isArray(value)) return 'array'
  if (typeof value === 'boolean') return 'bool'
  return typeof value === 'bigint' ? 'number' : typeof value
}
