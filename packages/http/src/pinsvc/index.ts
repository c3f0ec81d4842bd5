/**
 * @packageDocumentation
 *
 * The [IPFS Pinning Service API](https://ipfs.github.io/pinning-services-api-spec/) of a peer, for `ipfs pin remote`
 * and other clients of that specification. Every recursive pin of the cluster is a pin of the service, and its CID is
 * the request ID, as in the Go release. A caller with the role `user` gets their own pin requests instead.
 *
 * @example
 * const api = pinsvcApi({ httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/9097'] })({ cluster, logger })
 * await api.start()
 * console.log(api.addresses)
 */
import type { Caller, Cluster } from '@ipfs-cluster/core'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import { ApiHandler } from '../server/api-handler.ts'
import { HttpServer } from '../server/http-server.ts'
import type { HttpApi, HttpApiInit, HttpServerComponents } from '../server/interface.ts'
import { pinsvcErrorBody, quotaReply } from './failure.ts'
import type { PinningService } from './interface.ts'
import { PinsetService } from './pinset-service.ts'
import { RequestService } from './request-service.ts'
import { pinsvcRoutes } from './routes.ts'

export { pinsvcRoutes } from './routes.ts'

export interface PinsvcApiComponents extends HttpServerComponents {
  cluster: Pick<Cluster, 'as' | 'access' | 'facts' | 'local'>
}

export function pinsvcApi(init: HttpApiInit): (components: PinsvcApiComponents) => HttpApi {
  return ({ cluster, ...components }) => {
    const removals = new KeyedQueue<string>()
    const api = {
      name: 'pinsvcapi',
      routes: pinsvcRoutes,
      cluster,
      contextFor(caller: Caller): PinningService {
        const view = cluster.as(caller)
        return view.requests === undefined ? new PinsetService(view, removals) : new RequestService(view, view.requests)
      },
      errorReply: quotaReply,
      errorBody: pinsvcErrorBody
    }
    const handler = new ApiHandler(init, api, components.logger.forComponent(api.name))
    const onCertificate = cluster.local.setCertificate.bind(cluster.local)
    return new HttpServer(init, handler, { ...components, onCertificate })
  }
}
