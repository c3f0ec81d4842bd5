import type { Metric, PeerId, Pin } from '@ipfs-cluster/api'
import { createIdentity } from '@ipfs-cluster/config'
import { encodeMetric, METRICS_TOPIC } from '@ipfs-cluster/core/internal-do-not-import/allocation/monitor'
import { network } from '@ipfs-cluster/core/network'
import type { Network } from '@ipfs-cluster/core/network'
import { SERVICES } from '@ipfs-cluster/core/internal-do-not-import/network/rpc'
import { rpcClient } from '@ipfs-cluster/gorpc'
import { startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Peer } from './peer.ts'
import { until } from './until.ts'

/** Unix nanoseconds in a second. */
const SECOND = 1_000_000_000n

const SILENT = { error: () => {}, warn: () => {}, info: () => {}, debug: () => {} }

/**
 * A libp2p host in the private network that is not a cluster peer, to send unusual messages and to serve other
 * protocols.
 */
export class SwarmMember implements AsyncDisposable {
  readonly id: PeerId
  readonly #network: Network
  readonly #host: PeerId

  private constructor(net: Network, host: PeerId) {
    this.id = net.peerId
    this.#network = net
    this.#host = host
  }

  /** Connects to a peer and handles a protocol, whose streams it resets. */
  static async join(peer: Peer, protocol: string): Promise<SwarmMember> {
    const { privateKey } = await createIdentity()
    const secret = Buffer.from(peer.env.CLUSTER_SECRET ?? '', 'hex')
    const net = network({ secret, listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'], mdnsInterval: 0 })({
      privateKey,
      logger: { forComponent: () => SILENT }
    })
    await startAll([net])
    await net.handle(protocol, (stream) => stream.abort(new Error('not supported')))
    net.pubsub.topic(METRICS_TOPIC).subscribe(() => {})
    return new SwarmMember(net, await net.connect(peer.swarmAddress))
  }

  get address(): string {
    const [address] = this.#network.addresses()
    if (address === undefined) throw new Error('the host has no listen address')
    return address
  }

  /** Publishes a ping metric that expires after some seconds. */
  async ping(secondsFromNow: number): Promise<void> {
    const topic = this.#network.pubsub.topic(METRICS_TOPIC)
    await until(async () => Promise.resolve(topic.subscribers().includes(this.#host)))
    const now = BigInt(Date.now()) * 1_000_000n
    const metric: Metric = {
      name: 'ping',
      peer: this.id,
      value: JSON.stringify({ peer_name: 'stranger' }),
      expire: now + BigInt(secondsFromNow) * SECOND,
      valid: true,
      weight: 0n,
      partitionable: false,
      receivedAt: 0n
    }
    await topic.publish(encodeMetric(metric))
  }

  /** Writes a pin to the pinset without validation, as trusted peers can. */
  async logPin(pin: Pin): Promise<void> {
    const client = rpcClient()({ peerId: this.id, network: this.#network })
    await client.call(this.#host, SERVICES.Consensus.LogPin, pin)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await stopAll([this.#network])
  }
}
