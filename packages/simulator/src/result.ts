/** The rules that every run checks. */
export const INVARIANTS = {
  acknowledged: 'Acknowledged changes hold, unless another change overrides them or all disks that have them are lost.',
  durability:
    'No peer releases a replica that the minimum needs, and content survives as many lost disks as its redundancy allows.',
  verification:
    'No peer releases an intact block in favor of a copy that was corrupt before its verification, and no drain abandons one.',
  owners: 'Shared content stays readable while it has an owner or is in the trash, and is freed afterward.',
  history: 'An alias has every version that its rules keep, with its content. The other versions are freed.',
  convergence: 'Connected peers end up with the same members and the same pinset.',
  replication: 'Pins regain their replicas while enough peers remain, and IPFS nodes keep no other pins.',
  progress:
    'Unavailable content and sick IPFS nodes delay another pin by at most `pin_timeout`, once peers know of the fault.',
  disks:
    'A replica on a failing disk is replaced in time if a free peer and an intact replica exist, and is kept otherwise.',
  moves:
    'A pin moves at most once for each disk fault that outlasts the grace period, and never for a shared outage. A canceled move may be repeated to a working peer while its fault still costs a replica. A pin that loses a replica may try a failed peer again if no other is free.',
  surplus: 'No pin keeps leaving peers or more allocations than its maximum once its other peers have the content.',
  replacement:
    'An acknowledged replacement removes the old pin once the new one has its replicas, unless it is canceled.',
  placement:
    'New allocations and transitions follow the policies, and one rebalancing corrects all violations that it can.',
  health: 'Health reports match the IPFS nodes within 90 seconds, and name those that cannot change pins.',
  raft: 'A term has one leader, a member has one vote per term, and committed entries never change.',
  lifecycle: 'Peers start and stop, and never throw an uncaught exception.',
  determinism: 'Simulated code uses no real I/O.',
  plugin: 'Plugins neither throw nor hang.',
  expectation: 'Measurements are within the bounds that the scenario expects.',
  completion: 'The run neither hangs nor runs out of memory.'
} as const

/** The reasons for which a run skips or relaxes a single check. */
export const EXEMPTIONS = {
  'failed-request': 'The request failed, so it may or may not have taken effect.',
  'lost-change': 'All trusted disks that had the change were lost.',
  'concurrent-unpin': 'A removal of the pin is concurrent, or a peer had not seen the next pin request 45 seconds ago.',
  'concurrent-claim': 'The end of a claim of the operator is concurrent with another claim or a pin request.',
  'concurrent-conversion': 'A conversion of the pin is concurrent.',
  'spared-version': 'A restore protects the version of an alias from retention for a day.',
  'concurrent-repair':
    'Repair changed a pin or moved a shard during the final rebalancing, which is then repeated once.',
  'late-owner': 'No majority had the owner or its extension before the previous one ended. The pin must still return.',
  'canceled-replacement':
    'The old pin was pinned or replaced again, or its successor, which a chain can change, was removed.',
  'restored-backup': 'A backup that had the pin or its owner was restored, and no removal has followed the restore.',
  'restored-trash': 'The content was restored from the trash, and no removal of the owner has followed the restore.',
  'accepted-loss':
    'The peer wrote the pin when the operator accepted lost changes, and no removal has followed that write.',
  'recent-disk-loss': 'A disk with the content was lost, or failed, within 45 seconds before the release.',
  'late-damage':
    'A copy that the release needs was corrupted after its verification. The simulator undoes that damage.',
  'corrupt-block': 'An IPFS node still has a corrupt block, which a read or a sample can find at any time.',
  'no-redundancy':
    'The content has not reached its redundancy, or not regained it after an unpin or too many lost disks.',
  'lost-content': 'No node has the content.',
  'missing-replicas': 'The peers or the pin that must take over lack replicas.',
  'orphaned-upload': 'A destroyed peer may have uploaded the blocks, which peers keep for 30 days.',
  'upload-cleanup': 'A failed upload may have sent the blocks, and the scenario does not await its cleanup.',
  'repeated-uncordon': 'The peer that received an uncordon lost its disk, so the operator repeated the command.',
  'unsatisfiable-policy': 'The remaining peers cannot satisfy the policy.',
  'future-timestamp': 'A peer whose clock was ahead has created the pin, so it is not old enough for a transition.',
  partition: 'Each side of a partition has the whole budget of transitions.',
  'too-few-peers': 'Fewer IPFS nodes work than the minimum of the pin.',
  'changing-state': 'The pinset or the Raft log was being written during the check.'
} as const

