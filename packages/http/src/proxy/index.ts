/**
 * @packageDocumentation
 *
 * The RPC API of an IPFS node, with the pins of the cluster in place of its own, for programs that support only Kubo.
 * The cluster serves pinning, adding, the list of pins and the size of the repository. The node serves everything else.
 *
 * @example
 * const proxy = ipfsProxy({ listenMultiaddress: ['/ip4/127.0.0.1/tcp/9095'] })({ cluster, logger })
 * await proxy.start()
 * console.log(proxy.addresses)
 */
import { HttpServer } from '../server/http-server.ts'
import type { HttpApi } from '../server/interface.ts'
import { DEFAULT_IDLE_TIMEOUT } from './defaults.ts'
import type { IpfsProxyComponents, IpfsProxyInit } from './interface.ts'
import { ProxyHandler } from './proxy-handler.ts'

export type * from './interface.ts'
export { ipfsProxyRoutes } from './routes.ts'

/**
 * Creates the IPFS proxy. It cannot be started again after a stop.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` for the address of the node, when called with the components
 */
export function ipfsProxy(init: IpfsProxyInit): (components: IpfsProxyComponents) => HttpApi {
  return ({ cluster, logger, metrics, tracer, budgets }) => {
    const { listenMultiaddress, logFile, ...rest } = init
    const serverInit = {
      idleTimeout: DEFAULT_IDLE_TIMEOUT,
      ...rest,
      ...(logFile !== undefined && { httpLogFile: logFile }),
      httpListenMultiaddress: listenMultiaddress
    }
    return new HttpServer(serverInit, new ProxyHandler(init, cluster, logger), { logger, metrics, tracer, budgets })
  }
}
