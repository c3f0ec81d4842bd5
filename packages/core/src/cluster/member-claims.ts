import { Time } from '@ipfs-cluster/api'
import type { Id, PeerId, PinInfo } from '@ipfs-cluster/api'
import type { PeerReport } from './peer-report.ts'

// An untrusted member may only describe itself. These functions remove everything else from its replies, and bound the
// rest, because results keep the replies of all members.

/** Characters of a name, a version or an address. */
const MAX_NAME = 256
const MAX_ERROR = 1024
const MAX_ADDRESSES = 32
/** Peers in a list. */
export const MAX_LISTED_PEERS = 2000

/** Shortens a text. Copies it, because V8 keeps the whole of a sliced string in memory. */
export function clip(text: string, length: number = MAX_NAME): string {
  return text.length <= length ? text : Buffer.from(text.slice(0, length)).toString()
}

export function clipError(text: string): string {
  return clip(text, MAX_ERROR)
}

export function clipAddresses(addresses: readonly string[], count: number = MAX_ADDRESSES): string[] {
  return addresses.filter(({ length }) => length <= 2 * MAX_NAME).slice(0, count)
}

/** The status of a pin without the fields of the pin, which the caller takes from its own pinset. */
export function claimedStatus(info: PinInfo): PinInfo {
  const { peername, ipfsPeerAddresses, error, detail } = info
  return {
    ...info,
    name: '',
    allocations: null,
    origins: null,
    created: Time.ZERO,
    metadata: null,
    peername: clip(peername),
    ipfsPeerAddresses: clipAddresses(ipfsPeerAddresses),
    error: clipError(error),
    ...(detail && { detail: { ...detail, reason: clipError(detail.reason), lastError: clipError(detail.lastError) } })
  }
}

export function claimedId(id: Id): Id {
  const peers = (list: readonly PeerId[]): PeerId[] => list.slice(0, MAX_LISTED_PEERS)
  const { ipfs, addresses, clusterPeers, clusterPeersAddresses, distrusts, refusedBy } = id
  return {
    ...id,
    peername: clip(id.peername),
    version: clip(id.version),
    commit: clip(id.commit),
    rpcProtocolVersion: clip(id.rpcProtocolVersion),
    error: clipError(id.error),
    addresses: addresses && clipAddresses(addresses),
    clusterPeers: clusterPeers && peers(clusterPeers),
    clusterPeersAddresses: clusterPeersAddresses && clipAddresses(clusterPeersAddresses, MAX_LISTED_PEERS),
    ipfs: { ...ipfs, addresses: ipfs.addresses && clipAddresses(ipfs.addresses), error: clipError(ipfs.error) },
    ...(distrusts && { distrusts: peers(distrusts) }),
    ...(refusedBy && { refusedBy: peers(refusedBy) })
  }
}

export function claimedReport({ stalled: _others, ipfsAgent, ...own }: PeerReport): PeerReport {
  return { ...own, ipfsAgent: ipfsAgent && clip(ipfsAgent) }
}
