import type { PeerId } from '@ipfs-cluster/api'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import type { ComponentLogger, EventBus } from '@ipfs-cluster/runtime'
import type { AccessParts } from '../access/create.ts'
import type { AllocationParts } from '../allocation/create.ts'
import type { Consensus, PinWriter } from '../consensus/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { ContentParts } from '../content/create.ts'
import type { IpfsConnector } from '../ipfs/index.ts'
import type { MembersParts } from '../members/create.ts'
import type { PeerDirectory } from '../members/directory.ts'
import type { ClusterEvents } from '../members/events.ts'
import type { PeerTable } from '../members/peer-table.ts'
import type { SchedulingStates } from '../members/scheduling-states.ts'
import type { LedgerStore } from '../state/index.ts'
import type { LocalTrash } from '../tracker/trash/local-trash.ts'
import { ClusterAdder } from './add/cluster-adder.ts'
import type { ClusterAdderComponents } from './add/cluster-adder.ts'
import { untilPinned } from './add/converting.ts'
import { AliasEdits, Aliases, AliasTable, Publishing, VersionBases } from './aliases/index.ts'
import { Backups } from './backup/backups.ts'
import { Confirmations } from './pin/confirmations.ts'
import { DEFAULT_GRACE_PERIOD, DEFAULT_REPLICATION_FACTOR } from './pin/defaults.ts'
import { Pinning } from './pin/pinning.ts'
import type { PinningInit } from './pin/pinning.ts'
import { Placements } from './pin/placements.ts'
import { Replacements } from './pin/replacements.ts'
import { ChildPins } from './pin/sharded/child-pins.ts'
import { Owners } from './removal/owners.ts'
import { Removals } from './removal/removals.ts'
import { TrashPeers } from './removal/trash-peers.ts'
import { Trash } from './removal/trash.ts'
import type { TrashComponents } from './removal/trash.ts'
import { PinRequests, RecentUploads, Reservations, ReusableBlocks } from './requests/index.ts'
import { Invitations } from './invitations.ts'
import type { InvitationsComponents, InvitationsInit } from './invitations.ts'
import { BlockHolders } from './add/holders.ts'

export interface OperationsDependencies extends Pick<ClusterAdderComponents, 'adder' | 'blockWriter' | 'metrics'> {
  logger: ComponentLogger
  events: EventBus<ClusterEvents>
  ipfs: IpfsConnector
  consensus: Pick<Consensus, 'state' | 'versions' | 'caughtUp' | 'hasLoss'> & InvitationsComponents['consensus']
  facts: InvitationsComponents['facts']
  network: InvitationsComponents['network']
  datastore: LedgerStore
  writer: PinWriter
  records: Records
  schedulingStates: SchedulingStates
  peerTable: PeerTable
  localTrash: LocalTrash
  /** Calls the methods that Go peers lack. Undefined if the peer has no connections. */
  extensionRpc: RpcClient | undefined
}

/** The components of the lower directories, which operations and controllers build on. */
export interface LowerParts {
  peers: PeerDirectory
  allocation: AllocationParts
  access: AccessParts
  content: ContentParts
  members: MembersParts
}

/** Carries out the calls of clients, by recording their intent in the replicated stores. */
export interface OperationsParts {
  readonly confirmations: Confirmations
  readonly childPins: ChildPins
  readonly pinning: Pinning
  readonly placements: Placements
  readonly replacements: Replacements
  readonly holders: BlockHolders
  readonly adder: ClusterAdder
  readonly requests: PinRequests
  readonly reservations: Reservations
  readonly recentUploads: RecentUploads
  readonly reusableBlocks: ReusableBlocks
  readonly aliasTable: AliasTable
  readonly versionBases: VersionBases
  readonly aliases: Aliases
  readonly edits: AliasEdits
  readonly publishing: Publishing
  readonly owners: Owners
  readonly removals: Removals
  readonly trashPeers: TrashPeers
  readonly trash: Trash
  readonly backups: Backups
  readonly invitations: Invitations
}

