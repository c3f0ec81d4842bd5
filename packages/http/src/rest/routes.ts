import type { OidcIssuerConfig } from '@ipfs-cluster/config'
import type { Cluster } from '@ipfs-cluster/core'
import type { PeerLog } from '@ipfs-cluster/runtime'
import type { Route } from '../routing/route.ts'
import type { EventFeed } from './events/index.ts'
import { accessRoutes } from './routes/access.ts'
import { addRoutes } from './routes/add.ts'
import { aliasRoutes } from './routes/aliases.ts'
import { allocationRoutes } from './routes/allocations.ts'
import { configRoute } from './routes/config.ts'
import type { ReadSettings } from './routes/config.ts'
import { contentRoute } from './routes/content.ts'
import { denylistRoutes } from './routes/denylist.ts'
import { erasureRoutes } from './routes/erasure.ts'
import { eventRoute } from './routes/events.ts'
import { healthRoutes, workersRoute } from './routes/health.ts'
import type { ReadWorkers } from './routes/health.ts'
import { logRoutes } from './routes/logs.ts'
import { oidcRoutes } from './routes/oidc.ts'
import { openApiRoute } from './routes/openapi.ts'
import { overviewRoutes } from './routes/overview.ts'
import { peerRoutes } from './routes/peers.ts'
import { pinRoutes } from './routes/pins.ts'
import { policyRoutes } from './routes/policies.ts'
import { repairRoutes } from './routes/repair.ts'
import { stateRoutes } from './routes/state.ts'
import { trashRoutes } from './routes/trash.ts'
import { webhookRoutes } from './routes/webhooks.ts'
import { verifyRoutes } from './routes/verify.ts'

/** Components of a peer that some routes expose. */
export interface RestRoutesInit {
  /** @default an empty log */
  readonly log?: PeerLog | undefined
  /** @default none */
  readonly settings?: ReadSettings | undefined
  readonly workers?: ReadWorkers | undefined
  /** @default none */
  readonly oidc?: readonly OidcIssuerConfig[] | undefined
}

/**
 * Routes of the REST API, without the routes that are common to all APIs.
 *
 * @param feed - source of the event stream
 * @param peer - components of the peer that the routes need in addition to the cluster
 */
export function restRoutes(
  feed: EventFeed,
  { log, settings, workers, oidc }: RestRoutesInit = {}
): readonly Route<Cluster>[] {
  const routes: readonly Route<Cluster>[] = [
    ...peerRoutes,
    ...addRoutes,
    ...allocationRoutes,
    ...pinRoutes,
    ...trashRoutes,
    ...overviewRoutes,
    ...healthRoutes,
    workersRoute(workers),
    ...stateRoutes,
    ...repairRoutes,
    ...denylistRoutes,
    ...policyRoutes,
    ...aliasRoutes,
    ...erasureRoutes,
    ...webhookRoutes,
    ...verifyRoutes,
    ...accessRoutes,
    ...oidcRoutes(oidc),
    configRoute(settings),
    contentRoute,
    eventRoute(feed),
    ...logRoutes(log)
  ]
  return [...routes, openApiRoute(routes)]
}
