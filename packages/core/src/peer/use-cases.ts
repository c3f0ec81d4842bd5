import { defaultPinOptions } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinInfo } from '@ipfs-cluster/api'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { createAccess } from '../access/create.ts'
import type { AccessParts } from '../access/create.ts'
import { createAllocation } from '../allocation/create.ts'
import type { AllocationParts } from '../allocation/create.ts'
import { pingTtl } from '../allocation/monitor/index.ts'
import { PolicySurvey } from '../allocation/policies/index.ts'
import { createContent } from '../content/create.ts'
import type { ContentParts } from '../content/create.ts'
import type { ReallocateOptions } from '../content/shards/index.ts'
import { createControllers } from '../controllers/create.ts'
import type { ControllersParts } from '../controllers/create.ts'
import { DEFAULT_RELEASE_AFTER } from '../controllers/defaults.ts'
import { createHealth } from '../health/create.ts'
import { Deadlines } from '../health/deadlines.ts'
import { isSharedCheck } from '../health/index.ts'
import type { HealthRegistry } from '../health/index.ts'
import { contentPeers } from '../members/content-peers.ts'
import { createMembers } from '../members/create.ts'
import type { MembersParts } from '../members/create.ts'
import { peerDirectory } from '../members/directory.ts'
import type { PeerDirectory } from '../members/directory.ts'
import type { Member } from '../members/member.ts'
import { withoutRemovedPeers } from '../members/metrics.ts'
import { querySize } from '../members/rpc/query-size.ts'
import { createOperations } from '../operations/create.ts'
import type { LowerParts, OperationsParts } from '../operations/create.ts'
import { releaseCheck } from '../operations/pin/confirmations.ts'
import { confirmedPins } from '../operations/pin/confirmed-pins.ts'
import type { ConfirmedPins } from '../operations/pin/confirmed-pins.ts'
import type { Pinning } from '../operations/pin/pinning.ts'
import type { ReleaseCheck } from '../tracker/index.ts'
import type { PeerComponents } from './components.ts'
import type { ClusterInit } from './defaults.ts'
import type { Cluster } from './interface.ts'
import { LocalMember } from './members/local-member.ts'
import { Members } from './members/members.ts'
import { Readiness } from './readiness.ts'
import { findWriteFailures } from '../health/writes.ts'

/** Everything that the views of a peer expose, without admission control. Only `peer` uses it. */
export interface UseCases
  extends
    Pick<
      PeerComponents,
      | 'peerId'
      | 'events'
      | 'consensus'
      | 'writer'
      | 'freshness'
      | 'metrics'
      | 'records'
      | 'facts'
      | 'peerTable'
      | 'recipients'
      | 'ipfs'
      | 'localTrash'
    >,
    AllocationParts,
    AccessParts,
    ContentParts,
    MembersParts,
    OperationsParts,
    ControllersParts {
  readonly peername: string
  readonly log: Logger
  readonly peers: PeerDirectory
  readonly local: LocalMember
  readonly members: Members
  readonly deadlines: Deadlines
  readonly policySurvey: PolicySurvey
  readonly readiness: Readiness
  readonly recoverLocal: Cluster['recoverLocal']
  readonly confirmed: ConfirmedPins
  /** See {@link querySize}. */
  readonly querySize: (cid: CID, options: AbortOptions) => Promise<number | undefined>
  /** Checks whether the pin tracker of this peer may release retained content. */
  readonly checkRelease: ReleaseCheck
}

/**
 * The second step of `createPeer`: calls the factory of each further directory. Its first parameter declares the
 * components that it uses, and the second names the directories. Starts nothing.
 */
export function createUseCases(components: PeerComponents, init: ClusterInit): UseCases {
  // `self`, `recordSize` and `reallocateLost` are the only calls from a directory to a later one.
  const self = (): Member => local
  const recordSize = (root: CID, bytes: number | undefined): void => controllers.sizes.record(root, bytes)
  const reallocateLost = async (cid: CID, options: ReallocateOptions): Promise<PeerId[]> => {
    operations.pinning.checkWritable()
    return controllers.repair.reallocateLost(cid, options)
  }

  const peers = peerDirectory(components, self, init)
  const access = createAccess(components, init)
  const content = createContent(components, { peers: contentPeers(components, peers), reallocateLost }, init)
  const allocation = createAllocation(components, { peers, holdings: content.holdings })
  const members = createMembers(components, { peers, content }, init)
  const operations = createOperations(components, { peers, allocation, access, content, members, recordSize }, init)
  const controllers = createControllers(components, { peers, allocation, content, members, operations }, init)
  const health = createHealth(components, { access, content, members, controllers })
  const { local, ...reports } = createReports(
    components,
    { peers, allocation, access, content, members, operations, controllers, health },
    init
  )

  const { peerId, logger, events, consensus, writer, freshness, records, metrics, schedulingStates } = components
  const { releaseAfter = DEFAULT_RELEASE_AFTER } = init.repair ?? {}
  return {
    peerId,
    peername: init.peername,
    events,
    consensus,
    writer,
    freshness,
    records,
    facts: components.facts,
    peerTable: components.peerTable,
    recipients: components.recipients,
    ipfs: components.ipfs,
    localTrash: components.localTrash,
    peers,
    local,
    ...access,
    ...content,
    ...allocation,
    ...members,
    ...operations,
    ...controllers,
    ...reports,
    log: logger.forComponent('cluster'),
    metrics: withoutRemovedPeers(metrics, schedulingStates),
    recoverLocal: (cid, options) => recoverLocal(operations.pinning, local, cid, options),
    querySize: (cid, options) => querySize(components, cid, options),
    confirmed: confirmedPins({
      state: consensus.state,
      confirmations: operations.confirmations,
      statuses: members.statuses
    }),
    checkRelease: releaseCheck(operations.confirmations, init.followerMode === true ? releaseAfter : undefined)
  }
}

