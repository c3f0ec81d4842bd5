import {
  ALIAS_NAME,
  ERRORS,
  parseCidOrRootPath,
  parseDuration,
  parseIpfsPath,
  parsePeerId,
  parseTypedPath,
  REDUNDANCIES,
  Time
} from '@ipfs-cluster/api'
import type { PeerId, Redundancy } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { CID } from 'multiformats/cid'

const V0_LENGTH = 46

const DURATION_UNITS = 'Use the units s, m (minutes), h, d and w, as in 1h30m. For a year, use 365d.'

/** Parsers of command-line arguments. They throw ExitError. */

/** @param action - failed action for the error message, such as `parsing cid` */
export function readCid(text: string, action: string): CID {
  return attempt(
    action,
    () => parseCidOrRootPath(text),
    () => [hintFor(text)]
  )
}

export function readPeerId(text: string): PeerId {
  return attempt('parsing peer ID', () => parsePeerId(text))
}

/** Expiry time for a duration from now; empty: never. */
export function readExpiry(text: string, now: () => Time = () => Time.now()): Time {
  if (text === '') return Time.ZERO
  const milliseconds = attempt(
    'parsing expire-in',
    () => parseDuration(text),
    () => [DURATION_UNITS]
  )
  const nanoseconds = BigInt(Math.round(milliseconds * 1e6))
  return Time.fromUnixNanoseconds(now().toUnixNanoseconds() + nanoseconds)
}

/** Parses `key=value` pairs. The value may contain further equals signs. */
export function readMetadata(pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const equals = pair.indexOf('=')
      if (equals < 0) throw new ExitError('error parsing metadata: metadata were not in the format key=value')
      return [pair.slice(0, equals), pair.slice(equals + 1)]
    })
  )
}

/**
 * Normalizes an IPFS path, such as `/ipfs/<cid>/<path>` or `/ipns/<name>`, or a gateway URL. Adds `/ipfs/` to a CID.
 *
 * @param hints - further hints for an invalid path
 */
export function readPath(text: string, hints: readonly string[] = []): string {
  const slash = text.endsWith('/') ? '/' : ''
  try {
    return parseTypedPath(text).text + slash
  } catch (error) {
    if (/^https?:/i.test(text)) throw ExitError.during('', error)
    // This error is dropped, because the Go release reports the error of a second attempt, with `/ipfs/` in front.
  }
  return attempt(
    '',
    () => parseIpfsPath(`/ipfs/${text.replace(/^ipfs:\/*/, '')}`).text + slash,
    () => [...hints, hintFor(text.replace(/^\/ipfs\//, '').replace(/\/.*/s, ''))]
  )
}

/** Converts an IPFS path or `@ALIAS/PATH` to the path that `GET /content` takes. */
export function readContentPath(text: string): string {
  if (text.startsWith('@')) return text.replace(/\/$/, '')
  const [name = ''] = text.split(/[/@]/)
  const hints = ALIAS_NAME.test(name.slice(name.indexOf(':') + 1)) ? [`For an alias, write @${text}.`] : []
  const [, namespace, ...steps] = readPath(text, hints).replace(/\/$/, '').split('/')
  return (namespace === 'ipns' ? [namespace, ...steps] : steps).join('/')
}

/** Hint for a mistyped CID, as the messages of the Go release do not explain it. */
function hintFor(cid: string): string {
  const [ofList] = listHint(cid)
  if (ofList !== undefined) return ofList
  if (!cid.startsWith('Qm') || cid.length === V0_LENGTH) return ERRORS.ERR_BAD_CID.next
  return `a CID that begins with Qm has ${V0_LENGTH} characters, but this CID has ${cid.length}`
}

function attempt<T>(action: string, read: () => T, hints?: () => string[]): T {
  try {
    return read()
  } catch (error) {
    throw ExitError.during(action, error, hints?.())
  }
}

/** @throws ExitError for an unknown level */
export function parseRedundancy(text: string): Redundancy {
  const level = REDUNDANCIES.find((each) => each === text)
  if (level !== undefined) return level
  throw new ExitError(`error : --redundancy must be one of ${REDUNDANCIES.join(', ')}, not ${JSON.stringify(text)}`)
}

/** The hint for the name of a list in place of a CID, or none. */
export function listHint(text: string): string[] {
  if (!/\.(csv|tsv|jsonl|ndjson)$/i.test(text)) return []
  return ['To read a list with "pin add", "pin set" or "pin rm", pass it on standard input: `- < FILE`.']
}
