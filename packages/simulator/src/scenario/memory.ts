import { totalmem } from 'node:os'
import type { Scenario } from './scenario.ts'

/** The memory in bytes that a run needs for each thread, pair of peers, pin, shard and step. */
const COST = {
  thread: 300e6,
  /** Each peer keeps a connection to every other peer, and its metrics. */
  peerPair: { model: 80e3, libp2p: 900e3 },
  pinOnPeer: 2800,
  shard: 600e3,
  step: 1000
}

/** The expected peak memory of a run. */
export interface MemoryEstimate {
  bytes: number
  /** The setting that contributes the most. */
  key: string
}

export function estimateMemory(scenario: Scenario): MemoryEstimate {
  const { network, pins, erasure, changes, changeKinds, faults, churn, permanent, duration } = scenario
  const peers = scenario.peers + scenario.followers
  const pin = COST.step + peers * COST.pinOnPeer
  const shard = pin + COST.shard
  const outages = (peers * churn * duration) / 3_600_000
  const costs = Object.entries({
    peers: peers ** 2 * COST.peerPair[network],
    pins: pins * (erasure === undefined ? pin : (erasure.data + erasure.parity) * shard),
    changes: changes * (changeKinds.some((kind) => kind.startsWith('add')) ? shard : pin),
    userChanges: scenario.userChanges * pin,
    snapshots: scenario.snapshots * pin,
    faults: faults * COST.step,
    churn: outages * (COST.step + permanent * peers * COST.peerPair[network])
  })
  const [key] = costs.reduce((largest, each) => (each[1] > largest[1] ? each : largest))
  return { bytes: costs.reduce((total, [, bytes]) => total + bytes, COST.thread), key }
}

/** Returns three quarters of the memory of this machine or container, in bytes. */
export function defaultMemoryLimit(): number {
  return 0.75 * Math.min(totalmem(), process.constrainedMemory() || Infinity)
}

export function formatMemory(bytes: number): string {
  return `${(bytes / 1024 ** 3).toFixed(2)} GiB`
}
