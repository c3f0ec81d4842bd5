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
    name: 'a peer does not probe the pin commands of its IPFS node',
    file: 'core/src/ipfs/watch/node-watch.ts',
    from: 'if (this.#isListing) return',
    to: 'return',
    invariant: 'health',
    workload: 'stuck-pins'
  },
  {
    name: 'repair never moves a pin off an IPFS node that cannot change pins',
    file: 'core/src/controllers/placement/placement-rules.ts',
    from: 'MIN_FAILING_TIME) : Infinity',
    to: 'Infinity) : Infinity',
    invariant: 'progress',
    workload: 'regressions/pin-on-sick-node'
  },
  {
    name: 'repair ignores a replica on a dead disk',
    file: 'core/src/controllers/placement/failed-replicas.ts',
    from: 'if (!rules.repairs(pin)) return []',
    to: 'return []',
    invariant: 'disks',
    workload: 'failing-disks'
  },
  {
    name: 'a failed replica moves without a grace period',
    file: 'core/src/controllers/placement/failed-replicas.ts',
    from: 'if (left > 0) return',
    to: 'if (false) return',
    invariant: 'moves',
    workload: 'failing-disks'
  },
  {
    name: 'a request hides the concurrent claim of an operator',
    file: 'core/src/state/retention.ts',
    from: 'Math.max(a.claim, b.claim)',
    to: 'Math.min(a.claim, b.claim)',
    invariant: 'owners',
    consensus: 'crdt',
    workload: 'pin-requests'
  },
  {
    name: 'an unpin ignores the other owners',
    file: 'core/src/operations/removal/removals.ts',
    from: 'const isShared = !force &&',
    to: 'const isShared = false &&',
    invariant: 'owners',
    workload: 'combined'
  },
  {
    name: 'automatic removals skip the gate',
    file: 'core/src/members/removal-gate.ts',
    from: 'const requirement = {',
    to: 'return true; const requirement = {',
    invariant: 'owners',
    workload: 'combined'
  },
  {
    name: 'a sample passes without the blocks',
    file: 'core/src/content/verify/sampler.ts',
    from: "if (block === undefined || damaged.isAccepted(pin, block)) return 'passed'",
    to: "return 'passed'",
    invariant: 'health',
    workload: 'regressions/silent-block-loss'
  },
  {
    name: 'a sample justifies a release',
    file: 'core/src/peer/members/local-member.ts',
    from: "proof === 'verification' ? await",
    to: 'false ? await',
    invariant: 'verification',
    workload: 'block-rot'
  },
  {
    name: 'a drain ends before the pins for every peer are verified',
    file: 'core/src/controllers/drain-verification.ts',
    from: 'await this.#components.proofs.verify(pin.cid, options)',
    to: 'return',
    invariant: 'verification',
    workload: 'regressions/drain-of-pin-everywhere'
  },
  {
    name: 'a damaged replica counts as missing, so a drain abandons it',
    file: 'core/src/content/verify/damage-reports.ts',
    from: 'const damaged = held.difference(accepted)',
    to: 'held.clear(); const damaged = held',
    invariant: 'verification',
    workload: 'regressions/drain-of-damaged-replica'
  },
  {
    name: 'lost content counts as never stored once it is pinned again',
    file: 'core/src/content/replicas/never-stored.ts',
    from: ' || state.lost?.has(key)',
    to: '',
    invariant: 'health',
    workload: 'regressions/lost-content-pinned-again'
  },
  {
    name: 'the trash is due at once',
    file: 'core/src/tracker/trash/local-trash.ts',
    from: 'this.now + Math.ceil(this.retention)',
    to: 'this.now',
    invariant: 'owners',
    workload: 'combined'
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
    from: '{ sync }\n',
    to: '{ sync: false }\n',
    invariant: 'acknowledged',
    workload: 'regressions/power-loss-after-acknowledgment'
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
    from: 'return info.cid.equals(cid) ? info',
    to: "return info.status.startsWith('pin') ? { status: 'pinned' } : info.cid.equals(cid) ? info",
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
    // A member whose committed entries the new leader lacks stops serving, before any pinset is compared.
    invariant: 'convergence',
    consensus: 'raft'
  }
]
