import type { IncomingMessage } from 'node:http'
import { Cors } from '../auth/cors.ts'
import type { CorsInit } from '../auth/cors.ts'
import { failure, refused } from '../reply/failure.ts'
import type { HeaderList, Reply } from '../reply/reply.ts'
import { proxyErrorBody } from './failure.ts'

/** The default includes `authorization`, so that a list of origins is enough for uploads with a token. */
const DEFAULT_ALLOWED_HEADERS = ['accept', 'authorization', 'content-type', 'x-requested-with']

/**
 * The `cors_*` settings of the proxy. If they list origins, they replace the rules of the node for all requests with an
 * `Origin` header. Without origins, the settings have no effect.
 */
export class ProxyCors {
  readonly #cors: Cors | undefined
  readonly #allowsCredentials: boolean

  constructor(init: CorsInit) {
    const { corsAllowedOrigins = [], corsAllowedHeaders: headers = [] } = init
    const corsAllowedHeaders = headers.length > 0 ? headers : DEFAULT_ALLOWED_HEADERS
    this.#allowsCredentials = init.corsAllowCredentials ?? false
    this.#cors = corsAllowedOrigins.length > 0 ? new Cors({ ...init, corsAllowedHeaders }) : undefined
  }

  /**
   * True if the settings apply to a request. A request that has passed {@link intercept} needs no other origin check.
   */
  governs({ headers }: IncomingMessage): boolean {
    return this.#cors !== undefined && headers.origin !== undefined
  }

  /** Returns the response to a preflight or to a disallowed request, or undefined if the request may continue. */
  intercept(request: IncomingMessage): Reply | undefined {
    if (this.#cors === undefined || !this.governs(request)) return undefined
    const preflight = this.#cors.preflight(request)
    if (preflight !== undefined) return preflight
    const { origin = '', authorization = '' } = request.headers
    const refuse = (advice: string): Reply =>
      failure(proxyErrorBody, refused('ERR_FORBIDDEN', `rejected a cross-origin request from ${origin}: ${advice}`))
    if (!this.#cors.accepts(request)) {
      return refuse(
        `ipfsproxy.cors_allowed_origins must list the origin, and ipfsproxy.cors_allowed_methods must allow ${request.method ?? ''}`
      )
    }
    // Browsers add stored passwords to a form of any page, without a preflight. They never add tokens.
    if (/^basic\b/i.test(authorization) && !this.#allowsCredentials && !this.#cors.lists(origin))
      return refuse(
        '"*" does not allow passwords. Send a Bearer token, or add the origin to ipfsproxy.cors_allowed_origins'
      )
    return undefined
  }

  /** Replaces the CORS headers in a response of the node. Browsers reject a response that repeats a CORS header. */
  apply(request: IncomingMessage, headers: HeaderList): HeaderList {
    if (this.#cors === undefined || !this.governs(request)) return headers
    const others = headers.filter((_, i) => !/^access-control-/i.test(headers[i - (i % 2)] ?? ''))
    return [...this.#cors.headersFor(request), ...others]
  }
}