/** Creates this peer as other members see it, and the cluster as this peer reports it. */
function createReports(
  components: PeerComponents,
  parts: LowerParts & {
    operations: OperationsParts
    controllers: ControllersParts
    health: HealthRegistry
  },
  init: ClusterInit
): Pick<UseCases, 'readiness' | 'local' | 'deadlines' | 'policySurvey' | 'members'> {
  const { peerId, logger, events, consensus, ipfs, records, facts } = components
  const {
    peers,
    allocation: { policies },
    content: { accepted, completedPins, lostPins, shards, replicas, damageReports, sampler, proofs, holdings, erasure },
    members: { trust, exclusion, removalGate },
    operations: { pinning, adder, childPins, aliasTable: aliases, owners },
    controllers: { repair, scrub, drainVerification, webhooks },
    health
  } = parts
  const { peername, openApis = [], followerMode: isFollower = false, clusterName = '', disableRepinning = true } = init
  const { member, nameOf } = peers
  const log = logger.forComponent('cluster')
  const readiness = new Readiness({ log, peerId, consensus, ipfs, records, facts, events })
  const apiUrl = (): string | undefined =>
    isFollower || readiness.waitingFor !== undefined ? undefined : init.advertiseUrl
  const deadlines = new Deadlines({ tokens: parts.access.tokens, aliases })
  const local = new LocalMember({
    ...components,
    member,
    accepted,
    // Both list content that was stored once.
    lostPins: { list: () => [...lostPins.list(), ...completedPins.list()] },
    shards,
    replicas,
    damageReports,
    sampler,
    proofs,
    removalGate,
    trust,
    health,
    deadlines,
    scrub,
    verifiedDrains: () => (isFollower ? Promise.resolve(undefined) : drainVerification.finished()),
    peername,
    openApis,
    isExposed: () => peers.isExposed(peerId),
    settings: init.comparedSettings ?? {},
    failedRepairs: () => repair.progress().failed,
    apiUrl
  })
  const shardsOf = (root: Pin, options: AbortOptions): AsyncIterable<Pin> => childPins.pinsOf(root, options)
  const policySurvey = new PolicySurvey({ policies, state: consensus.state, nameOf, shardsOf })
  const members = new Members(
    {
      ...components,
      log,
      peers,
      member,
      findWriteFailures: (options) =>
        isFollower ? Promise.resolve([]) : findWriteFailures({ adder, policies, exclusion }, options),
      holdings,
      erasure,
      pinning,
      owners,
      removalGate,
      aliases,
      repair,
      health,
      policySurvey,
      defaultPlacement: () => policies.defaultPolicy ?? pinning.withFactors(defaultPinOptions()),
      onCheckChanged: (check, previous) => events.emit('check:changed', { ...check, previous, peer: peerId }),
      onChecks: (checks) => webhooks.publisher.onChecks(checks, isSharedCheck)
    },
    {
      clusterName,
      isFollower,
      isRepinning: !disableRepinning,
      isTrashOff: !isFollower && (init.trashRetention ?? 0) === 0,
      pingTtl: pingTtl(init.monitorPingInterval)
    }
  )
  return { readiness, local, deadlines, policySurvey, members }
}

/**
 * Retries the failed operations of this peer for a pin and its child pins.
 *
 * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset
 */
async function recoverLocal(pinning: Pinning, local: Member, cid: CID, options?: AbortOptions): Promise<PinInfo> {
  for await (const childPin of pinning.childPinsOf(cid, options)) await local.recover(childPin, options)
  const info = await local.recover(cid, options)
  if (info.status === 'unpinned') await pinning.get(cid, options)
  return info
}
