import { isDown } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { ComponentLogger, EventBus } from '@ipfs-cluster/runtime'
import { pingTtl } from '../allocation/monitor/index.ts'
import type { Consensus } from '../consensus/index.ts'
import type { ContentParts } from '../content/create.ts'
import { DEFAULT_PEER_WATCH_INTERVAL } from './defaults.ts'
import type { PeerDirectory } from './directory.ts'
import type { ClusterEvents } from './events.ts'
import type { ClusterMetrics } from './metrics.ts'
import { Coordination } from './coordination.ts'
import type { RemovalGateComponents } from './removal-gate.ts'
import { RemovalGate } from './removal-gate.ts'
import { RemovalWatch } from './removal-watch.ts'
import { Statuses } from './status/statuses.ts'
import { TrustWatch } from './trust/trust-watch.ts'
import { Exclusion } from './trust/exclusion.ts'
import type { Facts } from './trust/facts.ts'
import type { PeerTable } from './peer-table.ts'

export interface MembersDependencies extends Omit<RemovalGateComponents, 'log' | 'peers'> {
  logger: ComponentLogger
  events: EventBus<ClusterEvents>
  consensus: Consensus
  facts: Facts
  peerTable: PeerTable
  metrics: ClusterMetrics
}

/** Watches and queries the other peers, and divides work among them. */
export interface MembersParts {
  readonly trust: TrustWatch
  readonly exclusion: Exclusion
  readonly removal: RemovalWatch
  readonly removalGate: RemovalGate
  readonly coordination: Coordination
  readonly statuses: Statuses
}

export function createMembers(
  dependencies: MembersDependencies,
  { peers, content }: { peers: PeerDirectory; content: ContentParts },
  init: { followerMode?: boolean; peerWatchInterval?: number; monitorPingInterval?: number }
): MembersParts {
  const { logger, events, consensus, metrics, facts, peerTable } = dependencies
  const { followerMode = false, peerWatchInterval: interval = DEFAULT_PEER_WATCH_INTERVAL } = init
  const { peerId, member, label, onCutOff, limits } = peers
  const { holdings, erasure, accepted } = content
  const log = logger.forComponent('cluster')
  const isFollower = (peer: PeerId): boolean => peerTable.get(peer).trust === 'follower'
  const down = (): PeerId[] => peerTable.members().flatMap((row) => (isDown(row) ? row.id : []))
  const trust = new TrustWatch({ log, peerId, consensus, member, label, isFollower, down }, { interval, followerMode })
  return {
    trust,
    exclusion: new Exclusion({ facts, peers, trust }),
    removal: new RemovalWatch({ log, peerId, consensus, events }, interval),
    removalGate: new RemovalGate({ ...dependencies, log, peers }, { interval, isFollower: followerMode }),
    coordination: new Coordination({ peerId, consensus, peerTable, holdings }, pingTtl(init.monitorPingInterval)),
    statuses: new Statuses(
      { log, peerId, state: consensus.state, metrics, consensus, erasure, accepted, member, onCutOff },
      { followerMode, limits }
    )
  }
}
