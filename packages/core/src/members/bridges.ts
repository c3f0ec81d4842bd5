import type { PeerId } from '@ipfs-cluster/api'
import { verifyBlock } from '@ipfs-cluster/dag'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import { abortable, withDeadline, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { IpfsConnector } from '../ipfs/index.ts'
import { MEMBER_TIMEOUT, OVERVIEW_TIMEOUT } from './defaults.ts'
import type { PeerDirectory } from './directory.ts'
import { pingOf } from './metrics.ts'
import type { ClusterMetrics } from './metrics.ts'
import { EXTENSIONS } from './rpc/extensions.ts'

/** Milliseconds for which the list of bridges is reused. */
const BRIDGES_TTL = 10_000

/** Maximum number of blocks that are requested at once. Each block can take 2 MiB on both peers. */
const MAX_REQUESTS = 32

export interface BridgesComponents {
  peers: Pick<PeerDirectory, 'peerId' | 'livePeers' | 'isTrusted' | 'member'>
  metrics: ClusterMetrics
  ipfs: Pick<IpfsConnector, 'swarmPeers'>
  /** Undefined if the peer has no connections. */
  extensionRpc: Pick<RpcClient, 'call'> | undefined
}

/**
 * Reads blocks through a *bridge*: a trusted peer whose IPFS node is connected to this peer's node, and to a node that
 * this peer's node cannot reach. IPFS nodes do not forward requests. A cluster in which all nodes are connected has no
 * bridge.
 */
export class Bridges {
  readonly #components: BridgesComponents
  /**
   * The running requests, keyed by CID. A request that returns to this peer through another bridge joins the running
   * request, which ends the cycle.
   */
  readonly #requests = new Map<string, Promise<Uint8Array | undefined>>()
  #last: { readonly bridges: Promise<PeerId[]>; readonly until: number } | undefined

  constructor(components: BridgesComponents) {
    this.#components = components
  }

  /**
   * Fetches a block through the bridges.
   *
   * @returns verified bytes; undefined if there is no bridge, or no bridge has sent the block
   */
  async fetch(cid: CID, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    if (this.#last === undefined || performance.now() > this.#last.until)
      this.#last = { bridges: this.#find().catch(() => []), until: performance.now() + BRIDGES_TTL }
    const bridges = await abortable(this.#last.bridges, options)
    if (bridges.length === 0) return undefined
    const key = cid.toString()
    while (!this.#requests.has(key) && this.#requests.size >= MAX_REQUESTS)
      await abortable(Promise.race(this.#requests.values()), options)
    const request = this.#requests.get(key) ?? this.#request(bridges, cid).finally(() => this.#requests.delete(key))
    this.#requests.set(key, request)
    return abortable(request, options)
  }

  async #request(bridges: readonly PeerId[], cid: CID): Promise<Uint8Array | undefined> {
    const ended = new AbortController()
    const ask = async (peer: PeerId, signal: AbortSignal): Promise<Uint8Array | undefined> => {
      const data = await this.#components.extensionRpc?.call(peer, EXTENSIONS.IPFSConnector.FetchBlock, cid, { signal })
      if (data !== undefined) verifyBlock({ cid, data })
      return data
    }
    return withDeadline(MEMBER_TIMEOUT, ended.signal, (signal) => Promise.any(bridges.map((peer) => ask(peer, signal))))
      .catch(() => undefined)
      .finally(() => ended.abort())
  }

  async #find(): Promise<PeerId[]> {
    const { peers, metrics, ipfs } = this.#components
    const nodeOf = (peer: PeerId): PeerId => pingOf(metrics, peer).ipfsId
    const others = peers.livePeers().filter((peer) => peer !== peers.peerId && peers.isTrusted(peer))
    if (others.length < 2) return []
    const connected = new Set(await ipfs.swarmPeers({ isDirect: true, signal: withTimeout(OVERVIEW_TIMEOUT) }))
    const distant = new Set(others.map(nodeOf)).difference(connected)
    if (distant.size === 0) return []
    const near = others.filter((peer) => connected.has(nodeOf(peer)))
    const signal = withTimeout(OVERVIEW_TIMEOUT)
    const links = await Promise.all(
      near.map(async (peer) =>
        peers
          .member(peer)
          .swarmPeers({ signal })
          .catch(() => [])
      )
    )
    return near.filter((_, i) => links[i]?.some((node) => distant.has(node)))
  }
}
