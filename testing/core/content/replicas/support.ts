import type { PeerId } from '@ipfs-cluster/api'
import { Holders } from '../../../../packages/core/src/content/replicas/index.ts'
import type { HolderState } from '../../../../packages/core/src/content/replicas/index.ts'

type NodeUp = Extract<HolderState, { node: 'up' }>

export const DOWN: HolderState = { node: 'down' }
export const UNKNOWN: HolderState = { node: 'unknown' }

/** An IPFS node that holds exactly the pins that are allocated to its peer, except for the given differences. */
export function nodeUp(differences: Partial<NodeUp> = {}): NodeUp {
  const lists = { missing: new Set<string>(), unverified: new Set<string>(), retained: new Set<string>() }
  return { node: 'up', isFull: false, ...lists, unlisted: 0, unlistedRetained: 0, lag: 0, ...differences }
}

/** A snapshot in which these peers are online and trusted. */
export function holdersOf(nodes: Readonly<Record<PeerId, HolderState>>): Holders {
  return new Holders({ peers: new Map(Object.entries(nodes)), everywhere: Object.keys(nodes) })
}
