import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { parseMultiaddr, parsePeerId } from '@ipfs-cluster/api'

/** A peer and its addresses. */
export interface KnownPeer {
  peer: PeerId
  /** The addresses, without the trailing `/p2p/`. */
  addresses: Multiaddr[]
}

/**
 * Parses a `peerstore` file: one multiaddress with `/p2p/` per line. Empty lines and lines without a leading slash are
 * ignored, and so are malformed addresses, which are reported. Peers come in the order of their first line, which is
 * their priority.
 */
export function parsePeerstore(text: string, onBad: (line: string) => void = () => {}): KnownPeer[] {
  const peers = new Map<PeerId, Multiaddr[]>()
  for (const line of text.split('\n').map((each) => each.trim())) {
    if (!line.startsWith('/')) continue
    const parsed = splitPeer(line)
    if (parsed === undefined) onBad(line)
    else peers.set(parsed.peer, [...(peers.get(parsed.peer) ?? []), ...parsed.addresses])
  }
  return [...peers].map(([peer, addresses]) => ({ peer, addresses }))
}

/**
 * Formats a `peerstore` file. If a peer has DNS addresses, only those are written, because the IP addresses behind a
 * name change.
 */
export function formatPeerstore(peers: readonly KnownPeer[]): string {
  const lines = peers.flatMap(({ peer, addresses }) => {
    const names = addresses.filter((address) => /^\/dns(4|6|addr)?\//.test(address))
    return (names.length > 0 ? names : addresses).map((address) => `${address}/p2p/${peer}\n`)
  })
  return lines.join('')
}

/** Splits an address into peer ID and transport address; undefined if it is malformed or has no peer ID. */
export function splitPeer(address: Multiaddr): KnownPeer | undefined {
  try {
    const parts = parseMultiaddr(address)
    const last = parts.at(-1)
    if (last === undefined || (last.protocol !== 'p2p' && last.protocol !== 'ipfs')) return undefined
    const rest = address.replace(/\/+$/, '').split('/').slice(0, -2).join('/')
    return { peer: parsePeerId(last.value), addresses: rest === '' ? [] : [rest] }
  } catch {
    return undefined
  }
}
