import type { Cluster } from '@ipfs-cluster/core'
import { route } from '../routing/route.ts'

/** Defines a route of the REST API, whose handler works on the cluster. */
export const clusterRoute: ReturnType<typeof route<Cluster>> = route<Cluster>()

/** Causes of errors that many routes share. */
export const BAD_ARGUMENT = 'A parameter or the request body is invalid'
export const UNKNOWN_PEER = 'The peer is not known'
export const NOT_PINNED = 'The CID is not in the pinset'
export const OWNED = 'The change conflicts with another owner of the CID'
export const DENIED = 'The content is on a denylist'
export const FAILED = 'The request failed'
