import { isApiUrl } from '@ipfs-cluster/api'
import type { PeerApi, PeerId } from '@ipfs-cluster/api'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Consensus } from '../consensus/interface.ts'
import { ADVERTISED_APIS_TTL, OVERVIEW_TIMEOUT } from './defaults.ts'
import type { KnownMembers } from './known-members.ts'
import type { Member } from './member.ts'
import { livePeers } from './metrics.ts'
import type { ClusterMetrics } from './metrics.ts'
import type { SchedulingStates } from './scheduling-states.ts'

export interface AdvertisedApisComponents {
  peerId: PeerId
  consensus: Pick<Consensus, 'peers' | 'isTrusted'>
  metrics: Pick<ClusterMetrics, 'latest'>
  schedulingStates: Pick<SchedulingStates, 'get'>
  known?: Pick<KnownMembers, 'tags'> | undefined
  member: (peer: PeerId) => Pick<Member, 'report'>
}

/** Collects the URLs of the REST APIs. Clients send credentials to these URLs, so only trusted peers are listed. */
export class AdvertisedApis {
  readonly #components: AdvertisedApisComponents
  #urls: ReadonlyMap<PeerId, string | undefined> = new Map()
  #query: Promise<void> = Promise.resolve()
  /** On the clock `performance.now()`. Infinite while a query runs, so that callers share it. */
  #expiresAt = -Infinity

  constructor(components: AdvertisedApisComponents) {
    this.#components = components
  }

  async list(options: AbortOptions = {}): Promise<PeerApi[]> {
    const { peerId, consensus, metrics, known } = this.#components
    const members = new Set(await consensus.peers(options))
    const peers = livePeers(metrics, peerId).filter((peer) => members.has(peer) && this.#isEligible(peer))
    if (performance.now() >= this.#expiresAt) this.#query = this.#refresh(peers)
    await abortable(this.#query, options)
    const tags = known?.tags()
    return peers.sort().flatMap((id) => {
      const url = this.#urls.get(id)
      return url !== undefined && isApiUrl(url) ? { id, url, tags: { ...tags?.get(id) } } : []
    })
  }

  #isEligible(peer: PeerId): boolean {
    const { peerId, consensus, schedulingStates } = this.#components
    const state = schedulingStates.get(peer)?.kind
    return (peer === peerId || consensus.isTrusted(peer)) && state !== 'maintenance' && state !== 'drain'
  }

  async #refresh(peers: readonly PeerId[]): Promise<void> {
    this.#expiresAt = Infinity
    this.#urls = new Map(await Promise.all(peers.map(async (peer) => [peer, await this.#urlOf(peer)] as const)))
    this.#expiresAt = performance.now() + ADVERTISED_APIS_TTL
  }

  async #urlOf(peer: PeerId): Promise<string | undefined> {
    try {
      const member = this.#components.member(peer)
      return (await withDeadline(OVERVIEW_TIMEOUT, undefined, (signal) => member.report({ signal }))).apiUrl
    } catch {
      // One slow response must not move all clients. If the peer is down, its ping expires.
      return this.#urls.get(peer)
    }
  }
}
