import type { Multiaddr } from '@ipfs-cluster/api'
import type { Network } from '@ipfs-cluster/core/network'
import type { ServedCertificate } from '@ipfs-cluster/core'
import type { ComponentLogger, Metrics, Startable, Tracer } from '@ipfs-cluster/runtime'
import type { CorsInit } from '../auth/cors.ts'
import type { MemoryBudgets } from '../routing/request-memory.ts'

/** A libp2p host that other peers connect to. */
export type Libp2pHost = Pick<Network, 'addresses' | 'handle'>

/** Options of an HTTP API: the keys of `restapi` and `pinsvcapi` in `service.json`. */
export interface HttpApiInit extends CorsInit {
  /**
   * Addresses to listen on: `/ip4/...`, `/ip6/...` and `/dns4/...` with `/tcp/<port>`, or `/unix/<path>`. Port 0
   * selects a free port.
   */
  httpListenMultiaddress: readonly Multiaddr[]
  /**
   * Addresses of a dedicated libp2p host for this API, which accepts requests over the protocol `/libp2p-http`. The
   * host needs `id` and `privateKey`, and belongs to no private network.
   *
   * @default none
   */
  libp2pListenMultiaddress?: readonly Multiaddr[]
  /** Peer ID of the dedicated libp2p host. */
  id?: string
  /** Private key of the dedicated libp2p host, in the protobuf format of libp2p, encoded in base64. */
  privateKey?: string
  /**
   * File with the TLS certificate in PEM; needs `sslKeyFile`. Both are reloaded when they change.
   *
   * @default plain HTTP
   */
  sslCertFile?: string
  /** File with the private key of the certificate in PEM. */
  sslKeyFile?: string
  /** Milliseconds within which a whole request must arrive, or 0 for no limit. @default 0 */
  readTimeout?: number
  /** Milliseconds in which the header block has to arrive. @default 5000 */
  readHeaderTimeout?: number
  /** Milliseconds from the end of the header block to the end of the response, or 0 for no limit. @default 0 */
  writeTimeout?: number
  /** Milliseconds that a connection may be idle between two requests. @default 120000 */
  idleTimeout?: number
  /** Largest header block in bytes. As in the Go release, 4096 more are accepted. @default 4096 */
  maxHeaderBytes?: number
  /** Passwords by user name. @default `null`: no authentication, every client may do everything */
  basicAuthCredentials?: Readonly<Record<string, string>> | null
  /**
   * True if only the OS account of the peer can reach the addresses. Requests then never need credentials.
   *
   * @default false
   */
  isLocalSocket?: boolean
  /** Path of the access log, which gets a line for each request. @default the log of the peer */
  httpLogFile?: string
  /** Headers added to every response of a route. */
  headers?: Readonly<Record<string, readonly string[]>>
  /**
   * Host names, besides `localhost` and IP addresses, that browsers may use while there is no authentication; `*`
   * allows all. A reverse proxy needs its name here if it passes on the `Host` header.
   *
   * @default none
   */
  allowedHosts?: readonly string[]
  /** Milliseconds for in-flight responses to finish when the server stops. @default 5000 */
  stopGrace?: number
}

export interface HttpServerComponents {
  logger: ComponentLogger
  /** Registry for request metrics. If absent, requests are not counted. */
  metrics?: Metrics | undefined
  /** Memory budgets of the requests. @default the budgets of this process, which depend on its heap limit */
  budgets?: MemoryBudgets | undefined
  /** Receives the TLS certificate at the start, and after each reload. `api` is the section in `service.json`. */
  onCertificate?: ((api: string, certificate: ServedCertificate) => void) | undefined
  /** Tracer of the requests. If absent, requests are not traced. */
  tracer?: Tracer | undefined
  /**
   * libp2p host of the peer, which serves the API to every client with the cluster secret. A dedicated host of the API
   * takes precedence. Omit this component if the secret is shared with followers.
   */
  libp2p?: Libp2pHost | undefined
}

/** An HTTP API of a peer. It serves requests between start and stop. */
export interface HttpApi extends Startable {
  /** Listen addresses of the API, with the ports that the system chose. Empty until started. */
  readonly addresses: Multiaddr[]
  /** libp2p addresses of the API, each ending in `/p2p/<id>`. Empty until started, and without a libp2p host. */
  readonly libp2pAddresses: Multiaddr[]
  /**
   * @throws ClusterError `ERR_LISTEN` if an address cannot be bound, `ERR_TLS_FILES` if the certificate or its key
   *   cannot be loaded, `ERR_BAD_MULTIADDR` if an address is invalid, `ERR_CONFIG` if the configuration is invalid
   */
  start(): Promise<void>
  /** Accepts no more connections, and aborts responses that do not end within the grace period. */
  stop(): Promise<void>
}
