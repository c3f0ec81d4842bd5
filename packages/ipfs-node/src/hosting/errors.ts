import { GatewayError } from '../gateway/errors.ts'

export function unavailable(problem: string, cause?: unknown): GatewayError {
  return new GatewayError(503, `${problem}. Try again later`, { cause, headers: { 'Retry-After': '5' } })
}

/** Fails closed. The cause is not for the public. */
export function failLookup(cause: unknown): never {
  throw unavailable('the cluster peer is starting, overloaded or not responding', cause)
}
