import { WorkerStatus } from '@ipfs-cluster/api'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { WorkerRegistry } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import { CID } from 'multiformats/cid'
import { Channel } from './channel.ts'
import type { NodeCalls, PeerCalls, Port } from './channel.ts'
import type { Catalog, EvictTrash, IpfsNode, PinScope, RebuildBlock, SettledPins } from './interface.ts'
import type { FetchThroughPeer } from './dag/blocks.ts'

/** Milliseconds to wait for a lookup. */
const LOOKUP_TIMEOUT = 5000
/** Milliseconds for which a write waits for the peer to unpin trash. */
const EVICT_TIMEOUT = 60_000
/**
 * Limits of the lookup caches. The peer reports changes at once, so the TTL (milliseconds) only limits how long a
 * stalled peer goes unnoticed.
 */
const CACHE = { max: 4096, ttl: 1000 }

/** The cluster peer that runs this node as a child process. */
export class Parent implements Catalog {
  readonly #channel: Channel<NodeCalls, PeerCalls>
  // The caches store promises, so that concurrent requests share a lookup, and a late reply cannot undo an
  // invalidation.
  readonly #scopes = new LRUCache<string, Promise<PinScope[]>>(CACHE)
  readonly #aliases = new LRUCache<string, Promise<CID | undefined>>(CACHE)
  readonly #records = new LRUCache<string, Promise<Uint8Array | undefined>>(CACHE)

  constructor(port: Port) {
    this.#channel = new Channel(port)
  }

  /** Starts to answer the calls of the peer. */
  serve(node: Pick<IpfsNode, 'gatewayStats' | 'storeCalls'>, workers: WorkerRegistry): void {
    this.#channel.handlers = {
      ...node.storeCalls,
      invalidate: () => this.#invalidate(),
      gatewayStats: () => node.gatewayStats,
      workers: () => workers.list().map((status) => WorkerStatus.toText(status))
    }
    this.#invalidate()
  }

  readonly rebuildBlock: RebuildBlock = async (cid, { indexShard, signal }) => {
    const block = { cid: cid.toString(), indexShard: indexShard.toString() }
    return this.#channel.call('rebuildBlock', block, { signal }).catch(() => undefined)
  }

  readonly fetchThroughPeer: FetchThroughPeer = (cid, signal) =>
    this.#channel.call('fetchBlock', cid.toString(), { signal })

  readonly settledPins: SettledPins = async (before, options) => {
    const cids = await this.#channel.call('settledPins', before, options).catch(() => [])
    return cids.map((cid) => CID.parse(cid))
  }

  readonly evictTrash: EvictTrash = (bytes, options) =>
    withDeadline(EVICT_TIMEOUT, options.signal, (signal) => this.#channel.call('evictTrash', bytes, { signal })).catch(
      () => false
    )

  pinScopes(cids: readonly CID[]): Promise<PinScope[]> {
    const key = Buffer.concat(cids.map(({ bytes }) => bytes)).toString('latin1')
    return lookUp(this.#scopes, key, (signal) => this.#channel.call('pinScopes', cids.map(String), { signal }))
  }

  resolveAlias(name: string): Promise<CID | undefined> {
    return lookUp(this.#aliases, name, async (signal) => {
      const cid = await this.#channel.call('resolveAlias', name, { signal })
      return cid === undefined ? undefined : CID.parse(cid)
    })
  }

  ipnsRecord(name: string): Promise<Uint8Array | undefined> {
    return lookUp(this.#records, name, (signal) => this.#channel.call('ipnsRecord', name, { signal }))
  }

  #invalidate(): void {
    this.#scopes.clear()
    this.#aliases.clear()
    this.#records.clear()
  }
}

function lookUp<T>(
  cache: LRUCache<string, Promise<T>>,
  key: string,
  call: (signal: AbortSignal) => Promise<T>
): Promise<T> {
  const cached = cache.get(key)
  if (cached !== undefined) return cached
  const result = withDeadline(LOOKUP_TIMEOUT, undefined, call)
  cache.set(key, result)
  result.catch(() => cache.delete(key))
  return result
}
