import { isApiUrl } from '@ipfs-cluster/api'
import type { PeerApi, PeerId } from '@ipfs-cluster/api'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Consensus } from '../consensus/interface.ts'
import { ADVERTISED_APIS_TTL, OVERVIEW_TIMEOUT } from './defaults.ts'
import type { Member } from './member.ts'
import type { PeerRow } from './peer-row.ts'
import type { PeerTable } from './peer-table.ts'

export interface AdvertisedApisComponents {
  consensus: Pick<Consensus, 'peers' | 'isTrusted'>
  peerTable: Pick<PeerTable, 'members' | 'tags'>
  member: (peer: PeerId) => Pick<Member, 'report'>
}

/** Collects the URLs of the REST APIs. Clients send credentials to these URLs, so only trusted peers are listed. */
export class AdvertisedApis {
  readonly #components: AdvertisedApisComponents
  #urls: ReadonlyMap<PeerId, string | undefined> = new Map()
  #query: Promise<void> = Promise.resolve()
  /**
   * Expiry of the cached URLs, on the clock `performance.now()`. Infinite while a query runs, so that callers share the
   * query.
   */
  #expiresAt = -Infinity

  constructor(components: AdvertisedApisComponents) {
    this.#components = components
  }

  async list(options: AbortOptions = {}): Promise<PeerApi[]> {
    const { consensus, peerTable } = this.#components
    const members = new Set(await consensus.peers(options))
    const peers = peerTable
      .members()
      .flatMap((row) => (members.has(row.id) && consensus.isTrusted(row.id) && isEligible(row) ? row.id : []))
    if (performance.now() >= this.#expiresAt) this.#query = this.#refresh(peers)
    await abortable(this.#query, options)
    const tags = peerTable.tags()
    return peers.sort().flatMap((id) => {
      const url = this.#urls.get(id)
      return url !== undefined && isApiUrl(url) ? { id, url, tags: { ...tags.get(id) } } : []
    })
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

function isEligible({ liveness, trust, scheduling }: PeerRow): boolean {
  return liveness === 'up' && trust === 'trusted' && scheduling !== 'maintenance' && scheduling !== 'drain'
}
