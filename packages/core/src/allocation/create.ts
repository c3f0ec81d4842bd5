import { isDown } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { Records } from '../consensus/records/index.ts'
import { pinKey } from '../state/codec/index.ts'
import { applyPolicies } from './allocator/apply-policies.ts'
import { DEFAULT_ALLOCATE_BY } from './allocator/defaults.ts'
import { SpaceGuard } from './allocator/index.ts'
import type { AllocationRequest, Allocator, GroupsOf } from './allocator/index.ts'
import { keepHolders } from './allocator/keep-holders.ts'
import { skipPeers } from './allocator/skip-peers.ts'
import type { SkipRule } from './allocator/skip-peers.ts'
import type { SpaceGuardComponents } from './allocator/space-guard.ts'
import { groupsBy } from './allocator/spread.ts'
import { Policies } from './policies/index.ts'
import { RecordedSizes } from './recorded-sizes.ts'
import { skipExposedPeers } from './allocator/skip-exposed-peers.ts'

export interface AllocationDependencies {
  records: Records
  metrics: SpaceGuardComponents['metrics']
  /** Ranks the peers. */
  allocator: Allocator
  /** `allocator.balanced.allocate_by`. */
  allocateBy?: readonly string[] | undefined
  /** `allocator.balanced.reserve`. @default false */
  reservesSpace?: boolean | undefined
  recipients: {
    /** The peers that must not be allocated a pin that has the given allocations, each with its reason. */
    excludedFor(allocations: readonly PeerId[]): ReadonlyMap<PeerId, string>
    isRefusedBy(peer: PeerId): boolean
  }
  peerTable: {
    tags(): ReadonlyMap<PeerId, Readonly<Record<string, string>>>
    members(): readonly { id: PeerId; liveness: string }[]
  }
}

/** The information about the members and their content that allocation depends on. */
export interface AllocationPeers {
  peers: {
    nameOf: (peer: PeerId) => string
    isTrusted: (peer: PeerId) => boolean
    livePeers: () => PeerId[]
    hasEmbeddedNode: (peer: PeerId) => boolean
  }
  holdings: Pick<SpaceGuardComponents, 'limitedPeers' | 'fullPeers' | 'retainersOf'> & {
    peersThatAre(pinning: 'collecting' | 'failing'): readonly PeerId[]
    lastMissing(peer: PeerId): ReadonlySet<string>
    latest(): {
      replicasOf(pin: Pin, key: string): Record<'held' | 'presumed', readonly PeerId[]>
      hasAcceptedLoss(key: string): boolean
    }
  }
}

/** The components that choose the peers of a pin. */
export interface AllocationParts {
  readonly policies: Policies
  readonly space: SpaceGuard
  /** Applies disk space, policies and existing replicas to the ranking. */
  readonly allocator: Allocator
  readonly groupsOf: GroupsOf
}

export function createAllocation(
  { records, metrics, allocator: ranking, allocateBy, reservesSpace, peerTable, recipients }: AllocationDependencies,
  { peers, holdings }: AllocationPeers
): AllocationParts {
  const { nameOf, isTrusted, livePeers, hasEmbeddedNode } = peers
  const fullPeers = (): readonly PeerId[] => holdings.fullPeers()
  const policies = new Policies(records, () => {
    const down = new Set(peerTable.members().flatMap((row) => (isDown(row) ? row.id : [])))
    return new Map(
      Array.from(peerTable.tags(), ([peer, tags]) => [
        peer,
        { tags, isTrusted: isTrusted(peer), isDown: down.has(peer) }
      ])
    )
  })
  const space = new SpaceGuard(
    {
      metrics,
      nameOf,
      fullPeers,
      sizes: new RecordedSizes(records),
      limitedPeers: () => holdings.limitedPeers(),
      retainersOf: (key) => holdings.retainersOf(key),
      isMissing: (peer, key) => holdings.lastMissing(peer).has(key)
    },
    reservesSpace
  )
  const exposedPeers = ({ existing, previous }: AllocationRequest): ReadonlyMap<PeerId, string> =>
    recipients.excludedFor(previous ?? existing?.allocations ?? [])
  const skipRules: SkipRule[] = [
    { peers: () => holdings.peersThatAre('collecting'), because: 'waiting for a garbage collection' },
    {
      peers: ({ userAllocations }) =>
        livePeers().filter((peer) => recipients.isRefusedBy(peer) && userAllocations?.includes(peer) !== true),
      because: 'private, and would not serve its replica to public IPFS nodes'
    },
    { peers: fullPeers, because: 'out of disk space', heading: 'Peers without disk space' },
    {
      peers: () => holdings.peersThatAre('failing'),
      because: 'unable to change the pins of its IPFS node',
      heading: 'Peers whose IPFS nodes cannot change pins'
    },
    {
      peers: ({ cid }) =>
        holdings.latest().hasAcceptedLoss(pinKey(cid)) ? livePeers().filter((peer) => !hasEmbeddedNode(peer)) : [],
      because: 'using Kubo, which cannot pin a DAG that has lost blocks',
      heading: 'The pin has lost blocks, and Kubo cannot pin an incomplete DAG. Peers with Kubo'
    }
  ]
  const skipping = skipRules.reduce(
    (inner, rule) => skipPeers(inner, rule, nameOf),
    space.wrap(skipExposedPeers(ranking, exposedPeers, nameOf))
  )
  const allocator = keepHolders(applyPolicies(skipping, policies), (pin) => {
    const { held, presumed } = holdings.latest().replicasOf(pin, pinKey(pin.cid))
    return [...held, ...presumed]
  })
  const groupsOf = groupsBy(allocateBy ?? DEFAULT_ALLOCATE_BY, { metrics, knownTags: () => peerTable.tags() })
  return { policies, space, allocator, groupsOf }
}
