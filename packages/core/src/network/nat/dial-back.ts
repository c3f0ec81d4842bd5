import { createYamux } from '@ipfs-cluster/p2p/muxer'
import type { ConnectionGater, ConnectionProtector } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { withAddressRace } from '@ipfs-cluster/p2p/libp2p'
import { tcp } from '@libp2p/tcp'
import type { Multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { libp2pLogger } from '../libp2p-logger.ts'
import { webSocketTransport } from '../web-socket.ts'
import { DIAL_BACK_TIMEOUT } from './defaults.ts'

/** Settings that a dial-back shares with the host of the peer. */
export interface DialBackInit {
  protector: ConnectionProtector
  connectionGater?: ConnectionGater | undefined
}

/**
 * Dials a peer from a temporary host with its own identity, as go-libp2p does. On a connection of the real host, both
 * sides would open streams that break when it closes.
 *
 * @param addresses - each ending in `/p2p/<id>`
 * @returns the address at which that peer completed the handshake, or undefined
 */
export async function dialBack(
  { protector, connectionGater = {} }: DialBackInit,
  addresses: readonly Multiaddr[],
  signal: AbortSignal
): Promise<Multiaddr | undefined> {
  const host = await createLibp2p({
    logger: libp2pLogger,
    transports: [withAddressRace(tcp()), await webSocketTransport([])],
    connectionProtector: () => protector,
    connectionGater,
    connectionEncrypters: [noise()],
    streamMuxers: [createYamux()],
    connectionManager: { addressDialTimeout: DIAL_BACK_TIMEOUT },
    connectionMonitor: { enabled: false }
  })
  try {
    return (await host.dial([...addresses], { signal })).remoteAddr
  } catch {
    return undefined
  } finally {
    await host.stop()
  }
}
