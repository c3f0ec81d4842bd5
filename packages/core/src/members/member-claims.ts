import { LATE_FOLLOWER, Time } from '@ipfs-cluster/api'
import type { Id, PeerId, PinInfo } from '@ipfs-cluster/api'
import type { PeerReport } from './peer-report.ts'

// An untrusted member may only describe itself. These functions remove everything else from its replies, and bound the
// rest, because results keep the replies of all members.

/** Maximum characters of a name, a version or an address. */
const MAX_NAME = 256
const MAX_ERROR = 1024
/** Maximum characters of all addresses of a peer or node. */
const MAX_ADDRESSES = 4096
/** Maximum number of peers in a list. */
export const MAX_LISTED_PEERS = 2000

/** Shortens a text. Copies it, because V8 keeps the whole of a sliced string in memory. */
export function clip(text: string, length: number = MAX_NAME): string {
  return text.length <= length ? text : Buffer.from(text.slice(0, length)).toString()
}

export function clipError(text: string): string {
  return clip(text, MAX_ERROR)
}

/** The first addresses, up to a total number of characters. */
export function clipAddresses(addresses: readonly string[], characters: number = MAX_ADDRESSES): string[] {
  let left = characters
  return addresses.filter(({ length }) => {
    left -= length + 1
    return left >= 0
  })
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
    // Clients leave out a status with this ending, which only the caller may add.
    error: clipError(error).replaceAll(LATE_FOLLOWER, '.'),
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
    clusterPeersAddresses: clusterPeersAddresses && clipAddresses(clusterPeersAddresses, 16 * MAX_ADDRESSES),
    ipfs: { ...ipfs, addresses: ipfs.addresses && clipAddresses(ipfs.addresses), error: clipError(ipfs.error) },
    ...(distrusts && { distrusts: peers(distrusts) }),
    ...(refusedBy && { refusedBy: peers(refusedBy) })
  }
}

/**
 * Removes and bounds the fields in the report of an untrusted member.
 *
 * @param maxPins - upper bound of the member's counts, which are added to the counts of other members
 */
export function claimedReport(
  {
    stalled: _others,
    apiUrl: _url,
    removalObstacle: _text,
    gcBlockedBy: _pin,
    deadlines: _texts,
    ipfsAgent,
    ...own
  }: PeerReport,
  maxPins: number
): PeerReport {
  for (const key of ['inProgress', 'failed', 'retained', 'stored'] as const)
    own[key] &&= Math.max(0, Math.min(own[key], maxPins))
  return { ...own, ipfsAgent: ipfsAgent && clip(ipfsAgent) }
}
