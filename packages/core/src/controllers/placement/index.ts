/**
 * @packageDocumentation
 *
 * Keeps each pin on the right peers. `reallocator.ts`, `shard-survey.ts` and `rebalancer.ts` start moves, as changes of
 * a policy do. A move is stored in its pin, and only `moves.ts` finishes it.
 */
export { addAllocated, markLost } from './imported-peers.ts'
export type {
  ClusterRepair,
  DrainProgress,
  RebalanceProgress,
  RepairComponents,
  RepairInit,
  RepairProgress
} from './interface.ts'
export type { Move, PeerStorage, RebalancePlan } from './rebalance-planner.ts'
export { Repair } from './repair.ts'
