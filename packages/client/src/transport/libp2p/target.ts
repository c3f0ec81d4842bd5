import { ClusterError, parseMultiaddr } from '@ipfs-cluster/api'

/** The peer at the other end of a libp2p transport. */
export interface PeerTarget {
  /** Address to dial. */
  readonly address: string
  /** Peer ID or `/dnsaddr` name, for messages. */
  readonly name: string
}

/**
 * Parses an address with a peer ID, `/ip4/10.1.2.3/tcp/9096/p2p/12D3KooW...`, or a `/dnsaddr/example.org` that resolves
 * to one.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the address is malformed, has neither a peer ID nor `/dnsaddr`, or is
 *   only a peer ID
 */
export function parsePeerTarget(address: string): PeerTarget {
  const parts = parseMultiaddr(address)
  const valueOf = (...names: string[]): string | undefined =>
    parts.find(({ protocol }) => names.includes(protocol))?.value
  const peer = valueOf('p2p', 'ipfs')
  const name = peer ?? valueOf('dnsaddr')
  if (name === undefined) throw new ClusterError('ERR_BAD_MULTIADDR', `${address} has no peer ID: append /p2p/<id>`)
  if (parts.length === 1 && peer !== undefined) {
    throw new ClusterError('ERR_BAD_MULTIADDR', 'APIAddr only includes a Peer ID')
  }
  return { address: address.replace('/ipfs/', '/p2p/'), name }
}
