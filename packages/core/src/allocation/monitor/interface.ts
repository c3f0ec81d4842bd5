import type { Alert, Metric, PeerId } from '@ipfs-cluster/api'
import type { AbortOptions, ComponentLogger, EventSource, Startable } from '@ipfs-cluster/runtime'
import type { Informer } from '../informer/interface.ts'
import type { Pubsub } from '../../network/index.ts'

/** Events of the monitor. */
export interface MonitorEvents {
  /** A metric has expired without a successor. */
  alert: Alert
}

/** A stored metric. */
export interface ReceivedMetric extends Metric {
  /** Set on a synthetic ping, which the peer has not sent. See {@link Monitor.assumeAlive}. */
  readonly isAssumed?: boolean
}

/** Publishes the metrics of this peer, collects the metrics of the other members, and detects expired ones. */
export interface Monitor extends Startable, EventSource<MonitorEvents> {
  /** The newest valid metric of each peer, sorted by peer ID. */
  latest(name: string): ReceivedMetric[]
  /** Like {@link latest}, including the peers that are revoked or not in the peerset. */
  latestOfAll(name: string): Metric[]
  names(): string[]
  /** The connected peers that subscribe to metrics. All clusters with the same secret share that topic. */
  subscribers(): PeerId[]
  /** The last metrics of one name and peer, newest first, including expired ones. */
  history(name: string, peer: PeerId): Metric[]
  /** Expired metrics and other alerts, newest first. */
  alerts(): Alert[]
  /** Returns a warning for each peer with clock skew. */
  clockWarnings(): ReadonlyMap<PeerId, string>
  /** Peers whose current ping suggests clock skew, even if that is not certain yet. */
  clockSuspects(): PeerId[]
  /** Adds an alert about a peer that no metric has caused. */
  raiseAlert(peer: PeerId, name: string, value: string): void
  /** Counts a peer as a member until its first ping, because we have just reached it. */
  assumeAlive(peer: PeerId): void
  /** Measures and publishes at once, after a significant change. */
  measureNow(): void
}

/** Settings of the monitor. Times are in milliseconds. */
export interface MonitorInit {
  /**
   * Milliseconds between pings, `cluster.monitor_ping_interval`. A ping is valid for twice that time.
   *
   * @default 15_000
   */
  pingInterval?: number
  /**
   * Milliseconds between checks for expired metrics, `monitor.pubsubmon.check_interval`.
   *
   * @default 15_000
   */
  checkInterval?: number
  /**
   * Disables alerts, because a follower cannot act on them.
   *
   * @default false
   */
  followerMode?: boolean
}

/** Components that the monitor uses. */
export interface MonitorComponents {
  logger: ComponentLogger
  peerId: PeerId
  /** Absent if this peer is the only one in its cluster. */
  pubsub?: Pick<Pubsub, 'topic'>
  /** The value of this peer's ping. */
  ping(options: AbortOptions): Promise<string>
  informers: readonly Informer[]
  /** Trusted peers have higher limits, and reserved capacity. By default, all peers are trusted. */
  isTrusted?(peer: PeerId): boolean
  /** The metrics of revoked peers do not count. By default, no peer is revoked. */
  isRevoked?(peer: PeerId): boolean
  /**
   * True for the ping of a peer of another cluster. Its other metrics do not count, so that it gets no allocations. By
   * default, no peer is foreign.
   */
  isForeign?(ping: Metric): boolean
  /** Returns the peers whose metrics count. By default, all peers count. */
  peerset?(): readonly PeerId[]
}
