/**
 * @packageDocumentation
 *
 * The REST API of a peer: everything a {@link Cluster} can do, over HTTP, compatible with the Go release.
 *
 * @example
 * const api = restApi({ httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/9094'] })({ cluster, logger })
 * await api.start()
 * console.log(api.addresses)
 */
import type { IncomingMessage } from 'node:http'
import type { OidcIssuerConfig } from '@ipfs-cluster/config'
import type { Caller, Cluster } from '@ipfs-cluster/core'
import type { PeerLog } from '@ipfs-cluster/runtime'
import { ConsoleLogins } from '../auth/console-logins.ts'
import { ApiHandler } from '../server/api-handler.ts'
import { restErrorBody } from '../reply/failure.ts'
import { HttpServer } from '../server/http-server.ts'
import type { HttpApi, HttpApiInit, HttpServerComponents } from '../server/interface.ts'
import { consoleRoutes } from './console/routes.ts'
import { EventFeed } from './events/index.ts'
import { restRoutes } from './routes.ts'
import type { ReadSettings } from './routes/config.ts'
import type { ReadWorkers } from './routes/health.ts'

export { EventFeed } from './events/index.ts'
export type { EventFeedInit, SubscribeOptions } from './events/index.ts'
export { restRoutes } from './routes.ts'

export interface RestApiInit extends HttpApiInit {
  /** Directory with the built web console, to be served at `/console/`. @default none */
  consoleDirectory?: string | undefined
  /** Share one instance with the local socket, so that its tickets are valid here. @default a new one */
  logins?: ConsoleLogins
  /** Returns the settings of the peer for `GET /config`, without the values of secrets. @default none */
  settings?: ReadSettings
  /** Returns the list for `GET /health/workers`. @default `cluster.local.workers()` */
  workers?: ReadWorkers
  /** OpenID Connect issuers whose JWTs can be exchanged for tokens. @default none */
  oidc?: readonly OidcIssuerConfig[] | undefined
}

export interface RestApiComponents extends HttpServerComponents {
  cluster: Cluster
  /** Log that clients may read. If absent, clients get an empty log. */
  log?: PeerLog
}

export function restApi(init: RestApiInit): (components: RestApiComponents) => HttpApi {
  return ({ cluster, log, ...components }) => {
    const feed = new EventFeed(cluster)
    const { consoleDirectory, logins = new ConsoleLogins() } = init
    const api = {
      name: 'restapi',
      routes: [
        ...restRoutes(feed, { log, settings: init.settings, workers: init.workers, oidc: init.oidc }),
        ...(consoleDirectory === undefined ? [] : consoleRoutes(consoleDirectory))
      ],
      cluster,
      logins,
      contextFor: (caller: Caller) => cluster.as(caller),
      errorBody: restErrorBody,
      hasStrictQueries: true,
      homePage: consoleDirectory === undefined ? undefined : 'console/',
      stateHeaders: ({ method }: IncomingMessage) => (method === 'GET' ? outageHeaders(cluster) : []),
      onStop: () => feed.close()
    }
    const handler = new ApiHandler(init, api, components.logger.forComponent(api.name))
    const onCertificate = cluster.local.setCertificate.bind(cluster.local)
    return new HttpServer(init, handler, { ...components, onCertificate })
  }
}

/** Returns the header that shows how stale the data may be while the cluster has no leader. */
function outageHeaders(cluster: Cluster): string[] {
  const { outage } = cluster.consensus
  return outage === undefined ? [] : ['X-No-Leader-Since', new Date(outage.since).toISOString()]
}
