import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { RaftCore } from './core/core.ts'

const MAX_ROUNDS = 10

/** Milliseconds between two checks of the progress. */
const CHECK_INTERVAL = 10

/** Times are in milliseconds. */
export interface CatchUpInit {
  core: Pick<RaftCore, 'last' | 'progressOf'>
  isStopped: () => boolean
  /** Longest round after which the peer counts as caught up. */
  maxRoundTime: number
  /** Time without progress after which the wait fails. */
  timeout: number
}

/**
 * Waits until a joining peer keeps up with the log, so that its vote cannot stall commits. Each round replicates the
 * entries that existed at its start (Ongaro, "Consensus: Bridging Theory and Practice", 4.2.1).
 *
 * @throws ClusterError `ERR_NO_LEADER` if the leadership is lost; `ERR_NOT_SUPPORTED` if the peer does not catch up
 */
export async function untilCaughtUp(peer: PeerId, init: CatchUpInit): Promise<void> {
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const startedAt = performance.now()
    await untilReplicated(peer, init.core.last.index, init)
    if (performance.now() - startedAt <= init.maxRoundTime) return
  }
  throw notAdded(peer, 'it replicates more slowly than the log grows. Check its disk and network, or pause writes')
}

async function untilReplicated(peer: PeerId, index: number, { core, isStopped, timeout }: CatchUpInit): Promise<void> {
  let best = { match: 0, at: performance.now() }
  for (;;) {
    const progress = isStopped() ? undefined : core.progressOf(peer)
    if (progress === undefined) throw new ClusterError('ERR_NO_LEADER', `leadership lost while ${peer} caught up`)
    const { match, isProbing, isReceivingSnapshot } = progress
    // Only an append tells the peer that it has caught up. Until then, its vote does not count (see `Ballot.isNew`).
    if (match >= index && !isProbing) return
    if (match > best.match) best = { match, at: performance.now() }
    // The transfer of a snapshot has its own timeout, so this timeout does not apply during it.
    if (!isReceivingSnapshot && performance.now() - best.at > timeout) {
      throw notAdded(peer, 'it is unreachable or has the Raft data of another cluster. Check its log')
    }
    await sleep(CHECK_INTERVAL)
  }
}

function notAdded(peer: PeerId, reason: string): ClusterError {
  return new ClusterError('ERR_NOT_SUPPORTED', `${peer} was not added: ${reason}`)
}
