import { isHeld, isReleased, parseCid, parseStatusFilter } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { NodeChannel } from '@ipfs-cluster/core/ipfs'
import type { Cluster } from '@ipfs-cluster/core'
import type { GatewayStats, PinScope } from '@ipfs-cluster/ipfs-node'
import { readExtents } from '@ipfs-cluster/ipfs-node/extents'
import { messageOf, withTimeout } from '@ipfs-cluster/runtime'
import type { Logger, Metrics, Startable } from '@ipfs-cluster/runtime'
import type { IpfsNodeProcess } from './ipfs-node.ts'
import { settledPins } from './settled-pins.ts'

export interface NodeLinkComponents {
  node: Pick<IpfsNodeProcess, 'serve' | 'call'>
  cluster: Pick<
    Cluster,
    'state' | 'local' | 'content' | 'aliases' | 'events' | 'facts' | 'members' | 'trash' | 'waitingFor'
  >
  log: Logger
}

/** Milliseconds for which a scrape or a status request waits for the node. */
export const STATS_TIMEOUT = 2000

/** Statuses of a pin that is allocated to this peer, but that its IPFS node may lack. */
const NOT_PINNED = 'unexpectedly_unpinned,pin_queued,pinning,pin_error,cluster_error'

/** Answers the calls of the embedded node, and keeps its cache of the answers current. */
export class NodeLink implements Startable {
  readonly #components: NodeLinkComponents
  readonly #stopping = new AbortController()
  #subscriptions: (() => void)[] = []
  /** False while the node has cached nothing, so that bulk changes of the pinset cause no messages. */
  #isCached = false

  constructor(components: NodeLinkComponents) {
    this.#components = components
  }

  start(): void {
    const { node, cluster, log } = this.#components
    const changes = ['pin:put', 'pin:delete', 'alias:changed'] as const
    this.#subscriptions = changes.map((event) => cluster.events.on(event, () => this.#invalidate()))
    this.#subscriptions.push(cluster.facts.events.on('change', () => this.#invalidate()))
    node.serve({
      rebuildBlock: (block) =>
        cluster.content.rebuildBlock(block, this.#stopping).catch((err: unknown) => {
          log.debug(`could not rebuild block ${block.cid}: ${messageOf(err)}`)
          return undefined
        }),
      fetchBlock: (cid) => cluster.content.fetchThroughBridge(parseCid(cid), { signal: this.#stopping.signal }),
      evictTrash: (bytes) =>
        cluster.trash.evict(bytes, { signal: this.#stopping.signal }).catch((err: unknown) => {
          log.warn(`the IPFS node needs disk space, but unpinning trash failed: ${messageOf(err)}`)
          return false
        }),
      settledPins: (before) => this.#settledPins(before),
      pinScopes: (cids) => this.#pinScopes(cids),
      resolveAlias: (name) => this.#resolveAlias(name),
      ipnsRecord: (name) => this.#ipnsRecord(name)
    })
  }

  stop(): void {
    this.#stopping.abort()
    this.#components.node.serve(undefined)
    for (const unsubscribe of this.#subscriptions.splice(0)) unsubscribe()
  }

  /**
   * Implements the `settledPins` call. It also checks the local pin statuses: if only the node has restarted, the
   * replica counts still include pins that the node lost.
   */
  async #settledPins(before: number): Promise<string[]> {
    const { cluster } = this.#components
    const options = { signal: this.#stopping.signal }
    const cids = await settledPins(cluster, before, options)
    if (cids.length === 0) return []
    for await (const batch of cluster.local.list(parseStatusFilter(NOT_PINNED), options))
      if (batch.some(({ peers: [{ info }] }) => !isHeld(info, { toleratesLoss: true }))) return []
    return cids
  }

  async #pinScopes(cids: readonly string[]): Promise<PinScope[]> {
    this.#beginAnswer()
    const pins = await Promise.all(cids.map((cid) => this.#components.cluster.state.get(parseCid(cid))))
    if (pins.every((pin) => pin === undefined)) this.#requireCaughtUp()
    return pins.map(scopeOf)
  }

  async #resolveAlias(name: string): Promise<string | undefined> {
    this.#beginAnswer()
    const cid = await this.#components.cluster.aliases.resolve(name)
    if (cid === undefined) this.#requireCaughtUp()
    return cid?.toString()
  }

  async #ipnsRecord(name: string): Promise<Uint8Array | undefined> {
    this.#beginAnswer()
    const record = await this.#components.cluster.aliases.ipnsRecord(name)
    if (record === undefined) this.#requireCaughtUp()
    return record
  }

  /**
   * Must precede each answer that the node caches. Throws if the cluster requires an access restriction that this
   * version lacks, because the restriction can also apply to the gateway.
   */
  #beginAnswer(): void {
    const { unsupported } = this.#components.cluster.facts
    if (unsupported?.concernsAccess === true) throw new Error(unsupported.reason)
    this.#isCached = true
  }

  /** A peer that is still syncing cannot rule out that something exists. */
  #requireCaughtUp(): void {
    const reason = this.#components.cluster.waitingFor()
    if (reason !== undefined) throw new Error(`the peer is waiting for ${reason}`)
  }

  #invalidate(): void {
    if (!this.#isCached) return
    this.#isCached = false
    // A node that restarts begins with an empty cache, so a failed call is ignored.
    this.#components.node.call('invalidate', undefined).catch(() => {})
  }
}

/** The calls of the IPFS connector. Only plain objects survive the serialization. */
export function nodeChannel(node: Pick<IpfsNodeProcess, 'call'>): NodeChannel {
  return {
    async *readBlocks(reads) {
      const cids = Buffer.concat(reads.map(({ cid }) => cid.bytes))
      yield* readExtents(await node.call('locateBlocks', { cids, isCheck: reads.map(({ isCheck }) => isCheck) }))
    },
    arePinned: (pins) =>
      node.call(
        'arePinned',
        pins.map(({ cid, mode }) => ({ cid, mode }))
      ),
    putBlocks: (blocks) =>
      node.call(
        'putBlocks',
        blocks.map(({ cid, data, pin = false }) => ({ cid: cid.bytes, data, pin }))
      )
  }
}

/** Reads the counters of the node at each scrape. Without an embedded node, they stay at zero. */
export function registerGatewayMetrics(metrics: Metrics, node: Pick<IpfsNodeProcess, 'call'> | undefined): void {
  const stats = async (): Promise<GatewayStats> =>
    node?.call('gatewayStats', undefined, { signal: withTimeout(STATS_TIMEOUT) }) ?? { requests: {}, sentBytes: 0 }
  metrics.registerCounterGroup('ipfscluster_gateway_requests_total', {
    calculate: async () => (await stats()).requests
  })
  metrics.registerCounter('ipfscluster_gateway_sent_bytes_total', { calculate: async () => (await stats()).sentBytes })
}

/**
 * Returns which part of a pin's DAG the node may serve. A meta pin stands for sharded or erasure-coded content. Its
 * shards are internal, so they open no paths.
 */
function scopeOf(pin: Pin | undefined): PinScope {
  if (pin === undefined || isReleased(pin)) return 'none'
  return pin.type === 'meta-pin' || (pin.type === 'pin' && pin.maxDepth !== 0) ? 'dag' : 'block'
}
