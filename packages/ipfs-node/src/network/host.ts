import { lazyTls, privateStream } from '@ipfs-cluster/utils/encryption'
import { BoundedDatastore, ownAddresses, staleConnections } from '@ipfs-cluster/utils/libp2p'
import { identify, identifyPush } from '@libp2p/identify'
import type {
  ConnectionGater,
  ConnectionProtector,
  Libp2p,
  MultiaddrConnection,
  PeerId,
  PrivateKey
} from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { isLoopback } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import type { Libp2pOptions } from 'libp2p'
import { AGENT_VERSION } from '../defaults.ts'
import { codeOf, messageOf, StartError } from '../errors.ts'
import { DIAL_TIMEOUT, MAX_CONNECTIONS } from './defaults.ts'
import type { Members } from './members.ts'

/** The options of libp2p in which the profiles differ. */
export type ProfileOptions = Pick<
  Libp2pOptions,
  'addresses' | 'transports' | 'services' | 'connectionGater' | 'connectionProtector'
>

/** Addresses of a host, as multiaddrs. */
export interface HostAddresses {
  listen: readonly string[]
  /** Replace the listen addresses in what other nodes learn, unless there are none. */
  announce: readonly string[]
}

/** Creates and starts the libp2p host of a node. @throws StartError if it cannot listen */
export async function startHost(privateKey: PrivateKey, options: ProfileOptions): Promise<Libp2p> {
  try {
    return await createLibp2p({
      ...options,
      privateKey,
      datastore: new BoundedDatastore(),
      nodeInfo: { userAgent: AGENT_VERSION },
      transports: [tcp(), ...(options.transports ?? [])],
      connectionEncrypters: [lazyTls(), noise()],
      streamMuxers: [yamux()],
      connectionManager: {
        maxConnections: MAX_CONNECTIONS,
        addressDialTimeout: DIAL_TIMEOUT.address,
        dialTimeout: DIAL_TIMEOUT.total
      },
      services: {
        identify: identify(),
        identifyPush: identifyPush(),
        staleConnections: staleConnections(),
        ...options.services
      }
    })
  } catch (err) {
    throw startFailure(err, options.addresses?.listen ?? [])
  }
}

/** Options of a node that connects only to nodes on the same machine. */
export function loopbackOptions(addresses: HostAddresses, swarmKey?: Uint8Array): ProfileOptions {
  const connectionGater: ConnectionGater = {
    // For a bare peer ID, libp2p asks again with each address of the peer.
    denyDialMultiaddr: (address) => !isLoopback(address) && address.getComponents()[0]?.name !== 'p2p',
    denyInboundConnection: ({ remoteAddr }) => !isLoopback(remoteAddr)
  }
  return { ...withoutRouting(addresses, swarmKey), connectionGater }
}

/** Options of a node that connects only to members or, with a swarm key, to all nodes that have that key. */
export function privateOptions(addresses: HostAddresses, members: Members, swarmKey?: Uint8Array): ProfileOptions {
  const isDenied = (peer: PeerId): boolean => swarmKey === undefined && !members.has(peer.toString())
  const connectionGater: ConnectionGater = {
    denyDialPeer: isDenied,
    denyInboundEncryptedConnection: isDenied,
    denyOutboundEncryptedConnection: isDenied
  }
  return { ...withoutRouting(addresses, swarmKey), connectionGater }
}

function withoutRouting({ listen, announce }: HostAddresses, secret: Uint8Array | undefined): ProfileOptions {
  const protector: ConnectionProtector | undefined = secret && {
    protect: (connection: MultiaddrConnection, options = {}) => privateStream(connection, { secret }, options)
  }
  return {
    addresses: { listen: listen.filter((address) => /\/tcp\/\d+$/.test(address)), announce: [...announce] },
    services: { ownAddresses: ownAddresses() },
    ...(protector && { connectionProtector: () => protector })
  }
}

function startFailure(err: unknown, listen: readonly string[]): unknown {
  const text = `${messageOf(err)} ${String(codeOf(err))}`
  if (!/EADDRINUSE|No transport|UnsupportedListen|could not listen/i.test(text)) return err
  const cause = text.includes('EADDRNOTAVAIL')
    ? 'this machine has no such address'
    : 'address in use by another program'
  return new StartError(`cannot listen on ${listen.join(', ')}: ${cause}`, { cause: err })
}
