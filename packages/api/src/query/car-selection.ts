import { base64url } from 'multiformats/bases/base64'
import { nameFromBytes, nameToBytes } from '../content/names.ts'
import { ClusterError } from '../errors.ts'
import { LIMITS } from '../limits.ts'
import { getInteger, getText, invalidParameter } from './query.ts'
import type { QueryParams } from './query.ts'

/** See {@link CarSelection.scope}. */
export const CAR_SCOPES = ['all', 'listing', 'path', 'dag'] as const

/** Maximum number of entries in a {@link CarSelection}. */
export const MAX_CAR_ENTRIES: number = LIMITS.selectedEntries

/**
 * Selects the blocks of a CAR download (docs/dev/spec/rest.md#verified-downloads). Names are encoded by
 * `nameFromBytes`.
 */
export interface CarSelection {
  /**
   * The blocks to return for each entry: `all` blocks, its `listing` without the blocks of its children, or the blocks
   * along its `path`. `dag` is like `all`, but accepts any codec, and repeats no block.
   */
  readonly scope: (typeof CAR_SCOPES)[number]
  /** The segments of a path below the path of the request. */
  readonly below: readonly string[]
  /** Names in the directory at that path. If the list is empty, the path itself is the only entry. */
  readonly entries: readonly string[]
  /** Omits the blocks of a file that end before this byte. */
  readonly offset: number
}

/** Encodes a selection as query parameters, and omits default values. */
export function carSelectionToQuery({
  scope = 'all',
  below = [],
  entries = [],
  offset = 0
}: Partial<CarSelection>): [string, string][] {
  const encode = (names: readonly string[]): string => base64url.baseEncode(nameToBytes(names.join('/')))
  return Object.entries({
    scope,
    ...(below.length > 0 && { below: encode(below) }),
    ...(entries.length > 0 && { entries: encode(entries) }),
    ...(offset !== 0 && { offset: String(offset) })
  })
}

/** @throws ClusterError `ERR_BAD_REQUEST` if a parameter is invalid, or the query has too many entries */
export function carSelectionFromQuery(query: QueryParams): CarSelection {
  const scope = CAR_SCOPES.find((each) => each === (getText(query, 'scope') || 'all'))
  const entries = getNames(query, 'entries')
  const offset = getInteger(query, 'offset', 0)
  if (scope === undefined) throw invalidParameter('scope')
  if (offset < 0) throw invalidParameter('offset')
  if (entries.length > MAX_CAR_ENTRIES)
    throw new ClusterError('ERR_BAD_REQUEST', `too many entries. Request at most ${MAX_CAR_ENTRIES} at once`)
  return { scope, below: getNames(query, 'below'), entries, offset }
}

function getNames(query: QueryParams, name: string): string[] {
  const text = getText(query, name)
  try {
    return text === '' ? [] : nameFromBytes(base64url.baseDecode(text)).split('/')
  } catch {
    throw invalidParameter(name)
  }
}
