import type { PeerId } from '@ipfs-cluster/api'

/** Peer IDs in one suggested command; nobody types a longer list. */
const MAX_NAMED = 10

/**
 * Instructions for making a peer trust others, worded as the end of a sentence.
 *
 * @param peer - name of the peer that has to trust them
 */
export function trustAdvice(peer: string, others: readonly PeerId[]): string {
  const ids = others.slice(0, MAX_NAMED).join(' ')
  return `on ${peer} run "ipfs-cluster-service trust ${ids}", or, for the Go release, add that to trusted_peers and restart it`
}
