import { lazyTls, privateStream } from '@ipfs-cluster/p2p/encryption'
import { BoundedDatastore, ownAddresses, staleConnections, withAddressRace } from '@ipfs-cluster/p2p/libp2p'
import { createYamux } from '@ipfs-cluster/p2p/muxer'
import { limitMultiaddrValues } from '@ipfs-cluster/p2p/multiaddr'
import { identify, identifyPush } from '@libp2p/identify'
import type {
  ConnectionGater,
  ConnectionProtector,
  Libp2p,
  MultiaddrConnection,
  PeerId,
  PrivateKey
} from '@libp2p/interface'
import type { TransportManager } from '@libp2p/interface-internal'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { isLoopback } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import type { Libp2pOptions } from 'libp2p'
import { AGENT_VERSION } from '../defaults.ts'
import { messageOf, StartError } from '../errors.ts'
import { DIAL_TIMEOUT, MAX_CONNECTIONS, MAX_HANDSHAKES, MAX_STREAM_WINDOW } from './defaults.ts'
import type { Members } from './members.ts'

/** The options of libp2p in which the profiles differ. */
export type ProfileOptions = Pick<
  Libp2pOptions,
  'addresses' | 'transports' | 'services' | 'connectionGater' | 'connectionProtector'
>

/** Addresses of a host, as multiaddrs. */
export interface HostAddresses {
  listen: readonly string[]
  /** Addresses to advertise instead of the listen addresses. If empty, the listen addresses are advertised. */
  announce: readonly string[]
}

export interface HostComponents {
  privateKey: PrivateKey
  log: (message: string) => void
}

const UNSUPPORTED = 'unsupported transport (use TCP; QUIC and WebSockets need the profile "online" and no swarm.key)'

/** Causes of listen errors. The QUIC library reports the text of the system, without a code. */
const LISTEN_CAUSES: readonly [RegExp, string][] = [
  [/EADDRINUSE|already in use/, 'address in use by another program'],
  [/EADDRNOTAVAIL|assign requested address/, 'no network interface has this address'],
  [/EACCES|Permission denied/, 'permission denied'],
  [/UnsupportedListenAddressError/, UNSUPPORTED]
]

/**
 * Creates and starts the libp2p host of a node. Skips and logs listen addresses that no transport supports.
 *
 * @throws StartError if the host cannot listen on an address, or no address is supported
 */
export async function startHost({ privateKey, log }: HostComponents, options: ProfileOptions): Promise<Libp2p> {
  const listen = options.addresses?.listen ?? []
  // libp2p silently skips a listen address that no transport supports, so this service checks for such addresses.
  const listenCheck = ({ transportManager }: { transportManager: TransportManager }): unknown => ({
    start() {
      const skipped = listen.filter(
        (each) => transportManager.listenTransportForMultiaddr(multiaddr(each)) === undefined
      )
      if (skipped.length > 0) log(`not listening on ${skipped.join(', ')}: ${UNSUPPORTED}`)
    },
    stop() {}
  })
  try {
    limitMultiaddrValues()
    return await createLibp2p({
      ...options,
      privateKey,
      datastore: new BoundedDatastore(),
      nodeInfo: { userAgent: AGENT_VERSION },
      transports: [withAddressRace(tcp()), ...(options.transports ?? [])],
      connectionEncrypters: [lazyTls(), noise()],
      // The pings of the connection monitor keep a connection alive.
      streamMuxers: [createYamux({ maxWindow: MAX_STREAM_WINDOW })],
      // The timeout is long, because on a slow link a ping waits behind the blocks of uploads. Dropping the connection
      // would fail those uploads. Each ping takes a new stream, which at the default interval would be most of the idle
      // traffic of a follower.
      connectionMonitor: { pingInterval: 60_000, pingTimeout: { minTimeout: 20_000 } },
      connectionManager: {
        maxConnections: MAX_CONNECTIONS,
        maxIncomingPendingConnections: MAX_HANDSHAKES,
        addressDialTimeout: DIAL_TIMEOUT.address,
        dialTimeout: DIAL_TIMEOUT.total
      },
      services: {
        // libp2p does not retry identify, and an overloaded node can miss the default timeout of 5 s.
        identify: identify({ timeout: 30_000 }),
        identifyPush: identifyPush(),
        staleConnections: staleConnections(),
        listenCheck,
        ...options.services
      }
    })
  } catch (err) {
    throw startFailure(err)
  }
}

/** Options of a node that connects only to nodes on the same machine. */
export function loopbackOptions(addresses: HostAddresses, swarmKey?: Uint8Array): ProfileOptions {
  const connectionGater: ConnectionGater = {
    // A bare peer ID is allowed, because libp2p calls the gater again with each address of the peer.
    denyDialMultiaddr: (address) => !isLoopback(address) && address.getComponents()[0]?.name !== 'p2p',
    denyInboundConnection: ({ remoteAddr }) => !isLoopback(remoteAddr)
  }
  return { ...withoutRouting(addresses, swarmKey), connectionGater }
}

/** Options of a node that connects only to members or, with a swarm key, to all nodes that share that key. */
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
    addresses: { listen: [...listen], announce: [...announce] },
    services: { ownAddresses: ownAddresses() },
    ...(protector && { connectionProtector: () => protector })
  }
}

/**
 * Converts a listen error to a `StartError`. libp2p reports the cause for each address only in the message, as lines of
 * the form `  ADDRESS: STACK`.
 */
function startFailure(err: unknown): unknown {
  if (!(err instanceof Error) || err.name !== 'UnsupportedListenAddressesError') return err
  const failures = Array.from(messageOf(err).matchAll(/^ {2}(\/\S+): (.*)$/gm), ([, address, text = '']) => {
    const cause = LISTEN_CAUSES.find(([pattern]) => pattern.test(text))?.[1] ?? text.replace(/^\w*Error: /, '')
    return `${address}: ${cause}`
  })
  return failures.length === 0 ? err : new StartError(`cannot listen on ${failures.join('; ')}`, { cause: err })
}
