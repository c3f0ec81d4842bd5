import { startAll, stopAll } from '@ipfs-cluster/runtime'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'
import type { NetworkComponents, NetworkInit } from '../../../packages/core/src/network/index.ts'
import { Libp2pNetwork } from '../../../packages/core/src/network/network.ts'
import { memoryLogger } from '../../memory-logger.ts'

export const SECRET = new Uint8Array(32).fill(7)

/** A local network and its log. */
export interface TestNetwork {
  net: Libp2pNetwork
  lines: string[]
  /** The only listening address. */
  address: string
}

/** The networks of one test file. Stop them after each test. */
export class TestNetworks {
  readonly #running: Libp2pNetwork[] = []

  /** Starts a network of the cluster on a free port, with a new identity by default. */
  async start(
    init: NetworkInit = {},
    identity?: PrivateKey,
    trust: Pick<NetworkComponents, 'isTrusted'> = {}
  ): Promise<TestNetwork> {
    const { logger, lines } = memoryLogger()
    const pubsub = { heartbeatInterval: 200 }
    // Handshakes are slow on a busy machine.
    const dialPeerTimeout = 20_000
    const defaults = { secret: SECRET, listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'], pubsub, dialPeerTimeout }
    const components = { privateKey: identity ?? (await generateKeyPair('Ed25519')), logger, ...trust }
    const net = new Libp2pNetwork(components, { ...defaults, ...init })
    this.#running.push(net)
    await startAll([net])
    return { net, lines, address: net.addresses()[0] ?? '' }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.splice(0).map((net) => stopAll([net])))
  }
}
