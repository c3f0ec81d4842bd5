import { formatGoDuration } from '@ipfs-cluster/api'
import type { Histories, HistoryInfo } from '@ipfs-cluster/api'
import type { HistoryStatus } from '@ipfs-cluster/merkle-crdt'
import type { Consensus } from './interface.ts'
import type { Records } from './records/index.ts'

interface ReplicatedSets {
  consensus: Pick<Consensus, 'historyStatus'>
  records: Pick<Records, 'historyStatus'>
}

/**
 * Reads the state of history compaction of the pinset and the records.
 *
 * @returns undefined if a store cannot be read, so that reports about other problems still work
 */
export async function readHistories(sets: ReplicatedSets): Promise<Histories | undefined> {
  try {
    const [pinset, records] = await Promise.all([sets.consensus.historyStatus?.(), sets.records.historyStatus()])
    return { ...(pinset && { pinset: toInfo(pinset) }), records: toInfo(records) }
  } catch {
    return undefined
  }
}

function toInfo(status: HistoryStatus): HistoryInfo {
  const { history, base, joinError = '', compactionError = '', salvaged } = status
  return {
    keep: history === Infinity ? 'all' : formatGoDuration(history),
    pruned: status.isPruned,
    baseChanges: base.blocks,
    baseBytes: base.size,
    joining: status.isJoining,
    joinError,
    compactionError,
    heldFor: [...status.heldFor],
    stranded: [...status.stranded],
    salvaged
  }
}
