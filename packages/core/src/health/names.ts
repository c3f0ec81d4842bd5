import type { PeerOverview } from '@ipfs-cluster/api'

/** Maximum number of peer names in a sentence. The others are counted. */
const MAX_NAMES = 3

/** Length of a shortened peer ID. All IDs begin with the same characters, so it must be longer than that prefix. */
const SHORT_ID = 16

type NamedPeer = Pick<PeerOverview, 'id' | 'peername'>

export function nameOf({ id, peername }: NamedPeer): string {
  return peername || id.slice(0, SHORT_ID)
}

export function namesOf(peers: readonly NamedPeer[]): string {
  const names = peers.slice(0, MAX_NAMES).map(nameOf)
  if (peers.length > MAX_NAMES) names.push(`${peers.length - MAX_NAMES} more`)
  const last = names.pop() ?? ''
  return names.length === 0 ? last : `${names.join(', ')} and ${last}`
}

/** A number with its noun, such as `1 pin` or `2 pins`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
