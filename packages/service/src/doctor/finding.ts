import type { PeerConfig, PeerDirectory } from '@ipfs-cluster/config'
import type { ClusterFacts, PeerId } from '@ipfs-cluster/api'

/** The severity of a finding: no problem, a likely mistake, or a problem that keeps the peer from working. */
export type Level = 'ok' | 'warn' | 'fail'

/** Result of a check. */
export interface Finding {
  /** Name of the check. */
  readonly check: string
  readonly level: Level
  readonly message: string
  /** Action that solves the problem. */
  readonly advice?: string
}

/** The peer that is checked. */
export interface CheckContext {
  readonly directory: PeerDirectory
  readonly loaded: PeerConfig
  readonly facts: ClusterFacts
  /** True if the peer is running. */
  readonly isRunning: boolean
  readonly health: PeerHealth
}

/** The report of a running peer. */
export interface PeerHealth {
  /** The health checks of the peer that do not pass. */
  readonly problems: readonly Finding[]
  /** The members that the peer expects, without followers. Absent if there is no report. */
  readonly members?: ReadonlySet<PeerId>
}

/** A check. Never throws: errors are findings. */
export type Check = (context: CheckContext) => Promise<readonly Finding[]>

export function ok(check: string, message: string): Finding {
  return { check, level: 'ok', message }
}

export function warn(check: string, message: string, advice: string): Finding {
  return { check, level: 'warn', message, advice }
}

export function fail(check: string, message: string, advice: string): Finding {
  return { check, level: 'fail', message, advice }
}
