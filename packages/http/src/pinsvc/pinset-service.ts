import { ClusterError, defaultPinOptions, POLICY_KEY } from '@ipfs-cluster/api'
import type { Pin, PinLabels, PinOptions } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { peerMapOf } from '@ipfs-cluster/core/internal-do-not-import/peer'
import { pinKey, pinKeyToCid } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { creationTime, ROOT_TYPES, typeBitsOf, notPinned } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { CreationPlace } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { AbortOptions, KeyedQueue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { compareNewest, pageOf } from '../pinset/creation-order.ts'
import { pinPredicate } from '../pinset/pin-predicate.ts'
import type { PinningService } from './interface.ts'
import { cidOfRequestId } from './parameters.ts'
import type { ListQuery } from './parameters.ts'
import { LivePeers } from './live-peers.ts'
import type { PinRequest } from './pin-request.ts'
import type { PinResults, PinStatus } from './pin-status.ts'
import { search } from './search.ts'
import { StatusPredicate } from './status-predicate.ts'
import { pinsvcStatusOf, requestStatus, STATUS_CONCURRENCY } from './pinsvc-status.ts'
import type { PinsvcStatus } from './pinsvc-status.ts'

/**
 * Maximum number of searches for one page. Another search is needed if the status of a pin differs from the status
 * listing. Statuses that change faster than this are not worth further searches.
 */
const MAX_SEARCHES = 3

type ServedCluster = Pick<
  Cluster,
  'state' | 'pin' | 'unpin' | 'status' | 'listStatuses' | 'countedStatus' | 'peerRoles' | 'members' | 'policies'
>

/** Pinning service over a cluster. Its pins are the data pins and the erasure-coded pins of the pinset. */
export class PinsetService implements PinningService {
  readonly #cluster: ServedCluster
  readonly #removals: KeyedQueue<string>

  /** @param removals - serializes the requests of all callers that replace or remove the same pin */
  constructor(cluster: ServedCluster, removals: KeyedQueue<string>) {
    this.#cluster = cluster
    this.#removals = removals
  }

  /** Lists pins, newest first. Requests the status of the pins on the page only. */
  list(query: ListQuery, options: AbortOptions = {}): Promise<PinResults> {
    return query.cids === undefined ? this.#listAny(query, options) : this.#listNamed(query, query.cids, options)
  }

  /** @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset */
  async get(id: string, options: AbortOptions = {}): Promise<PinStatus> {
    const pin = await this.#find(cidOfRequestId(id), options)
    if (pin === undefined) throw new ClusterError('ERR_NOT_PINNED', 'pin not found')
    return this.#describe(pin, this.#peers(), options)
  }

  async add({ cid, name, origins, metadata }: PinRequest, options: AbortOptions = {}): Promise<PinStatus> {
    const pin = { ...defaultPinOptions(), name: name ?? '', origins: origins ?? null, metadata: metadata ?? null }
    return this.#queued(await this.#cluster.pin(cid, pin, options))
  }

  /**
   * Replaces a pin with one for another CID, on the same peers. Options that the request leaves out stay as they are.
   * The old pin is removed once the new pin reaches its minimum number of replicas.
   *
   * @throws ClusterError `ERR_NOT_PINNED` if the old CID is not in the pinset
   */
  replace(id: string, request: PinRequest, options: AbortOptions = {}): Promise<PinStatus> {
    const cid = cidOfRequestId(id)
    return this.#removals.run(pinKey(cid), () => this.#replace(cid, request, options))
  }

  /** @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset */
  remove(id: string, options: AbortOptions = {}): Promise<void> {
    const cid = cidOfRequestId(id)
    return this.#removals.run(pinKey(cid), async () => {
      await this.#cluster.unpin(cid, options)
    })
  }

  async #replace(cid: CID, request: PinRequest, options: AbortOptions): Promise<PinStatus> {
    const old = await this.#find(cid, options)
    if (old === undefined) throw notPinned()
    const { origins = old.origins, metadata = old.metadata } = request
    const labels: PinLabels = { name: request.name || old.name, expireAt: old.expireAt, origins, metadata }
    // An erasure code or a policy determines the factors. If they were sent, they could replace the policy.
    const hasOwnFactors = old.type === 'pin' && !(await this.#hasPolicy(old))
    const pin: PinOptions = {
      ...(hasOwnFactors ? old : defaultPinOptions()),
      ...(old.type === 'pin' && { mode: old.mode }),
      ...labels
    }
    if (request.cid.equals(cid)) return this.#queued(await this.#cluster.pin(cid, { ...pin, pinUpdate: null }, options))
    const update = { ...options, supersedes: cid, replacesLabels: true }
    return this.#queued(await this.#cluster.pin(request.cid, { ...pin, pinUpdate: cid }, update))
  }

  /** False if the metadata key of policies is ordinary metadata. */
  async #hasPolicy({ metadata }: Pin): Promise<boolean> {
    const name = metadata?.[POLICY_KEY]
    if (name === undefined) return false
    return this.#cluster.policies.get(name).then(
      () => true,
      () => false
    )
  }

  async #listAny(query: ListQuery, options: AbortOptions): Promise<PinResults> {
    const { statuses, limit } = query
    const status = statuses && (await StatusPredicate.create(this.#cluster, this.#peers(), statuses, options))
    const results: PinStatus[] = []
    let behind: CreationPlace | undefined
    let count = 0
    let dropped = 0
    for (let round = 1; round <= MAX_SEARCHES; round++) {
      const left = limit - results.length
      const found = await search(this.#cluster.state, { ...options, filter: query, status, behind, size: left + 1 })
      const page = pageOf(found.newest, left)
      const fitting = await this.#describePage(page, statuses, options)
      dropped += page.length - fitting.length
      count = found.count - dropped
      results.push(...fitting)
      behind = page.at(-1)
      if (fitting.length === page.length || page.length === found.newest.length) break
    }
    return { count: Math.max(count, results.length), results }
  }

  async #listNamed(query: ListQuery, cids: readonly CID[], options: AbortOptions): Promise<PinResults> {
    const matches = pinPredicate(query)
    const ranked: CreationPlace[] = []
    for (const [key, cid] of new Map(cids.map((each) => [pinKey(each), each]))) {
      const pin = await this.#find(cid, options)
      if (pin === undefined) continue
      const created = creationTime(key, pin.timestamp).toMilliseconds()
      const metadata = new Map(Object.entries(pin.metadata ?? {}))
      if (matches({ name: pin.name, metadata }, created)) ranked.push({ created, key })
    }
    const fitting = await this.#describePage(ranked.sort(compareNewest), query.statuses, options)
    return { count: fitting.length, results: fitting.slice(0, query.limit) }
  }

  /**
   * Requests the statuses of the pins on a page. Omits pins that were removed meanwhile, or whose status does not
   * match.
   */
  async #describePage(
    page: readonly CreationPlace[],
    statuses: ReadonlySet<PinsvcStatus> | undefined,
    options: AbortOptions
  ): Promise<PinStatus[]> {
    const peers = this.#peers()
    const keys = page.map(({ key }) => key)
    // A short page needs one round of requests, which go only to the holders of its pins.
    const found =
      keys.length > STATUS_CONCURRENCY ? await this.#describeListed(keys, peers, options) : new Map<string, PinStatus>()
    const request = async (key: string): Promise<void> => {
      const pin = await this.#find(pinKeyToCid(key), options)
      if (pin !== undefined) found.set(key, await this.#describe(pin, peers, options))
    }
    await pMap(
      keys.filter((key) => !found.has(key)),
      request,
      { concurrency: STATUS_CONCURRENCY }
    )
    return keys.flatMap((key) => found.get(key) ?? []).filter(({ status }) => statuses?.has(status) !== false)
  }

  /** Describes pins by key, with one listing from each peer. Omits the pins that the listing does not contain. */
  async #describeListed(
    keys: readonly string[],
    peers: LivePeers,
    options: AbortOptions
  ): Promise<Map<string, PinStatus>> {
    const described = new Map<string, PinStatus>()
    for await (const entries of this.#cluster.listStatuses(0, { ...options, keys: keys.toSorted() })) {
      for (const entry of entries) {
        const { key, pin: view } = entry
        const pin =
          view?.isDamaged === false ? view.decode({ lazyCid: true }) : await this.#find(pinKeyToCid(key), options)
        if (pin === undefined || !isServed(pin)) continue
        const status = pinsvcStatusOf(peers.reported(pin, peerMapOf(entry)), pin, (peer) => peers.isDown(peer))
        described.set(key, pinStatus(pin, status, peers, key))
      }
    }
    return described
  }

  async #describe(pin: Pin, peers: LivePeers, options: AbortOptions): Promise<PinStatus> {
    return pinStatus(pin, await requestStatus(this.#cluster, pin, peers, options), peers)
  }

  #queued(pin: Pin): PinStatus {
    return pinStatus(pin, 'queued', this.#peers())
  }

  #peers(): LivePeers {
    return new LivePeers(this.#cluster)
  }

  async #find(cid: CID, options: AbortOptions): Promise<Pin | undefined> {
    const pin = await this.#cluster.state.get(cid, options)
    return pin !== undefined && isServed(pin) ? pin : undefined
  }
}

/** Shards, and sharded pins without an erasure code, are not pins of the service. */
function isServed(pin: Pin): boolean {
  return (typeBitsOf(pin) & ROOT_TYPES) !== 0
}

function pinStatus(pin: Pin, status: PinsvcStatus, peers: LivePeers, key = pinKey(pin.cid)): PinStatus {
  return { status, created: creationTime(key, pin.timestamp), pin, delegates: peers.delegatesOf(pin) }
}
