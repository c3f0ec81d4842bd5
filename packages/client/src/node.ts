/**
 * @packageDocumentation
 *
 * The client for Node, with undici as its transport and optional failover between peers.
 *
 * @example
 * const client = nodeClient({ hosts: ['/ip4/10.1.2.3/tcp/9094', '/dns4/backup.example.org/tcp/9094'] })
 * console.log(await client.id())
 * await client.close()
 */
import type { ClusterClient, ClusterClientInit } from './client.ts'
import { clusterClient } from './index.ts'
import { DiscoveryTransport } from './discovery.ts'
import type { DiscoveryOptions } from './discovery.ts'
import { parseEndpoint } from './endpoint.ts'
import type { Endpoint } from './endpoint.ts'
import { failover, roundRobin } from './failover.ts'
import { hostAddress } from './host-address.ts'
import type { Transport } from './transport/interface.ts'
import type { TlsTrust } from './transport/socket/connect.ts'
import { undiciTransport } from './transport/undici.ts'

export type { DiscoveryOptions } from './discovery.ts'
export { undiciTransport } from './transport/undici.ts'
export { socketTransport } from './transport/socket/index.ts'

/** Options of {@link nodeClient}. */
export interface NodeClientInit extends ClusterClientInit {
  /** The REST APIs of one or more peers of a cluster, each as a URL, `host:port` or a multiaddress. */
  readonly hosts: readonly [string, ...string[]]
  /**
   * `failover` prefers the first host, `round-robin` spreads requests. Both try the next host if one does not respond.
   * With `discover`, `failover` prefers one of the discovered peers, chosen at random.
   *
   * @default 'round-robin' with `discover`, otherwise 'failover'
   */
  readonly balance?: 'failover' | 'round-robin'
  /**
   * Discovers the other peers through `hosts`, and follows changes of the peerset. Pass `{}` for the default options.
   * The peers must set `api.restapi.advertise_url`.
   *
   * @default the client uses only `hosts`
   */
  readonly discover?: DiscoveryOptions
  /** Use TLS with all hosts, even if their addresses have no `/https` or `/tls`. @default false */
  readonly https?: boolean
  readonly tls?: TlsTrust
}

/** @throws ClusterError `ERR_BAD_MULTIADDR`; RangeError for an invalid `discover.interval` */
export function nodeClient(init: NodeClientInit): ClusterClient {
  const { hosts, discover, balance = discover ? 'round-robin' : 'failover', https = false, tls = {}, ...rest } = init
  const first = parseEndpoint(hostAddress(hosts[0]), { tls: https })
  const others = hosts.slice(1).map((host) => parseEndpoint(hostAddress(host), { tls: https }))
  const open = (endpoint: Endpoint): Transport => undiciTransport({ endpoint, tls })
  const join = balance === 'round-robin' ? roundRobin : failover
  const transport =
    discover === undefined
      ? join([open(first), ...others.map(open)])
      : new DiscoveryTransport({ ...discover, hosts: [first, ...others], auth: rest.auth, balance, open })
  return clusterClient(rest)({ transport })
}
