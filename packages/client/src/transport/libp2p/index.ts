/**
 * @packageDocumentation
 *
 * The REST API over libp2p, for Node: encrypted without certificates, with the peer authenticated by its ID. Only this
 * entry loads libp2p. Importing it throws `ERR_MISSING_DEPENDENCY` without the optional peer dependencies.
 *
 * @example
 * const client = libp2pClient({ host: '/ip4/10.1.2.3/tcp/9100/p2p/12D3KooW...' })
 * console.log(await client.id())
 * await client.close()
 */
import { ClusterError } from '@ipfs-cluster/api'
import type { ClusterClient, ClusterClientInit } from '../../client.ts'
import { clusterClient } from '../../index.ts'
import type { Endpoint } from '../../endpoint.ts'
import type { Transport } from '../interface.ts'
import { followRedirects } from '../redirect.ts'
import { withStallTimeout } from '../stall.ts'
import { SocketTransport } from '../socket/transport.ts'
import { parsePeerTarget } from './target.ts'
import type { Libp2pTransportInit } from './transport.ts'

export type { Libp2pTransportInit } from './transport.ts'

// A static import would report only the first missing package, without a fix.
const { Libp2pTransport } = await import('./transport.ts').catch((cause: unknown) => {
  if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause
  const message =
    'cannot load the libp2p transport: its optional dependencies are missing. Run: npm install libp2p ' +
    '@ipfs-cluster/internal-p2p @libp2p/noise @libp2p/tcp @libp2p/websockets @multiformats/multiaddr'
  throw new ClusterError('ERR_MISSING_DEPENDENCY', message, { cause })
})

/** @throws ClusterError `ERR_BAD_MULTIADDR` for an invalid address, `ERR_CONFIG` for a malformed secret */
export function libp2pTransport(init: Libp2pTransportInit): Transport {
  const transport = withStallTimeout(new Libp2pTransport(init))
  // The peer is a host of its own, so that a redirect to another one drops the credentials.
  const peer: Endpoint = { scheme: 'http', host: parsePeerTarget(init.address).name, isName: true }
  return followRedirects(transport, peer, (endpoint) => withStallTimeout(new SocketTransport({ endpoint })))
}

/** Options of {@link libp2pClient}. */
export interface Libp2pClientInit extends ClusterClientInit, Omit<Libp2pTransportInit, 'address'> {
  /** Multiaddress of the libp2p endpoint of the REST API, with the peer ID. */
  readonly host: string
}

/** @throws ClusterError `ERR_BAD_MULTIADDR` for an invalid address, `ERR_CONFIG` for a malformed secret */
export function libp2pClient({ host, secret, dns, ...rest }: Libp2pClientInit): ClusterClient {
  const transport = libp2pTransport({ address: host, ...(secret && { secret }), ...(dns && { dns }) })
  return clusterClient(rest)({ transport })
}
