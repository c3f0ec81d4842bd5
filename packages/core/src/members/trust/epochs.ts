/**
 * An epoch discards the facts that a compromised peer could have written (docs/dev/decisions/0077-joining.md). The
 * operator starts it offline on each peer that stays, and no peer accepts an epoch from the network.
 *
 * A peer of an older epoch may still trust the attacker, and would relay its changes. So after the first epoch, a
 * listed peer is trusted only once an exchange of facts has shown that it has the same epoch, or runs the Go release.
 */
import { ClusterFacts, supportedFeatures } from '@ipfs-cluster/api'
import { isFull, mergeFacts } from './merge-facts.ts'

/** The decision of an operator. */
type EpochSettings = Pick<ClusterFacts, 'epoch' | 'trusted' | 'revoked'>

/**
 * Returns the facts of a new epoch. They keep the access requirements, the followers unless they fill their budget, and
 * the tags of the peers that stay.
 */
export function startEpoch(old: ClusterFacts, { epoch, trusted, revoked }: EpochSettings): ClusterFacts {
  const followers = isFull(old, 'followers') ? [] : old.followers.filter((peer) => !trusted.includes(peer))
  const staying = new Set([...trusted, ...followers])
  const tags = Object.entries(old.tags).filter(([peer]) => staying.has(peer))
  return mergeFacts(
    { ...requirementsOf(old), epoch },
    {
      trusted,
      revoked,
      followers,
      tags: Object.fromEntries(tags.map(([peer, each]) => [peer, { ...each, version: 1 }]))
    }
  )
}

/**
 * Merges the copies of the facts that one peer stores. Only the copies of the latest epoch count, but the access
 * requirements of all copies are kept.
 */
export function mergeCopies(...copies: readonly ClusterFacts[]): ClusterFacts {
  const epoch = Math.max(...copies.map((facts) => facts.epoch))
  const valid = copies.map((facts) => (facts.epoch === epoch ? facts : requirementsOf(facts)))
  return valid.reduce((all, facts) => mergeFacts(all, facts), { ...ClusterFacts.zero(), epoch })
}

/** The next step for a peer of an older epoch, worded as the end of a sentence. */
export function epochAdvice(peer: string, epoch: number): string {
  return `stop ${peer}, and run "ipfs-cluster-service access new-epoch ${epoch}" there, with the same options as on the other peers`
}

/**
 * Returns only the requirements of the facts. Omits the features that this version lacks, because a compromised peer
 * could have invented them to stop the cluster.
 */
function requirementsOf(facts: ClusterFacts): ClusterFacts {
  const { requiresInvitation, requiresCredentials, isPrivate } = facts
  const requiredFeatures = supportedFeatures(facts.requiredFeatures)
  return { ...ClusterFacts.zero(), requiresInvitation, requiresCredentials, isPrivate, requiredFeatures }
}
