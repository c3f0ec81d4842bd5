/** The rules that every run checks. */
export const INVARIANTS = {
  acknowledged: 'Acknowledged changes hold, unless another change overrides them or all disks that have them are lost.',
  durability: 'No peer releases the last replica, and content survives as many lost disks as its redundancy allows.',
  convergence: 'Connected peers end up with the same members and the same pinset.',
  replication: 'Pins regain their replicas while enough peers remain, and IPFS nodes keep no other pins.',
  placement:
    'New allocations and transitions follow the policies, and one rebalancing corrects all violations that it can.',
  health: 'Health reports match the IPFS nodes within 90 seconds.',
  raft: 'A term has one leader, a member has one vote per term, and committed entries never change.',
  lifecycle: 'Peers start and stop, and never throw an uncaught exception.',
  determinism: 'Simulated code uses no real I/O.',
  plugin: 'Plugins neither throw nor hang.',
  expectation: 'Measurements are within the bounds that the scenario expects.',
  completion: 'The run neither hangs nor runs out of memory.'
} as const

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
  catchUpMedian: ['Median time for a restarted peer to catch up', 's'],
  catchUpMax: ['Longest time for a restarted peer to catch up', 's'],
  convergenceTime: ['Time to converge after the faults end', 's'],
  recoveryTime: ['Time to recover after the faults end', 's'],
  repairMedian: ['Median time to restore redundancy', 's'],
  repairMax: ['Longest time to restore redundancy', 's'],
  unavailability: ['Unavailability of content', '%'],
  failedReads: ['Failed reads', '%'],
  transitions: ['Transitions to another policy', ''],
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
  samples: Sample[]
  /** The latest entries. Empty unless the run failed or the caller requested it. */
  timeline: TimelineEntry[]
}
