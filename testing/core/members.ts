import { ClusterFacts } from '@ipfs-cluster/api'
import type { Metric, PeerId } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { FEATURES, formatPing } from '../../packages/core/src/members/metrics.ts'
import type { Declaration } from '../../packages/core/src/members/metrics.ts'
import { PeerTable } from '../../packages/core/src/members/peer-table.ts'
import type { PeerTableComponents } from '../../packages/core/src/members/peer-table.ts'
import { SchedulingStates } from '../../packages/core/src/members/scheduling-states.ts'
import { Facts } from '../../packages/core/src/members/trust/facts.ts'
import { Recipients } from '../../packages/core/src/members/trust/recipients.ts'
import type { RecipientsComponents, RecipientsInit } from '../../packages/core/src/members/trust/recipients.ts'
import { PEER } from './tracker/fakes.ts'
import { scratchDatastore } from './datastore.ts'

export const WRITER: Declaration = { role: 'writer', features: FEATURES }
export const FOLLOWER: Declaration = { role: 'follower', features: [] }

/** @param declaration - undefined for a Go peer */
export function declaredPing(peer: PeerId, declaration: Declaration | undefined): Metric {
  const value = formatPing({ peername: '', ipfsId: '', ipfsAddresses: [], declaration })
  const receivedAt = BigInt(Date.now()) * 1_000_000n
  return { name: 'ping', peer, value, expire: 0n, valid: true, weight: 0n, partitionable: false, receivedAt }
}

/** The facts of a peer without connections. */
export function testFacts(isFollower = false, logger: ComponentLogger = nullLogger): Facts {
  const components = { log: logger.forComponent(''), peerId: PEER, consensus: { isTrusted: () => true } }
  return new Facts(
    { ...components, datastore: scratchDatastore(), connections: undefined, remembers: () => false },
    { trustedPeers: [], interval: 1000, isFollower }
  )
}

/** A table that is not started. By default, all peers are trusted and connected. */
export function testPeerTable(
  pings: () => Metric[],
  { facts = testFacts(), ...overrides }: Partial<PeerTableComponents> & { facts?: Facts } = {},
  declaration: Declaration = WRITER
): PeerTable {
  const latest = (name: string): Metric[] => (name === 'ping' ? pings() : [])
  return new PeerTable(
    {
      log: nullLogger.forComponent(''),
      peerId: PEER,
      metrics: { latest, names: () => [], clockWarnings: () => new Map(), clockSuspects: () => [] },
      schedulingStates: new SchedulingStates(facts),
      isTrusted: () => true,
      isConnected: () => true,
      facts,
      datastore: scratchDatastore(),
      ...overrides
    },
    { interval: 1000, pingTtl: 30_000, declaration }
  )
}

/** The rule for recipients on a list of metrics. By default, it is that of a Raft peer with Kubo. */
export function testRecipients(
  latest: (name: string) => Metric[],
  {
    connected = () => [],
    ...components
  }: Partial<RecipientsComponents> & Pick<RecipientsComponents, 'peerId'> & { connected?: () => PeerId[] },
  init: Partial<RecipientsInit> = {}
): Recipients {
  const history = (name: string, peer: PeerId): Metric[] => latest(name).filter((each) => each.peer === peer)
  return new Recipients(
    {
      log: nullLogger.forComponent('cluster'),
      metrics: { latest, history, names: () => ['ping', 'freespace'], subscribers: connected },
      facts: { current: ClusterFacts.zero() },
      ipfs: { swarmPeers: async () => [] },
      isNodeConnected: () => false,
      connectionId: () => undefined,
      queryNode: async () => undefined,
      ...components
    },
    { declaration: WRITER, ...init }
  )
}
