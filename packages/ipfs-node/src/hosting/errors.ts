import { GatewayError } from '../gateway/errors.ts'

/** Caches store a 404 by default, which would hide content that is pinned a moment later. */
const NO_STORE = { 'Cache-Control': 'no-store' }

export function notServed(problem: string): GatewayError {
  return new GatewayError(404, `${problem}: this gateway serves only pinned content`, { headers: NO_STORE })
}

export function unavailable(problem: string, cause?: unknown): GatewayError {
  return new GatewayError(503, `${problem}. Try again later`, { cause, headers: { ...NO_STORE, 'Retry-After': '5' } })
}

/** Fails closed. The cause is not for the public. */
export function failLookup(cause: unknown): never {
  throw unavailable('the cluster peer is starting, overloaded or not responding', cause)
}
