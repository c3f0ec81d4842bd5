import { ClusterError, goQuote, parseCid, parseJSON, Time } from '@ipfs-cluster/api'
import type { JsonValue, QueryParams } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { parseArgument } from '../routing/parse-argument.ts'
import { MATCHES } from '../pinset/pin-predicate.ts'
import type { Match, PinFilter } from '../pinset/pin-predicate.ts'
import type { PathParameter, QueryGroup } from '../routing/route.ts'
import { isTooLong, MAX_NAME } from './pin-request.ts'
import { PINSVC_STATUSES } from './pinsvc-status.ts'
import type { PinsvcStatus } from './pinsvc-status.ts'

/** Query of a list of pins. */
export interface ListQuery extends PinFilter {
  /** CIDs to list. Undefined matches any CID. */
  readonly cids: readonly CID[] | undefined
  /** Statuses to list. Undefined matches any status. */
  readonly statuses: ReadonlySet<PinsvcStatus> | undefined
  /** Largest number of pins on the page, up to 1000. */
  readonly limit: number
}

const DEFAULT_LIMIT = 10
/**
 * Maximum page size in the specification. The Go release sets no limit, so larger values are clamped instead of
 * rejected.
 */
const MAX_LIMIT = 1000

/** Metadata entry as a parameter of its own: `meta[app]=x`. */
const META_ENTRY = /^meta\[(.*)\]$/s

export const requestIdParameter: PathParameter<string> = {
  type: 'cid',
  doc: 'Request ID of the pin. It is the CID, except for callers with the role `user`',
  read: (text) => text
}

/** @throws ClusterError `ERR_BAD_REQUEST` if the ID is not a CID */
export function cidOfRequestId(id: string): CID {
  return parseArgument('error decoding requestID', () => parseCid(id))
}

export const listQuery: QueryGroup<ListQuery> = {
  parameters: [
    { name: 'cid', type: 'cid', list: true, doc: 'CIDs of the pins' },
    { name: 'name', type: 'string', doc: `Name of the pins, up to ${MAX_NAME} characters` },
    { name: 'match', type: 'string', choices: MATCHES, default: 'exact', doc: 'How to match the name' },
    { name: 'status', type: 'string', list: true, choices: PINSVC_STATUSES, doc: 'Statuses of the pins' },
    { name: 'before', type: 'time', doc: 'Only pins created before this time' },
    { name: 'after', type: 'time', doc: 'Only pins created after this time' },
    {
      name: 'limit',
      type: 'integer',
      default: DEFAULT_LIMIT,
      doc: `Maximum number of pins to return, up to ${MAX_LIMIT}`
    },
    { name: 'meta', type: 'string', doc: 'Metadata entries of the pins: a JSON object of strings' },
    { name: 'meta[<key>]', type: 'string', doc: 'Metadata entry of the pins' }
  ],
  read: (query) => ({
    cids: readCids(query.get('cid') ?? ''),
    name: readName(query.get('name') ?? ''),
    match: readMatch(query.get('match') ?? ''),
    statuses: readStatuses(query.get('status') ?? ''),
    before: readTime(query, 'before') ?? Infinity,
    after: readTime(query, 'after') ?? -Infinity,
    limit: readLimit(query.get('limit') ?? ''),
    metadata: readMetadata(query)
  })
}

function readCids(text: string): readonly CID[] | undefined {
  if (text === '') return undefined
  return text.split(',').map((word) => parseArgument(`error decoding cid ${word}`, () => parseCid(word)))
}

function readName(text: string): string {
  if (isTooLong(text)) throw badRequest(`error in 'name' query param: longer than ${MAX_NAME} chars`)
  return text
}

/** Unknown values mean `exact`, as in the Go release. */
function readMatch(text: string): Match {
  return MATCHES.find((match) => match === text) ?? 'exact'
}

/** Ignores unknown statuses if at least one is known. */
function readStatuses(text: string): ReadonlySet<PinsvcStatus> | undefined {
  if (text === '') return undefined
  const names = text.split(',').map((name) => name.trim())
  const statuses = new Set(PINSVC_STATUSES.filter((status) => names.includes(status)))
  if (statuses.size === 0) throw badRequest("error decoding 'status' query param: no valid filter")
  return statuses.size === PINSVC_STATUSES.length ? undefined : statuses
}

/** Milliseconds since the Unix epoch, with a fraction. */
function readTime(query: QueryParams, name: string): number | undefined {
  const text = query.get(name) ?? ''
  if (text === '') return undefined
  const { seconds, nanoseconds } = parseArgument(`error decoding '${name}' query param: ${text}`, () =>
    Time.parse(text)
  )
  return seconds * 1000 + nanoseconds / 1e6
}

function readLimit(text: string): number {
  if (text === '') return DEFAULT_LIMIT
  if (/^0+$/.test(text)) throw badRequest("error in 'limit' query param: it must be 1 or more")
  if (/^\d+$/.test(text)) return Math.min(Number(text), MAX_LIMIT)
  throw badRequest(
    `error parsing 'limit' query param: ${text}: strconv.ParseUint: parsing ${goQuote(text)}: invalid syntax`
  )
}

function readMetadata(query: QueryParams): ReadonlyMap<string, string> {
  const metadata = new Map<string, string>()
  const text = query.get('meta') ?? ''
  if (text !== '') {
    const entries = parseArgument(`error unmarshalling 'meta' query param: ${text}`, () =>
      stringEntries(parseJSON(text))
    )
    for (const [key, value] of entries) metadata.set(key, value)
  }
  for (const name of query.keys()) {
    const [, key] = META_ENTRY.exec(name) ?? []
    if (key !== undefined) metadata.set(key, query.get(name) ?? '')
  }
  return metadata
}

function stringEntries(value: JsonValue): [string, string][] {
  if (value === null) return []
  if (typeof value !== 'object' || Array.isArray(value)) throw new SyntaxError('not a JSON object')
  return Object.entries(value).map(([key, item]: [string, JsonValue]) => {
    if (typeof item !== 'string') throw new SyntaxError(`the value of ${goQuote(key)} is not a string`)
    return [key, item]
  })
}

function badRequest(message: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', message)
}