export type Exemption = keyof typeof EXEMPTIONS

/** Numbers of checks. A check covers one request, pin, release, lost replica or report. */
export interface CheckCounts {
  made: Partial<Record<keyof typeof INVARIANTS, number>>
  exempted: Partial<Record<Exemption, number>>
  /** The exempted checks again, by invariant. */
  skipped: Partial<Record<keyof typeof INVARIANTS, number>>
}

export interface Violation {
  invariant: keyof typeof INVARIANTS
  /** Virtual seconds since the cluster was ready, as in the steps of a scenario. */
  time: number
  message: string
}

/** The label and unit of each measurement of a run. Times are virtual. */
export const MEASUREMENTS = {
  requests: ['Requests', ''],
  failedRequests: ['Failed requests', '%'],
  latencyMedian: ['Median request latency', 'ms'],
  latencyP99: ['99th percentile of request latency', 'ms'],
  propagationMedian: ['Median time to reach running peers', 'ms'],
  propagationP99: ['99th percentile of time to reach running peers', 'ms'],
  pinTimeMax: ['Longest time to store a new pin', 's'],
  catchUpMedian: ['Median time for a restarted peer to catch up', 's'],
  catchUpMax: ['Longest time for a restarted peer to catch up', 's'],
  convergenceTime: ['Time to converge after the faults end', 's'],
  recoveryTime: ['Time to recover after the faults end', 's'],
  repairMedian: ['Median time to restore redundancy', 's'],
  repairMax: ['Longest time to restore redundancy', 's'],
  unavailability: ['Unavailability of content', '%'],
  failedReads: ['Failed reads', '%'],
  diskMoves: ['Replicas that moved off failing disks', ''],
  transitions: ['Transitions to another policy', ''],
  replacedPins: ['Replaced pins that were removed', ''],
  restores: ['Pins that were restored from the trash', ''],
  restoredEntries: ['Entries that were restored from backups', ''],
  foldedChanges: ['Pinset changes in the largest history base', ''],
  prunedChanges: ['Old pinset changes that peers deleted', ''],
  baseJoins: ['Joins of a history base of the pinset', ''],
  recordBaseJoins: ['Joins of a history base of the records', ''],
  lostPins: ['Pins with lost content', ''],
  traffic: ['Cluster traffic per peer', 'B/s'],
  contentTraffic: ['Downloads of all IPFS nodes', 'MB'],
  stored: ['Content on all IPFS nodes', 'MB'],
  imbalance: ['Fullest disk relative to the cluster average', 'x']
} as const

/** A measurement is absent if the run had no such event. */
export type Measurements = Partial<Record<keyof typeof MEASUREMENTS, number>>

/** The label and unit of each time series. */
export const SERIES = {
  peersUp: ['Running peers', ''],
  pins: ['Stored pins', ''],
  propagating: ['Changes that a running peer lacks', ''],
  degraded: ['Pins with too little redundancy', ''],
  unavailable: ['Unavailable pins', ''],
  traffic: MEASUREMENTS.traffic
} as const

/** The state of the cluster at one `time`, in virtual seconds. */
export type Sample = Record<'time' | keyof typeof SERIES, number>

export interface TimelineEntry {
  /** Virtual seconds since the cluster was ready. Negative while it forms. */
  time: number
  /** The name of a peer, or `simulator`. */
  source: string
  kind: 'step' | 'response' | 'pinset' | 'ipfs' | 'process' | 'log'
  text: string
}

/** The outcome of one run. All fields depend only on the scenario and the code. */
export interface RunResult {
  /** Hash of the history. Empty if the run did not complete. */
  hash: string
  /** The first violation, which ends the run. */
  violation?: Violation | undefined
  events: number
  virtualSeconds: number
  measurements: Measurements
  checks: CheckCounts
  samples: Sample[]
  /** The latest entries. Empty unless the run failed or the caller requested it. */
  timeline: TimelineEntry[]
}
