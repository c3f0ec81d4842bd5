import { StallError, TransportError } from './errors.ts'
import { isRead } from './transport/interface.ts'
import type { Transport, TransportRequest, TransportResponse } from './transport/interface.ts'

/** Milliseconds for which a stalled peer is tried last, so that not every request waits for it. */
const AVOID_STALLED_FOR = 10 * 60_000

/** Time of the last StallError of each transport, by `performance.now`. */
const stalledAt = new WeakMap<Transport, number>()

/** Options of {@link failover} and {@link roundRobin}. */
export interface FailoverInit {
  /** Called with the number of attempts when all peers have failed. */
  readonly onExhausted?: (attempts: number) => void
}

/**
 * Creates a transport that tries the peers in order until one responds. An error response does not cause a failover. A
 * change is not repeated after any of its body has been sent, nor if it was sent to a peer that then stalls. A stalled
 * peer is tried last for the next 10 minutes.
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

/** Sends one request by the rules of {@link failover}. */
export async function tryEach(
  transports: readonly Transport[],
  request: TransportRequest,
  init: FailoverInit = {}
): Promise<TransportResponse> {
  const body = request.body === undefined ? undefined : new TrackedBody(request.body)
  const tracked = body === undefined ? request : { ...request, body }
  let last: unknown
  for (const transport of transports.toSorted((a, b) => Number(hasStalled(a)) - Number(hasStalled(b)))) {
    try {
      return await transport.request(tracked)
    } catch (error) {
      if (!(error instanceof TransportError)) throw error
      if (error instanceof StallError) {
        stalledAt.set(transport, performance.now())
        if (error.isOutcomeUnknown) throw error
      }
      if (body?.isStarted === true && !isRead(request)) throw error
      last = error
    }
  }
  init.onExhausted?.(transports.length)
  throw last
}

function hasStalled(transport: Transport): boolean {
  return performance.now() - (stalledAt.get(transport) ?? -Infinity) < AVOID_STALLED_FOR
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
