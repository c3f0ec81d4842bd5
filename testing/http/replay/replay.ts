import { setTimeout as delay } from 'node:timers/promises'
import { until } from '../../until.ts'
import { send } from '../raw-client.ts'
import type { RawResponse, RawRequest, Target } from '../raw-client.ts'
import { compare } from './compare.ts'
import type { Case, Volatile, Recorded } from './vectors.ts'

/** An intended difference from the Go release. */
export interface Difference {
  /** Reason for the difference. */
  reason: string
  /** Names of the cases, or a predicate. */
  cases: readonly string[] | ((recorded: Case) => boolean)
  /** True if the difference is due to the embedded IPFS node. */
  isOfEmbeddedNode?: boolean
  /** True if the request is sent only when no replacement of a pin is pending. */
  awaitsReplacements?: boolean
  /** Returns our response. */
  correct?(response: Recorded, recorded: Case): Recorded
  /** Values that may differ. */
  volatile?: readonly Volatile[]
}

/** Context of a case besides the API that it tests. */
export interface ReplayStage {
  /** REST API of the first peer, to wait for conditions. */
  readonly rest?: Target
  /** Performs an action on the peers. */
  readonly act?: (what: string) => Promise<void>
  /** Milliseconds for which a GET request is repeated until the response matches, instead of the recorded sleeps. */
  readonly retryTimeout?: number
}

/** Milliseconds between two requests. */
const PAUSE = 200

/** Milliseconds that a busy machine gets to reach the recorded state. */
const MIN_RETRY_TIMEOUT = 1_500

/**
 * Sends a recorded request when its preconditions hold, and compares the responses.
 *
 * @returns unintended differences
 */
export async function replayCase(
  target: Target,
  recorded: Case,
  intended: readonly Difference[],
  { rest = target, act, retryTimeout = 0 }: ReplayStage = {}
): Promise<string[]> {
  const isGet = recorded.request.method === 'GET'
  const mayRetry = retryTimeout > 0 && isGet
  for (const step of recorded.before ?? []) {
    if ('wait_status' in step) await waitForStatus(rest, step.wait_status)
    else if ('do' in step) await act?.(step.do)
    else if (!mayRetry) await delay(step.sleep_s * 1000)
  }
  if (applyingTo(recorded, intended).some(({ awaitsReplacements }) => awaitsReplacements)) {
    await until(async () => (await send(rest, { path: '/replacements' })).body.trim() === '[]')
  }
  const end = Date.now() + (isGet ? Math.max(retryTimeout, MIN_RETRY_TIMEOUT) : 0)
  for (;;) {
    const differences = await sendAndCompare(target, recorded, intended)
    if (differences.length === 0 || Date.now() >= end) return differences
    await delay(PAUSE)
  }
}

function applyingTo(recorded: Case, intended: readonly Difference[]): Difference[] {
  return intended.filter(({ cases }) => (typeof cases === 'function' ? cases(recorded) : cases.includes(recorded.name)))
}

async function sendAndCompare(target: Target, recorded: Case, intended: readonly Difference[]): Promise<string[]> {
  const response = await send({ ...target, tls: recorded.request.tls }, requestOf(recorded))
  const applying = applyingTo(recorded, intended)
  const expected = applying.reduce(
    (given, difference) => difference.correct?.(given, recorded) ?? given,
    recorded.response
  )
  const volatile = [...(recorded.volatile ?? []), ...applying.flatMap((difference) => difference.volatile ?? [])]
  return compare(expected, response, { ...recorded, volatile })
}

export function requestOf({ request }: Case): RawRequest {
  if (request.raw !== undefined) return { raw: request.raw }
  const body = Buffer.from(request.body ?? '', request.body_encoding ?? 'utf8')
  return { method: request.method, path: request.path, headers: request.headers, body }
}

async function waitForStatus(
  target: Target,
  { cid, statuses, timeout_s: seconds }: { cid: string; statuses: string[]; timeout_s: number }
): Promise<void> {
  const end = Date.now() + seconds * 1000
  let response: RawResponse
  do {
    response = await send(target, { path: `/pins/${cid}` })
    const { peer_map: peers = {} } = JSON.parse(response.body) as { peer_map?: Record<string, { status: string }> }
    if (Object.values(peers).every(({ status }) => statuses.includes(status))) return
    await delay(50)
  } while (Date.now() < end)
  throw new Error(`${cid} has not become ${statuses.join(' or ')}: ${response.body}`)
}
