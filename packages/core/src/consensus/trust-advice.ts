import type { PeerId } from '@ipfs-cluster/api'

/** Maximum number of peer IDs in a suggested command. */
const MAX_NAMED = 10

/**
 * Instructions for making a peer trust others, worded as the end of a sentence.
 *
 * @param peer - name of the peer that has to trust the others
 * @param isRaft - true under Raft, which trusts its members instead of `trusted_peers`.
 */
export function trustAdvice(peer: string, others: readonly PeerId[], isRaft: boolean): string {
  if (isRaft) return `check the log of ${peer} for a diverged Raft log or a revoked peer`
  const command = `ipfs-cluster-ctl peers set --trust ${others.slice(0, MAX_NAMED).join(' ')}`
  return `on ${peer} run "${command}" (with the Go release, edit trusted_peers and restart the peer)`
}
