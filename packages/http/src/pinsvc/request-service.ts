import { ClusterError, emptyLabels, labelsSize } from '@ipfs-cluster/api'
import { pinKey, pinKeyToCid } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { Cluster, OwnedPin, OwnedRequests, RequestLabels } from '@ipfs-cluster/core'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { MAX_PAGE_BYTES, pageOf } from '../pinset/creation-order.ts'
import { pinPredicate } from '../pinset/pin-predicate.ts'
import type { PinningService } from './interface.ts'
import { LivePeers } from './live-peers.ts'
import type { ListQuery } from './parameters.ts'
import type { PinRequest } from './pin-request.ts'
import type { PinResults, PinStatus } from './pin-status.ts'
import { requestStatus, STATUS_CONCURRENCY } from './pinsvc-status.ts'
import type { PinsvcStatus } from './pinsvc-status.ts'
import { StatusPredicate } from './status-predicate.ts'

/** Maximum number of delegates in the specification. */
const MAX_DELEGATES = 20

/**
 * Pinning service for a caller with the role `user`. The pins of the service are the pin requests of that user, each
 * with its own ID.
 */
export class RequestService implements PinningService {
  readonly #cluster: Pick<Cluster, 'state' | 'status' | 'listStatuses' | 'countedStatus' | 'peerRoles' | 'members'>
  readonly #requests: OwnedRequests

  constructor(cluster: Cluster, requests: OwnedRequests) {
    this.#cluster = cluster
    this.#requests = requests
  }

  async list(query: ListQuery, options: AbortOptions = {}): Promise<PinResults> {
    const { statuses } = query
    let { limit } = query
    const predicate = statuses && (await StatusPredicate.create(this.#cluster, this.#peers(), statuses, options))
    const total = await this.#countFromUsage(query, predicate)
    const newest: { created: number; owned: OwnedPin }[] = []
    let count = 0
    let bytes = 0
    for await (const owned of this.#search(query, predicate, options)) {
      if (count < limit) {
        bytes += labelsSize(owned.request)
        if (bytes > MAX_PAGE_BYTES) limit = count
      }
      // `pageOf` needs one request beyond the limit.
      const isNeeded = count <= limit
      count++
      if (isNeeded) newest.push({ created: owned.request.created.toMilliseconds(), owned })
      else if (total !== undefined) {
        count = Math.max(count, total)
        break
      }
    }
    const page = await pMap(pageOf(newest, limit), ({ owned }) => this.#describe(owned, options), {
      concurrency: STATUS_CONCURRENCY
    })
    const results = page.filter(({ status }) => statuses?.has(status) !== false)
    return { count: count - page.length + results.length, results }
  }

  async get(id: string, options: AbortOptions = {}): Promise<PinStatus> {
    return this.#describe(await this.#current(id), options)
  }

  async add(request: PinRequest, options: AbortOptions = {}): Promise<PinStatus> {
    return this.#pinStatus(await this.#requests.add(request.cid, labelsOf(request, emptyLabels()), options), 'queued')
  }

  async replace(id: string, request: PinRequest, options: AbortOptions = {}): Promise<PinStatus> {
    const labels = labelsOf(request, (await this.#current(id)).request)
    return this.#pinStatus(await this.#requests.add(request.cid, labels, { ...options, replaces: id }), 'queued')
  }

  async remove(id: string, options?: AbortOptions): Promise<void> {
    await this.#current(id)
    await this.#requests.remove(id, options)
  }

  /**
   * Reads a request that was not replaced. The specification removes a replaced request immediately, but its record
   * stays to keep the old content pinned.
   */
  async #current(id: string): Promise<OwnedPin> {
    const owned = await this.#requests.get(id)
    if (owned.request.replacedBy === undefined) return owned
    throw new ClusterError('ERR_NOT_PINNED', 'the request was replaced. Use the ID of the new request')
  }

  /** Matching requests, newest first. */
  async *#search(
    query: ListQuery,
    predicate: StatusPredicate | undefined,
    { signal }: AbortOptions
  ): AsyncGenerator<OwnedPin> {
    const { cids, before, after } = query
    const hasLabels = pinPredicate(query)
    const matches = (owned: OwnedPin): boolean => {
      const { name, metadata, created, replacedBy } = owned.request
      return (
        replacedBy === undefined &&
        hasStatus(owned, query, predicate) &&
        hasLabels({ name, metadata: new Map(Object.entries(metadata)) }, created.toMilliseconds())
      )
    }
    const batches = cids === undefined ? this.#requests.list({ before, after, signal }) : [await this.#named(cids)]
    for await (const batch of batches) yield* batch.filter(matches)
  }

  async #named(cids: readonly CID[]): Promise<OwnedPin[]> {
    const distinct = new Map(cids.map((cid) => [pinKey(cid), cid])).values()
    const found = await Promise.all(distinct.map((cid) => this.#requests.find(cid)))
    return found.flat().sort((a, b) => b.request.created.toMilliseconds() - a.request.created.toMilliseconds())
  }

  /**
   * Counts the matches of a query without reading the settled requests. Returns undefined if the query needs a scan.
   */
  async #countFromUsage(query: ListQuery, predicate: StatusPredicate | undefined): Promise<number | undefined> {
    const { cids, name, metadata, before, after, statuses } = query
    const isFiltered = cids !== undefined || name !== '' || metadata.size > 0 || [before, after].some(Number.isFinite)
    if (isFiltered || predicate?.matchesSettled === false || predicate?.needsAllocations === true) return undefined
    const unsettled = predicate === undefined ? [] : predicate.unsettled.all
    if (unsettled === undefined) return undefined
    const { pins, failed } = await this.#requests.usage()
    let count = statuses?.has('failed') === false ? pins - failed : pins
    for (const [key, isMatching] of unsettled) {
      if (!isMatching)
        count -= (await this.#requests.find(pinKeyToCid(key))).filter(({ verdict }) => verdict === undefined).length
    }
    for await (const batch of this.#requests.replaced())
      count -= batch.filter((owned) => hasStatus(owned, query, predicate)).length
    return count
  }

  async #describe(owned: OwnedPin, options: AbortOptions): Promise<PinStatus> {
    const status = statusWithoutPin(owned) ?? (await requestStatus(this.#cluster, owned.pin, this.#peers(), options))
    return this.#pinStatus(owned, status)
  }

  #pinStatus({ request: { id, created }, pin, verdict }: OwnedPin, status: PinsvcStatus): PinStatus {
    return {
      status,
      created,
      pin,
      delegates: this.#peers().delegatesOf(pin).slice(0, MAX_DELEGATES),
      request: { id, details: verdict?.error ?? pin.warning ?? '' }
    }
  }

  #peers(): LivePeers {
    return new LivePeers(this.#cluster)
  }
}

function hasStatus(owned: OwnedPin, { statuses }: ListQuery, predicate: StatusPredicate | undefined): boolean {
  const { pin } = owned
  const status = statusWithoutPin(owned)
  return (status === undefined ? predicate?.matches(pinKey(pin.cid), () => pin) : statuses?.has(status)) !== false
}

function statusWithoutPin({ verdict }: OwnedPin): PinsvcStatus | undefined {
  return verdict && (verdict.status === 'pin_error' ? 'failed' : 'queued')
}

function labelsOf({ name, metadata, origins }: PinRequest, old: RequestLabels): RequestLabels {
  return {
    name: name || old.name,
    metadata: metadata ?? old.metadata,
    origins: origins ?? old.origins,
    expireAt: old.expireAt
  }
}
