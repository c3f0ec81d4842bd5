import { parseCid } from '../identifiers/cid.ts'
import { parseDuration } from '../duration.ts'
import { ClusterError } from '../errors.ts'
import { parsePinMode } from '../pins/pin.ts'
import { multiaddrValue, parseMultiaddr } from '../identifiers/multiaddr.ts'
import { defaultPinOptions } from '../pins/pin-defaults.ts'
import { parsePeerId } from '../identifiers/peer-id.ts'
import type { Multiaddr, PeerId } from '../identifiers/peer.ts'
import type { PinOptions } from '../pins/pin.ts'
import { Time } from '../time.ts'
import { getInteger, getStoredText, getText } from './query.ts'
import type { QueryParams } from './query.ts'
import { META_PREFIX, PARAMETERS_OF } from './write.ts'

const MAX_UINT64 = 2n ** 64n - 1n

/**
 * Reads pin options from a URL query. Absent options get their default; metadata is never null.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if a parameter is invalid, `ERR_NOT_UTF8` if a stored text is not UTF-8, with
 *   the message of the Go release
 */
export function pinOptionsFromQuery(query: QueryParams): PinOptions {
  const options = defaultPinOptions()
  options.name = getStoredText(query, 'name')
  options.mode = parsePinMode(getText(query, 'mode'))
  const both = getText(query, 'replication')
  const factors =
    both === ''
      ? query
      : new Map([
          ['replication-min', both],
          ['replication-max', both]
        ])
  options.replicationFactorMin = getInteger(factors, 'replication-min', 0)
  options.replicationFactorMax = getInteger(factors, 'replication-max', 0)
  options.shardSize = readShardSize(getText(query, 'shard-size'))
  options.userAllocations = readPeers(getText(query, 'user-allocations'))
  options.expireAt = readExpiry(getText(query, 'expire-at'), getText(query, 'expire-in'))
  options.metadata = readMetadata(query)
  options.pinUpdate = readPinUpdate(getText(query, 'pin-update'))
  options.origins = readOrigins(getText(query, 'origins'))
  return options
}

/**
 * Like {@link pinOptionsFromQuery}, but returns only the options that the query sets.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if a parameter is invalid, with the message of the Go release
 */
export function givenPinOptionsFromQuery(query: QueryParams): Partial<PinOptions> {
  const { metadata, ...options } = pinOptionsFromQuery(query)
  const names = new Set(query.keys())
  const given = Object.entries(options).filter(([name]) =>
    PARAMETERS_OF[name as keyof typeof options].some((parameter) => names.has(parameter))
  )
  return { ...Object.fromEntries(given), ...(Object.keys(metadata ?? {}).length > 0 && { metadata }) }
}

function readShardSize(text: string): number {
  if (text === '') return 0
  if (!/^\d+$/.test(text) || BigInt(text) > MAX_UINT64) throw refused('parameter shard_size is invalid')
  return Number(text)
}

/** Drops invalid peer IDs, as the Go release does. */
function readPeers(text: string): PeerId[] | null {
  if (text === '') return null
  return text.split(',').flatMap((word) => {
    try {
      return [parsePeerId(word)]
    } catch {
      return []
    }
  })
}

/** Reads the expiry. `expire-at` takes precedence, and `expire-in` is then not parsed. */
function readExpiry(at: string, duration: string): Time {
  if (at !== '') return attempt('expire-at cannot be parsed', () => Time.parse(at))
  if (duration === '') return Time.ZERO
  const milliseconds = attempt('expire-in cannot be parsed', () => parseDuration(duration))
  if (milliseconds < 1000) throw refused('expire-in duration too short')
  return Time.fromUnixNanoseconds(Time.now().toUnixNanoseconds() + BigInt(Math.round(milliseconds * 1e6)))
}

function readMetadata(query: QueryParams): Record<string, string> {
  const entries: [string, string][] = []
  for (const name of query.keys()) {
    if (name.startsWith(META_PREFIX) && name !== META_PREFIX) {
      entries.push([name.slice(META_PREFIX.length), getStoredText(query, name)])
    }
  }
  return Object.fromEntries(entries)
}

function readPinUpdate(text: string): PinOptions['pinUpdate'] {
  return text === '' ? null : attempt('error decoding update option parameter', () => parseCid(text))
}

function readOrigins(text: string): Multiaddr[] | null {
  if (text === '') return null
  return text.split(',').map((origin) => {
    const parts = attempt('error decoding multiaddress', () => parseMultiaddr(origin))
    if (multiaddrValue(parts, 'p2p') === undefined && multiaddrValue(parts, 'ipfs') === undefined) {
      throw refused('multiaddress does not contain peer ID: protocol not found in multiaddr')
    }
    return origin
  })
}

/** Runs a parser and prefixes its error. */
function attempt<T>(prefix: string, parse: () => T): T {
  try {
    return parse()
  } catch (cause) {
    throw refused(`${prefix}: ${cause instanceof Error ? cause.message : 'malformed'}`, cause)
  }
}

function refused(message: string, cause?: unknown): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', message, { cause })
}
