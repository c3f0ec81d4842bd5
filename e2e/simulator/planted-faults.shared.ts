import type { Scenario, Violation } from '@ipfs-cluster/simulator'
import type { Mutation } from '../harness/mutation.ts'

interface PlantedFault extends Mutation {
  name: string
  /** The invariant that must detect it. */
  invariant: Violation['invariant']
  /** Set if only this consensus runs the changed code. */
  consensus?: Scenario['consensus']
  /** Name of the scenario file. @default 'fuzz' */
  workload?: string
}

/** Mistakes that have no effect until peers fail or changes are concurrent. */
export const PLANTED_FAULTS: PlantedFault[] = [
  {
    name: 'the rebalancer trusts the destinations in the plan of a client',
    file: 'core/src/controllers/placement/policy-moves.ts',
    from: "to !== '' && exclusionOf(",
    to: 'false && exclusionOf(',
    invariant: 'placement',
    workload: 'policies'
  },
  {
    name: 'the removal of a request releases the concurrent pin of an operator',
    file: 'core/src/controllers/retention/removals.ts',
    from: 'hidden === undefined ||',
    to: 'true ||',
    invariant: 'acknowledged',
    consensus: 'crdt',
    workload: 'pin-requests'
  },
  {
    name: 'a late request does not restore a pin that has expired',
    file: 'core/src/controllers/retention/pin-requests.ts',
    from: 'pin === undefined ? isReleased :',
    to: 'pin === undefined ? false :',
    invariant: 'acknowledged',
    consensus: 'crdt',
    workload: 'pin-requests'
  },
  {
    name: 'merge ignores a tombstone that arrives before its element',
    file: 'lib/merkle-crdt/src/set/merge.ts',
    from: 'revoked[i] === true || ',
    to: '',
    invariant: 'convergence',
    consensus: 'crdt'
  },
  {
    name: 'the join of a history base keeps the pins that the base has removed',
    file: 'lib/merkle-crdt/src/history/join.ts',
    from: 'yield await base.filterRevoked(additions)',
    to: 'yield []',
    invariant: 'convergence',
    workload: 'compaction'
  },
  {
    name: 'sync does not resume after a merge has failed on a full disk',
    file: 'lib/merkle-crdt/src/sync/dag-syncer.ts',
    from: 'if (!this.#isStopped) this.#running',
    to: 'if (!this.#isStopped && !this.#hasFailed) this.#running',
    invariant: 'convergence',
    consensus: 'crdt'
  },
  {
    name: 'a peer acknowledges its changes without fsync',
    file: 'lib/merkle-crdt/src/set/writer.ts',
    from: '{ sync = true, ...options }',
    to: '{ sync = false, ...options }',
    invariant: 'acknowledged',
    consensus: 'crdt'
  },
  {
    name: 'repair ignores a peer that failed before this peer restarted',
    file: 'core/src/controllers/placement/peer-states.ts',
    from: 'entry.wasOnline || this.#hasSeenOthers',
    to: 'entry.wasOnline',
    invariant: 'replication'
  },
  {
    name: 'safe release counts a download in progress as a replica',
    file: 'core/src/operations/pin/confirmations.ts',
    from: "info.status === 'pinned'",
    to: "info.status.startsWith('pin')",
    invariant: 'durability'
  },
  {
    name: 'health counts the replicas of a peer whose IPFS node is down',
    file: 'core/src/content/replicas/holders.ts',
    from: "state?.node === 'unknown' ? 'unknown' : 'missing'",
    to: "state === undefined ? 'missing' : 'presumed'",
    invariant: 'health'
  },
  {
    name: 'a Raft member votes for a candidate with a shorter log of the same term',
    file: 'lib/raft/src/core/core.ts',
    from: '(last.index === own.index && last.term === own.term)',
    to: 'last.term === own.term',
    invariant: 'acknowledged',
    consensus: 'raft'
  }
]