export function createOperations(
  dependencies: OperationsDependencies,
  parts: LowerParts & Pick<TrashComponents, 'recordSize'>,
  init: Partial<PinningInit> & {
    unpinAfter?: number | undefined
    ipnsLifetime?: number | undefined
    invitations?: InvitationsInit | undefined
  }
): OperationsParts {
  const { logger, events, ipfs, consensus, writer, records, metrics, schedulingStates, peerTable, blockWriter } =
    dependencies
  const {
    peers,
    allocation: { policies, space, allocator, groupsOf },
    access: { users, denials, tokens, creations },
    content: { accepted, finder, content, holdings },
    members: { statuses, removalGate, coordination },
    recordSize
  } = parts
  const { peerId, isTrustedToStore } = peers
  const { state } = consensus
  const { followerMode = false, disableRepinning = true } = init
  const { replicationFactorMin = DEFAULT_REPLICATION_FACTOR, replicationFactorMax = DEFAULT_REPLICATION_FACTOR } = init
  const log = logger.forComponent('cluster')

  // The replica of a follower is never the last trusted one, so a follower accepts the confirmation of any peer.
  const confirmations = new Confirmations({
    ...peers,
    accepted,
    state,
    ipfs,
    ...(followerMode && { isTrustedToStore: () => true })
  })
  const placements = new Placements({ records, policies }, { replicationFactorMin, replicationFactorMax })
  const hasGoPeers = (): boolean => peerTable.trustedGoPeers().length > 0
  const childPins = new ChildPins({ log, peerId, consensus, writer, ipfs, hasGoPeers, now: () => removalGate.now() })
  const pinning = new Pinning(
    {
      log,
      consensus,
      writer,
      ipfs,
      policies,
      denials,
      schedulingStates,
      isTrustedToStore,
      childPins,
      placements,
      accepted,
      allocator: space.reserving(allocator),
      goPeers: () =>
        peers
          .livePeers()
          .filter((peer) => peers.isTrusted(peer) && !peerTable.get(peer).features.includes('safe-release')),
      untilPinned: (pins, options) => untilPinned((cid, each) => statuses.status(cid, each), pins, options)
    },
    { followerMode, disableRepinning, replicationFactorMin, replicationFactorMax }
  )
  const replacements = new Replacements({ log, consensus, writer, events })
  const holders = new BlockHolders({ ...peers, denials })
  const adder = new ClusterAdder({
    ...peers,
    canPin: (peer) => holdings.failingFor(peer) === 0 && !holdings.peersThatAre('collecting').includes(peer),
    holders,
    groupsOf,
    adder: dependencies.adder,
    log,
    ipfs,
    blockWriter,
    metrics,
    policies,
    space,
    denials,
    finder,
    content,
    pinning,
    childPins,
    recordSize
  })
  const reservations = new Reservations({ log, records, users })
  const requests = new PinRequests({ records, denials, users, policies, placements, state, pinning, accepted })
  const table = new AliasTable(records, events)
  const aliases = new Aliases({
    peerId,
    livePeers: peers.livePeers,
    isDurable: (peer) => peers.isDurable(peer) || !peers.isTrusted(peer),
    holders,
    holdings,
    content,
    users,
    records,
    table,
    requests,
    state,
    pinning,
    denials,
    policies,
    placements,
    confirmations,
    removalGate
  })
  const publishers = (): PeerId[] | 'none' => {
    const all = peerTable.members().flatMap(({ id, features }) => (features.includes('public-ipns') ? id : []))
    if (dependencies.facts.current.isPrivate || all.length === 0) return 'none'
    return coordination.writers().filter((peer) => all.includes(peer))
  }
  const owners = new Owners({ state, records, requests })
  const stores = { log, state, records, writer, removalGate, pinning, childPins, requests }
  const { unpinAfter = DEFAULT_GRACE_PERIOD } = init
  const removals = new Removals({ ...stores, policies, replacements, owners }, unpinAfter)
  const trashPeers = new TrashPeers({ ...dependencies, log, peers })
  const trash = new Trash(
    { ...stores, ipfs, trashPeers, denials, table, aliases, owners, removals, recordSize },
    { gracePeriod: unpinAfter, retention: dependencies.localTrash.retention }
  )
  const isMember = (peer: PeerId): boolean => peerTable.get(peer).liveness !== 'gone'
  const backups = new Backups({ ...dependencies, ...stores, peerId, denials, owners, table, aliases, isMember })
  return {
    confirmations,
    childPins,
    pinning,
    placements,
    replacements,
    holders,
    adder,
    requests,
    reservations,
    recentUploads: new RecentUploads(),
    reusableBlocks: new ReusableBlocks({ state, holders }),
    aliasTable: table,
    versionBases: new VersionBases({ table, records, ipfs }),
    aliases,
    edits: new AliasEdits({
      peers,
      coordination,
      removalGate,
      content,
      state,
      holders,
      adder,
      requests,
      reservations,
      records,
      table,
      aliases
    }),
    publishing: new Publishing({ records, table, aliases, ipfs, publishers }, init.ipnsLifetime),
    owners,
    removals,
    trashPeers,
    trash,
    backups,
    invitations: new Invitations({ ...dependencies, tokens, creations, log, peers, removalGate }, init.invitations)
  }
}
