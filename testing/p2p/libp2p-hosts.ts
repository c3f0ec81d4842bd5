import type { Libp2p } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { createYamux } from '../../packages/lib/p2p/src/muxer/yamux.ts'

/** A host on a free port of this machine, with nothing but what streams need. */
export function libp2pHost(): Promise<Libp2p> {
  return createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    // By default a connection is dropped if more than 10 streams come before its other side is through with setting up.
    streamMuxers: [createYamux({ maxEarlyStreams: 1000 })],
    connectionGater: { denyDialMultiaddr: () => false },
    connectionMonitor: { enabled: false }
  })
}
