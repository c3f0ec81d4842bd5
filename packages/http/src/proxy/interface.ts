import type { Multiaddr } from '@ipfs-cluster/api'
import type { CorsInit } from '../auth/cors.ts'
import type { HttpApiInit, HttpServerComponents } from '../server/interface.ts'
import type { ProxiedCluster } from './route.ts'

/** The `ipfsproxy` section of `service.json`. */
export interface IpfsProxyInit
  extends
    Pick<
      HttpApiInit,
      | 'readTimeout'
      | 'readHeaderTimeout'
      | 'writeTimeout'
      | 'idleTimeout'
      | 'maxHeaderBytes'
      | 'stopGrace'
      | 'allowedHosts'
      | 'basicAuthCredentials'
    >,
    CorsInit {
  /**
   * Origins whose pages may use the proxy. Each origin can contain one `*` wildcard.
   *
   * @default the origins that the node allows
   */
  corsAllowedOrigins?: readonly string[]
  /** Request headers that such pages may set. @default Accept, Authorization, Content-Type and X-Requested-With */
  corsAllowedHeaders?: readonly string[]
  /**
   * Addresses to listen on: `/ip4/...`, `/ip6/...` and `/dns4/...` with `/tcp/<port>`, or `/unix/<path>`. Port 0
   * selects a free port.
   */
  listenMultiaddress: readonly Multiaddr[]
  /** RPC address of the IPFS node, or of the IPFS proxy of another cluster. @default `/ip4/127.0.0.1/tcp/5001` */
  nodeMultiaddress?: Multiaddr
  /** True if the node serves HTTPS. Its certificate must be trusted. @default false */
  nodeHttps?: boolean
  /**
   * Credentials of the peer for the node, in the format of Kubo's `AuthSecret`. The proxy sends them only if it has
   * `basicAuthCredentials`. Otherwise, clients need their own credentials for the node, and all commands are refused
   * while the node is down and cannot check them.
   *
   * @default none; the proxy detects a node that requires credentials from the first request that it denies
   */
  nodeAuthSecret?: string
  /** Path of the access log, which gets a line for each request. @default the log of the peer */
  logFile?: string
  /** Headers of the node to copy into responses of the cluster, in addition to the CORS headers. */
  extractHeadersExtra?: readonly string[]
  /** Path of the request that these headers are read from. @default `/api/v0/version` */
  extractHeadersPath?: string
  /** Milliseconds for which headers of the node are cached, or 0 to cache them forever. @default 300000 */
  extractHeadersTtl?: number
  /**
   * If true, `pin/add` and `pin/update` wait until the pin has its minimum number of replicas, and `pin/ls` lists only
   * such pins.
   *
   * @default false
   */
  waitForPins?: boolean
}

export interface IpfsProxyComponents extends Pick<HttpServerComponents, 'logger' | 'metrics' | 'tracer' | 'budgets'> {
  cluster: ProxiedCluster
}
