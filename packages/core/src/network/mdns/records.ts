import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { multiaddrValue, parseMultiaddr } from '@ipfs-cluster/api'
import type { ResponseOutgoingPacket } from 'multicast-dns'
import type { KnownPeer } from '../addresses/peerstore-file.ts'
import { splitPeer } from '../addresses/peerstore-file.ts'

/** Service name of cluster peers in a local network, of any cluster (docs/dev/spec/wire.md#15-mdns). */
export const SERVICE = '_ipfs-cluster-discovery._udp.local'

/** Seconds for which records may be cached. */
const TTL = 120

/** The record format requires a port, but peers use only the addresses. */
const PORT = 4001

const PREFIX = 'dnsaddr='

/** Maximum length of a text record entry. */
const MAX_TEXT = 255

/** An unvalidated record: any host in the local network may send anything. */
export interface AnyRecord {
  type: string
  name?: string
  data?: unknown
}

/**
 * Records that announce a peer. Go peers ignore responses without a host and its IP address, and read the last text
 * record only, so one record contains all addresses.
 *
 * @param instance - random name of this process
 * @param addresses - each ending in `/p2p/<id>`
 */
export function answerRecords(instance: string, addresses: readonly Multiaddr[]): ResponseOutgoingPacket {
  const suitable = addresses.filter(isSuitable)
  const name = `${instance}.${SERVICE}`
  const host = `${instance}.local`
  const data = suitable.map((address) => `${PREFIX}${address}`).filter((text) => text.length <= MAX_TEXT)
  return {
    answers: [{ type: 'PTR', name: SERVICE, ttl: TTL, data: name }],
    additionals: [
      { type: 'SRV', name, ttl: TTL, data: { port: PORT, target: host } },
      { type: 'TXT', name, ttl: TTL, data },
      ...ipAddresses(suitable, 'ip4').map((ip) => ({ type: 'A' as const, name: host, ttl: TTL, data: ip })),
      ...ipAddresses(suitable, 'ip6').map((ip) => ({ type: 'AAAA' as const, name: host, ttl: TTL, data: ip }))
    ]
  }
}

/**
 * Peers that are announced by records. This peer is among them only if another process has its identity.
 *
 * @param instance - random name of this process
 */
export function peersInRecords(records: readonly AnyRecord[], instance: string): KnownPeer[] {
  const peers = new Map<PeerId, Multiaddr[]>()
  for (const { type, name, data } of records) {
    if (type !== 'TXT' || name?.endsWith(`.${SERVICE}`) !== true || name === `${instance}.${SERVICE}`) continue
    for (const text of [data].flat().map(String)) {
      const known = text.startsWith(PREFIX) ? splitPeer(text.slice(PREFIX.length)) : undefined
      if (known === undefined) continue
      peers.set(known.peer, [...(peers.get(known.peer) ?? []), ...known.addresses])
    }
  }
  return [...peers].map(([peer, addresses]) => ({ peer, addresses }))
}

/** True for addresses that other hosts of the local network can dial: direct TCP to an IP address. */
function isSuitable(address: Multiaddr): boolean {
  const parts = parseMultiaddr(address)
  const isDirect = parts.every(({ protocol }) => ['ip4', 'ip6', 'ip6zone', 'tcp', 'p2p'].includes(protocol))
  return isDirect && (parts[0]?.protocol === 'ip4' || parts[0]?.protocol === 'ip6')
}

/** The first IP address of a family. */
function ipAddresses(addresses: readonly Multiaddr[], family: 'ip4' | 'ip6'): string[] {
  return addresses.flatMap((address) => multiaddrValue(parseMultiaddr(address), family) ?? []).slice(0, 1)
}
