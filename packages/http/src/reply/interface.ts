import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Role } from '@ipfs-cluster/api'
import type { Account } from '@ipfs-cluster/runtime'

/** The fields of a route that decide the status of an error. */
export interface ReplyRoute {
  /** True if the Go release lacks the route. */
  readonly isExtension?: boolean | undefined
}

/** The fields of an exchange that are needed to write its reply. */
export interface ReplyTarget {
  readonly request: {
    readonly raw: IncomingMessage
    readonly signal: AbortSignal
    readonly role?: Role | undefined
    readonly memory?: Account | undefined
  }
  readonly response: ServerResponse
  readonly route?: ReplyRoute | undefined
}
