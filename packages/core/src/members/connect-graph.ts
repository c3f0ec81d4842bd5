import type { ConnectGraph, Id, PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Member } from './member.ts'

export interface ConnectGraphComponents {
  peerId: PeerId
  members: readonly PeerId[]
  member(peer: PeerId): Member
  isTrusted(peer: PeerId): boolean
}

/**
 * Collects the connections between the peers, and between their IPFS nodes. Members that cannot be reached get no
 * connections.
 */
export async function collectConnectGraph(
  components: ConnectGraphComponents,
  options: AbortOptions
): Promise<ConnectGraph> {
  const graph: ConnectGraph = {
    clusterId: components.peerId,
    idToPeername: {},
    ipfsLinks: {},
    clusterLinks: {},
    clusterTrustLinks: {},
    clusterToIpfs: {}
  }
  for (const peer of components.members) {
    graph.clusterTrustLinks[peer] = components.isTrusted(peer)
    graph.clusterLinks[peer] = []
  }
  // An untrusted member can claim the IPFS node of another member, so trusted members come last and overwrite its
  // links.
  const members = components.members.toSorted(
    (a, b) => Number(components.isTrusted(a)) - Number(components.isTrusted(b))
  )
  const links = await Promise.all(members.map((peer) => addMember(graph, peer, components.member(peer), options)))
  Object.assign(graph.ipfsLinks, ...links)
  return graph
}

/** Adds a member to the graph, and returns the links of its IPFS node. */
async function addMember(
  graph: ConnectGraph,
  peer: PeerId,
  member: Member,
  options: AbortOptions
): Promise<ConnectGraph['ipfsLinks']> {
  const links: ConnectGraph['ipfsLinks'] = {}
  try {
    const own = await addClusterLinks(graph, peer, member, options)
    if (own === undefined || own.ipfs.error !== '' || own.ipfs.id === '') return links
    graph.clusterToIpfs[peer] = own.ipfs.id
    links[own.ipfs.id] = []
    links[own.ipfs.id] = await member.swarmPeers(options)
  } catch {
    options.signal?.throwIfAborted()
  }
  return links
}

/**
 * Adds the connections of a member to the graph.
 *
 * @returns the ID of the member; undefined if it did not respond
 */
async function addClusterLinks(
  graph: ConnectGraph,
  peer: PeerId,
  member: Member,
  options: AbortOptions
): Promise<Id | undefined> {
  let own: Id | undefined
  const links: PeerId[] = []
  for await (const id of member.peers(options)) {
    if (id.error !== '') continue
    if (id.id === peer) own = id
    else links.push(id.id)
  }
  graph.clusterLinks[peer] = links
  graph.idToPeername[peer] = own?.peername ?? ''
  return own
}
