import type { IncomingMessage } from 'node:http'
import type { Role } from '@ipfs-cluster/api'
import type { QueryParams } from '@ipfs-cluster/api'
import type { Account } from '@ipfs-cluster/runtime'

/** A request as route handlers see it. */
export interface HttpRequest {
  readonly raw: IncomingMessage
  /** Target of the request line, with a normalized path. */
  readonly url: string
  /** Decoded values of the placeholders in the path of the route. */
  readonly params: Readonly<Record<string, string | undefined>>
  readonly query: ReadonlyMap<string, string> & QueryParams
  /** Aborts when the client disconnects, or when the server stops and the grace period is over. */
  readonly signal: AbortSignal
  /** Aborts as soon as the server stops, for responses that have no end. */
  readonly closing: AbortSignal
  /** Set when the token of a user has been verified, for the access log. */
  tokenUser?: string | undefined
  /** Set when the credentials have been verified. */
  role?: Role | undefined
  /**
   * The account for the bytes that the request keeps in memory. Set when the request is admitted, unless it is exempt
   * from limits.
   */
  memory?: Account | undefined
  /** Aborts {@link signal}. */
  abort(reason: Error): void
}
