/**
 * @packageDocumentation
 *
 * Keeps the configured number of replicas of each pin: reallocates the pins of peers that are offline or drained, removes
 * surplus replicas, and moves pins from full peers to empty ones. Every decision is derived from the pinset, the states
 * of the peers and their scheduling states, so a scan of the pinset resumes work that was interrupted.
 *
 * @example
 * const topic = pubsub.topic(schedulingTopic('my-cluster'))
 * const schedulingStates = new SchedulingStates({ logger, isTrusted, datastore, topic })
 * const repair = new Repair({ logger, peerId, consensus, schedulingStates, ... }, { disableRepinning: false })
 * await repair.drain(peer)
 * console.log((await repair.drainProgress(peer)).left)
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
export type { PeerLoad } from './peer-loads.ts'
export type { Move, RebalancePlan } from './rebalance-planner.ts'
export type { Replicas } from './plan.ts'
export { Repair } from './repair.ts'
