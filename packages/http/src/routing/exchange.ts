import type { ServerResponse } from 'node:http'
import type { Caller } from '@ipfs-cluster/core'
import type { Reply } from '../reply/reply.ts'
import type { HttpRequest } from './request.ts'
import type { Route, RouteDoc } from './route.ts'

/** A request and its response. */
export interface Exchange {
  readonly request: HttpRequest
  readonly response: ServerResponse
  readonly route?: Pick<RouteDoc, 'isExtension'> | undefined
}

/** An exchange whose route was looked up. */
export interface RoutedExchange<C> extends Exchange {
  /** Target of the request line as the client sent it. */
  readonly target: string
  /** Redirect to the normalized path, or the refusal of a malformed one. */
  readonly redirect: Reply | undefined
  /**
   * Waits until the caller has memory for the request.
   *
   * @throws ClusterError `ERR_RATE_LIMIT` if the requests of the caller take too much memory, `ERR_OVERLOADED` if all
   *   requests together take too much memory
   */
  admit(caller: Caller, operation: Pick<RouteDoc, 'isBulk'>): Promise<void> | undefined
  /** undefined if no route has this path and method. */
  readonly route: Route<C> | undefined
}
