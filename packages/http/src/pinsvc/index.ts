/**
 * @packageDocumentation
 *
 * The [IPFS Pinning Service API](https://ipfs.github.io/pinning-services-api-spec/) of a peer, for `ipfs pin remote` and
 * other clients of that specification. Every recursive pin of the cluster is a pin of the service, and its CID is the
 * request ID, as in the Go release.
 *
 * @example
 * const api = pinsvcApi({ httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/9097'] })({ cluster, logger })
 * await api.start()
 * console.log(api.addresses)
 */
import type { Caller, Cluster } from '@ipfs-cluster/core/peer'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import { ApiHandler } from '../server/api-handler.ts'
import { HttpServer } from '../server/http-server.ts'
import type { HttpApi, HttpApiInit, HttpServerComponents } from '../server/interface.ts'
import { pinsvcErrorBody } from './failure.ts'
import { PinningService } from './pinning-service.ts'
import { pinsvcRoutes } from './routes.ts'

export { pinsvcRoutes } from './routes.ts'

export interface PinsvcApiComponents extends HttpServerComponents {
  cluster: Pick<Cluster, 'as'>
}

export function pinsvcApi(init: HttpApiInit): (components: PinsvcApiComponents) => HttpApi {
  return ({ cluster, ...components }) => {
    const removals = new KeyedQueue<string>()
    const api = {
      name: 'pinsvcapi',
      routes: pinsvcRoutes,
      contextFor: (caller: Caller) => new PinningService(cluster.as(caller), removals),
      errorBody: pinsvcErrorBody
    }
    return new HttpServer(init, new ApiHandler(init, api, components.logger.forComponent(api.name)), components)
  }
}
