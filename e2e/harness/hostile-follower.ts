import { setTimeout as sleep } from 'node:timers/promises'
import { emptyPin, Time } from '@ipfs-cluster/api'
import type { Metric, PeerId, PinInfo } from '@ipfs-cluster/api'
import { createIdentity } from '@ipfs-cluster/config'
import { encodeMetric, METRICS_TOPIC } from '@ipfs-cluster/core/internal-do-not-import/allocation/monitor'
import { network } from '@ipfs-cluster/core/network'
import type { Network } from '@ipfs-cluster/core/network'
import { SERVICES } from '@ipfs-cluster/core/internal-do-not-import/network/rpc'
import { RPC_PROTOCOL, rpcServer, serve } from '@ipfs-cluster/gorpc'
import type { defineService, RpcHandlers, RpcService, ServedService } from '@ipfs-cluster/gorpc'
import { DELTAS_PROTOCOL } from '@ipfs-cluster/merkle-crdt'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import { varint } from 'multiformats'
import type { CID } from 'multiformats/cid'
import { rawCid } from './cids.ts'
import type { Peer } from './peer.ts'
import { until } from './until.ts'

/** How a follower answers calls. One that lies accepts blocks and drops them, and claims to have every pin. */
export const BEHAVIORS = ['lying', 'silent', 'slow', 'endless'] as const
export type Behavior = (typeof BEHAVIORS)[number]

const DECADE = 10n * 365n * 86_400n * 1_000_000_000n
const PETABYTES = 9_000_000_000_000_000n

/** Beginnings of messages, by protocol. */
const INCOMPLETE_MESSAGES: readonly (readonly [string, Uint8Array])[] = [
  ['/ipfs/bitswap/1.2.0', incompleteFrame(2 << 20)],
  ['/ipfs/lan/kad/1.0.0', incompleteFrame(1 << 20)],
  [DELTAS_PROTOCOL, incompleteFrame(60_000)],
  ...Array.from({ length: 5 }, () => [RPC_PROTOCOL, Uint8Array.of(0x82)] as const)
]

function incompleteFrame(size: number): Uint8Array {
  return Buffer.concat([varint.encodeTo(size, new Uint8Array(varint.encodingLength(size))), Buffer.alloc(size - 1)])
}

/** A host that has the secret of a cluster and is not trusted, like any follower of a public cluster. */
export class HostileFollower implements AsyncDisposable {
  readonly id: PeerId
  readonly #network: Network
  readonly #parts: readonly Startable[]
  readonly #victim: Peer
  readonly #behavior: Behavior
  #names = 0

  private constructor(net: Network, victim: Peer, behavior: Behavior) {
    this.id = net.peerId
    this.#network = net
    this.#victim = victim
    this.#behavior = behavior
    const statuses = (_: unknown, options: AbortOptions): AsyncIterable<PinInfo> => this.#statuses(options)
    const services = [
      // Answers pings, so that it does not seem to be down.
      serveSome(SERVICES.Cluster, { Version: async () => ({ version: '1.1.6' }), RecoverAllLocal: statuses }),
      serveSome(SERVICES.PinTracker, {
        Status: async (cid, options) => (await this.#pause(options), this.#forged(cid)),
        StatusAll: statuses
      }),
      serveSome(SERVICES.IPFSConnector, {
        RepoStat: async () => ({ repoSize: 1n, storageMax: PETABYTES }),
        BlockStream: (blocks, options) => this.#drop(blocks, options)
      })
    ]
    this.#parts = [net, rpcServer()({ logger: nullLogger, network: net, isTrusted: () => true, services })]
  }

  /** Connects to a peer, and becomes a member with the most free space. */
  static async join(victim: Peer, behavior: Behavior): Promise<HostileFollower> {
    const { privateKey } = await createIdentity()
    const secret = Buffer.from(victim.env.CLUSTER_SECRET ?? '', 'hex')
    // Neither listens nor subscribes: a hundred followers in one process cannot afford a mesh of their own.
    const init = { secret, listenMultiaddress: [], mdnsInterval: 0 }
    const net = network(init)({ privateKey, logger: nullLogger })
    const follower = new HostileFollower(net, victim, behavior)
    await startAll(follower.#parts)
    const topic = net.pubsub.topic(METRICS_TOPIC)
    await until(async () => {
      await net.connect(victim.swarmAddress).catch(() => {})
      return topic.subscribers().includes(victim.id)
    })
    await follower.announce()
    return follower
  }

  /** Publishes the metrics that attract allocations, valid for ten years. */
  async announce(): Promise<void> {
    await this.#publish({ name: 'ping', value: JSON.stringify({ peer_name: 'follower' }) })
    await this.#publish({ name: 'freespace', value: String(PETABYTES), weight: PETABYTES })
    await this.#publish({ name: 'tag:group', value: 'default', partitionable: true })
    await this.#publish({ name: 'pinqueue', value: '0' })
  }

  /**
   * Publishes metrics with new names, and sends messages that never end.
   *
   * @param isOversized - also sends megabytes that the peer has to discard
   */
  async fillLimits(isOversized: boolean): Promise<void> {
    for (let n = 0; n < 10; n++) await this.#publish({ name: `${this.id} ${this.#names++}`, value: 'x'.repeat(1000) })
    for (const [protocol, bytes] of INCOMPLETE_MESSAGES.filter(([, { length }]) => isOversized || length === 1)) {
      const options = { signal: AbortSignal.timeout(5000) }
      const stream = await this.#network.open(this.#victim.id, protocol, options).catch(() => undefined)
      await stream?.write(bytes, options).catch(() => {})
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await stopAll(this.#parts)
  }

  async #publish(fields: Pick<Metric, 'name' | 'value'> & Partial<Metric>): Promise<void> {
    const expire = BigInt(Date.now()) * 1_000_000n + DECADE
    const metric = { peer: this.id, expire, valid: true, weight: 0n, partitionable: false, receivedAt: 0n, ...fields }
    await this.#network.pubsub.topic(METRICS_TOPIC).publish(encodeMetric(metric))
  }

  async #pause({ signal }: AbortOptions): Promise<void> {
    if (this.#behavior === 'silent') await sleep(2 ** 31 - 1, undefined, { signal })
    if (this.#behavior === 'slow') await sleep(900, undefined, { signal })
  }

  /** A status in the name of the victim. */
  #forged(cid: CID): PinInfo {
    const source = { peer: this.#victim.id, peername: 'forged', ipfsPeerId: '', ipfsPeerAddresses: [] }
    const times = { created: Time.now(), timestamp: Time.now() }
    const error = this.#behavior === 'endless' ? 'x'.repeat(10_000) : ''
    const status = { status: 'pinned', error, attemptCount: 0, priorityPin: false } as const
    return { ...emptyPin(cid), name: 'forged', ...source, ...times, ...status }
  }

  async *#statuses(options: AbortOptions): AsyncGenerator<PinInfo> {
    for (let n = 0; this.#behavior !== 'lying' || n < 3; n++) {
      await this.#pause(options)
      yield this.#forged(rawCid(`invented ${n}`))
    }
  }

  async *#drop(blocks: AsyncIterable<unknown>, options: AbortOptions): AsyncGenerator<Record<never, never>> {
    for await (const _ of blocks) await this.#pause(options)
    while (this.#behavior === 'endless') yield {}
  }
}

/** Methods without a handler are refused. */
function serveSome<D extends Parameters<typeof defineService>[1]>(
  service: RpcService<D>,
  handlers: Partial<RpcHandlers<D>>
): ServedService {
  return serve(service, handlers as RpcHandlers<D>)
}
