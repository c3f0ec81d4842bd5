import { ERRORS, parseCid, parseDuration, parsePeerId, REDUNDANCIES, Time } from '@ipfs-cluster/api'
import type { PeerId, Redundancy } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { CID } from 'multiformats/cid'

const V0_LENGTH = 46

/** Parsers of command-line arguments. They throw ExitError. */

/** @param action - failed action for the error message, such as `parsing cid` */
export function readCid(text: string, action: string): CID {
  return attempt(
    action,
    () => parseCid(text),
    () => hintFor(text)
  )
}

export function readPeerId(text: string): PeerId {
  return attempt('parsing peer ID', () => parsePeerId(text))
}

/** Expiry time for a duration from now; empty: never. */
export function readExpiry(text: string, now: () => Time = () => Time.now()): Time {
  if (text === '') return Time.ZERO
  const milliseconds = attempt('parsing expire-in', () => parseDuration(text))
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

/** Normalizes an IPFS path, such as `/ipfs/<cid>/<path>` or `/ipns/<name>`. Adds `/ipfs/` to a CID. */
export function readPath(text: string): string {
  try {
    // A bare CID is no path.
    if (text.includes('/')) return parsePath(text)
  } catch {
    // It may lack the namespace.
  }
  return attempt(
    '',
    () => parsePath(`/ipfs/${text}`),
    () => hintFor(text.replace(/^\/ipfs\//, '').replace(/\/.*/s, ''))
  )
}

/** Parses a CID with a path below it. `/ipfs/` at the start is optional. */
export function readContentPath(text: string): string {
  const [, namespace, ...steps] = readPath(text).replace(/\/$/, '').split('/')
  if (namespace === 'ipfs') return steps.join('/')
  throw new ExitError(`error : ${text} does not begin with a CID: this command does not resolve names`)
}

/** Hint for a mistyped CID, as the messages of the Go release do not explain it. */
function hintFor(cid: string): string {
  if (!cid.startsWith('Qm') || cid.length === V0_LENGTH) return ERRORS.ERR_BAD_CID.next
  return `a CID that begins with Qm has ${V0_LENGTH} characters, this one has ${cid.length}`
}

function parsePath(text: string): string {
  const invalid = (reason: string): Error => new Error(`invalid path ${JSON.stringify(text)}: ${reason}`)
  const steps = cleanSteps(text)
  const [namespace, root] = steps
  if (namespace === undefined || root === undefined) throw invalid('path does not have enough components')
  if (namespace === 'ipfs' || namespace === 'ipld') {
    try {
      parseCid(root)
    } catch (error) {
      throw invalid(messageOf(error))
    }
  } else if (namespace !== 'ipns') {
    throw invalid(`unknown namespace: ${JSON.stringify(namespace)}`)
  }
  return `/${steps.join('/')}${text.endsWith('/') ? '/' : ''}`
}

/** Steps of a path, without empty ones, `.` and `..`. */
function cleanSteps(path: string): string[] {
  const steps: string[] = []
  for (const step of path.split('/')) {
    if (step === '..') steps.pop()
    else if (step !== '' && step !== '.') steps.push(step)
  }
  return steps
}

function attempt<T>(action: string, read: () => T, hint?: () => string): T {
  try {
    return read()
  } catch (error) {
    const failure = ExitError.during(action, error)
    if (hint === undefined) throw failure
    throw new ExitError(`${failure.message}\nhint: ${hint()}`, failure.exitCode, { cause: error })
  }
}

/** @throws ExitError for an unknown level */
export function parseRedundancy(text: string): Redundancy {
  const level = REDUNDANCIES.find((each) => each === text)
  if (level !== undefined) return level
  throw new ExitError(`error : --redundancy is one of ${REDUNDANCIES.join(', ')}, not ${JSON.stringify(text)}`)
}

/** Message of any thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
