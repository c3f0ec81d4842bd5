import { GatewayError } from '../gateway/errors.ts'

export function unavailable(problem: string, cause?: unknown): GatewayError {
  return new GatewayError(503, `${problem}. Try again later`, { cause, headers: { 'Retry-After': '5' } })
}

/** Fails the request with status 503 after a failed lookup. The response does not reveal the cause. */
export function failLookup(cause: unknown): never {
  throw unavailable('the cluster peer is starting, overloaded or not responding', cause)
}
