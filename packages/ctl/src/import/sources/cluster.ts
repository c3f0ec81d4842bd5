import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { ApiError, clusterClient } from '@ipfs-cluster/client'
import type { ClusterClient, Transport } from '@ipfs-cluster/client'
import type { Remote } from '../remote.ts'
import { checkFraming, entriesOfPin, ignoreUnavailable, MAX_ENTRY } from './entries.ts'
import type { Listing } from './interface.ts'
import { originsOf, usableAddresses } from './origins.ts'

const MAX_PEERS = 1000

/** Lists the pinset of another cluster through its REST API. */
export async function* listCluster(remote: Remote): Listing {
  /** Reasons to distrust the latest response. */
  let doubts: Error[] = []
  const transport: Transport = {
    origin: remote.origin,
    close: () => remote.close(),
    async request(request) {
      const response = await remote.request(request)
      doubts = [...checkFraming(response)]
      return response
    }
  }
  const client = clusterClient({
    maxDocument: MAX_ENTRY,
    maxAnswer: MAX_ENTRY,
    onOutage: () => doubts.push(new Error('the cluster has no leader, so its pinset may be out of date'))
  })({ transport })
  try {
    await client.healthReady().catch(ignoreUnavailable)
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 'ERR_NOT_READY') throw error
    // A peer that is still catching up lists a partial pinset without an error, so this error is reported instead.
    yield error
  }
  const nodes = await nodesOf(client, remote.url).catch(ignoreUnavailable)
  const everywhere = originsOf([...(nodes?.values() ?? [])])
  for await (const pin of client.allocations(['pin', 'meta-pin'])) {
    const allocated = originsOf((pin.allocations ?? []).map((peer) => nodes?.get(peer) ?? []))
    yield* entriesOfPin({ ...pin, origins: allocated.length > 0 ? allocated : everywhere })
  }
  yield* doubts
}

/** The addresses of the IPFS node of each peer. */
async function nodesOf(client: ClusterClient, source: URL): Promise<Map<PeerId, Multiaddr[]>> {
  const nodes: [PeerId, Multiaddr[]][] = []
  for await (const { id, ipfs } of client.peers()) {
    nodes.push([id, usableAddresses(ipfs.addresses, source)])
    if (nodes.length === MAX_PEERS) break
  }
  return new Map(nodes)
}
