import { StallError, TransportError } from './errors.ts'
import { isRead } from './transport/interface.ts'
import type { Transport, TransportRequest, TransportResponse } from './transport/interface.ts'

/** Milliseconds for which a failed peer is tried last, so that not every request waits for it. */
const AVOID_FOR = 10 * 60_000

/**
 * Milliseconds that a peer has to connect before the next one is dialed too. One lost SYN, which TCP repeats after a
 * second, must not move the client to another peer.
 */
const RACE_DELAY = 2000

/** Time at which each transport last failed or lost a race, by `performance.now`. */
const failedAt = new WeakMap<Transport, number>()

/** Options of {@link failover} and {@link roundRobin}. */
export interface FailoverInit {
  /** Called with the number of attempts when all peers have failed. */
  readonly onExhausted?: (attempts: number) => void
}

/**
 * Creates a transport that tries the peers in order until one responds. An error response does not cause a failover. A
 * change is not repeated after any of its body has been sent, nor if it was sent to a peer that then stalls.
 *
 * If all transports have {@link Transport.connectsFirst}, a peer that has not connected after 2 seconds races the next
 * one, and only the winner gets the request. A peer that has failed or was overtaken is tried last for 10 minutes.
 *
 * @param transports - in order of preference
 */
export function failover(transports: readonly [Transport, ...Transport[]], init: FailoverInit = {}): Transport {
  return {
    origin: transports[0].origin,
    request: (request) => tryEach(transports, request, init),
    close: async () => {
      await Promise.all(transports.map((transport) => transport.close()))
    }
  }
}

/**
 * Like {@link failover}, but each request starts with the next peer, which spreads the load.
 */
export function roundRobin(transports: readonly [Transport, ...Transport[]], init: FailoverInit = {}): Transport {
  let turn = 0
  return {
    ...failover(transports, init),
    request: (request) => tryEach(rotate(transports, turn++), request, init)
  }
}

/** Returns the transports in their order, starting at the index `turn` and wrapping around. */
export function rotate(transports: readonly Transport[], turn: number): Transport[] {
  const first = turn % Math.max(1, transports.length)
  return [...transports.slice(first), ...transports.slice(0, first)]
}

interface TryEachInit extends FailoverInit {
  /** True if the caller keeps track of all failures other than stalls. */
  readonly avoidsOnlyStalled?: boolean
}

/** Sends one request by the rules of {@link failover}. */
export async function tryEach(
  transports: readonly Transport[],
  request: TransportRequest,
  init: TryEachInit = {}
): Promise<TransportResponse> {
  const body = request.body === undefined ? undefined : new TrackedBody(request.body)
  const tracked = body === undefined ? request : { ...request, body }
  const canRace = transports.every(({ connectsFirst }) => connectsFirst === true)
  const failed = new Set<Transport>()
  const running = new Map<Transport, Attempt>()
  let reported: TransportError | undefined

  /** Cancels the other attempts before the winner sends its first byte. They can start again if the winner fails. */
  const choose = (winner: Transport): void => {
    let isSlower = true
    for (const [transport, attempt] of running) {
      if (transport === winner) isSlower = false
      else {
        if (isSlower) failedAt.set(transport, performance.now())
        running.delete(transport)
        attempt.cancel()
      }
    }
  }

  for (;;) {
    const left = transports.filter((each) => !failed.has(each) && !running.has(each))
    const next = left.find((each) => !isAvoided(each)) ?? left[0]
    if (next !== undefined && !isSending(running)) running.set(next, new Attempt(next, tracked, choose))
    if (running.size === 0) break
    const outcome = await firstOutcome(running, canRace && left.length > 1 && !isSending(running))
    if (outcome === undefined || !running.has(outcome.attempt.transport)) continue
    const { transport, isExpired } = outcome.attempt
    if ('response' in outcome) {
      failedAt.delete(transport)
      return outcome.response
    }
    const { error } = outcome
    running.delete(transport)
    failed.add(transport)
    // Neither an unreadable body nor a timeout on another peer is evidence against this one.
    const isPeerFault = error instanceof TransportError && error.code !== 'ERR_UNREADABLE' && !isExpired
    if (error instanceof StallError || (isPeerFault && init.avoidsOnlyStalled !== true))
      failedAt.set(transport, performance.now())
    const isOutcomeUnknown = error instanceof StallError && error.isOutcomeUnknown
    if (!(error instanceof TransportError) || isOutcomeUnknown || (body?.isStarted === true && !isRead(request))) {
      for (const attempt of running.values()) attempt.cancel()
      throw error
    }
    // A peer that fails only in TLS is up, so its error names the shortest way to a working request.
    if (reported?.code !== 'ERR_TLS' || error.code === 'ERR_TLS') reported = error
  }
  init.onExhausted?.(transports.length)
  throw reported as TransportError
}

function isAvoided(transport: Transport): boolean {
  return performance.now() - (failedAt.get(transport) ?? -Infinity) < AVOID_FOR
}

function isSending(running: ReadonlyMap<Transport, Attempt>): boolean {
  return [...running.values()].some(({ isSent }) => isSent)
}

/** Waits until an attempt ends. With `hasDelay`, resolves with undefined when it is time to start another one. */
async function firstOutcome(running: ReadonlyMap<Transport, Attempt>, hasDelay: boolean): Promise<Outcome | undefined> {
  let timer: ReturnType<typeof setTimeout> | undefined
  const delay = new Promise<undefined>((resolve) => {
    if (hasDelay) timer = setTimeout(() => resolve(undefined), RACE_DELAY)
  })
  try {
    return await Promise.race([...[...running.values()].map(({ outcome }) => outcome), delay])
  } finally {
    clearTimeout(timer)
  }
}

type Outcome = { attempt: Attempt; response: TransportResponse } | { attempt: Attempt; error: unknown }

/** A request to one peer, which can be canceled while it connects. */
class Attempt {
  readonly transport: Transport
  readonly outcome: Promise<Outcome>
  /** True if the signal of the request had aborted before this attempt. */
  readonly isExpired: boolean
  isSent = false
  readonly #stop = new AbortController()

  constructor(transport: Transport, request: TransportRequest, onSend: (transport: Transport) => void) {
    const { signal } = request
    this.transport = transport
    this.isExpired = signal?.aborted === true
    const send = async (): Promise<TransportResponse> =>
      transport.request({
        ...request,
        signal: signal === undefined ? this.#stop.signal : AbortSignal.any([signal, this.#stop.signal]),
        onSend: () => {
          if (this.#stop.signal.aborted) return
          this.isSent = true
          onSend(transport)
          request.onSend?.()
        }
      })
    this.outcome = send().then(
      (response) => ({ attempt: this, response }),
      (error: unknown) => ({ attempt: this, error })
    )
  }

  cancel(): void {
    this.#stop.abort()
  }
}

/** A request body that records whether reading it has started. */
class TrackedBody implements AsyncIterable<Uint8Array> {
  isStarted = false
  readonly #body: AsyncIterable<Uint8Array>

  constructor(body: AsyncIterable<Uint8Array>) {
    this.#body = body
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, void> {
    this.isStarted = true
    yield* this.#body
  }
}
