import type { PeerId } from '@ipfs-cluster/api'
import { Holders } from '../../src/content/replicas/holders.ts'

/** A snapshot in which these peers are up and hold all of their pins. */
export function healthyHolders(peers: readonly PeerId[]): Holders {
  const none = new Set<string>()
  const lists = { missing: none, unverified: none, retained: none, unlisted: 0, unlistedRetained: 0 }
  const state = { node: 'up', isFull: false, lag: 0, ...lists } as const
  return new Holders({ peers: new Map(peers.map((peer) => [peer, state])), everywhere: peers })
}
