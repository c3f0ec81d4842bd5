import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import type { Consensus, Freshness } from '../consensus/index.ts'
import type { Capacity } from '../ipfs/index.ts'
import { legacyControllers } from '../legacy/controllers.ts'
import type { LowerParts, OperationsDependencies, OperationsParts } from '../operations/create.ts'
import type { PinTracker } from '../tracker/index.ts'
import { acceptedLossController } from './accepted-losses.ts'
import { aliasController, aliasLookupController, removedVersionController } from './aliases.ts'
import { DEFAULT_PIN_RECOVER_INTERVAL, DEFAULT_RELEASE_AFTER, DEFAULT_STATE_SYNC_INTERVAL } from './defaults.ts'
import { ipnsPublishingController, ipnsSigningController } from './ipns.ts'
import { Repair } from './placement/index.ts'
import type { RepairInit } from './placement/index.ts'
import { memberCalls } from './placement/member-calls.ts'
import { expiryController } from './retention/expiry.ts'
import { orphanedShardsController, recentShardsController } from './retention/orphaned-shards.ts'
import { pinRequestController, releaseController } from './retention/pin-requests.ts'
import type { ProvisionalPins } from './retention/provisional-pins.ts'
import { replacementController } from './retention/replacements.ts'
import { trashController } from './retention/trash.ts'
import { unusedShardsController } from './retention/unused-shards.ts'
import { ControllerRuntime } from './runtime/index.ts'
import { DrainVerification } from './drain-verification.ts'
import { Scrub } from './scrub.ts'
import { Sizes } from './sizes/index.ts'
import { shardPolicyController, Transitions } from './transitions/index.ts'
import { remoteWebhookPeer, Webhooks } from './webhooks/index.ts'
import type { Senders } from './webhooks/interface.ts'

export interface ControllersDependencies extends Omit<OperationsDependencies, 'adder' | 'blockWriter'> {
  datastore: Datastore
  consensus: Consensus
  freshness: Freshness
  tracker: Pick<PinTracker, 'recoverAll'>
  blockWriter: ProvisionalPins
  capacity: Pick<Capacity, 'reclaimsTrash'>
}

/** See `ClusterInit`. */
export interface ControllersInit extends RepairInit {
  followerMode?: boolean
  stateSyncInterval?: number
  pinRecoverInterval?: number
}

/** Reconciles the cluster with the intent in the replicated stores. */
export interface ControllersParts {
  readonly runtime: ControllerRuntime
  readonly drainVerification: Pick<DrainVerification, 'finished'>
  readonly scrub: Pick<Scrub, 'isEnabled' | 'isOverdue'>
  readonly repair: Repair
  readonly sizes: Sizes
  readonly transitions: Transitions
  readonly webhooks: Webhooks
  /** Periodic work without keys. Starts when the peer is ready. */
  readonly tasks: readonly Startable[]
}

/** Registers all controllers. A new controller needs its own file, and one `runtime.add` here. */
export function createControllers(
  dependencies: ControllersDependencies,
  { peers, allocation, content, members, operations }: Omit<LowerParts, 'access'> & { operations: OperationsParts },
  init: ControllersInit
): ControllersParts {
  const { logger, events, datastore, ipfs, consensus, writer, freshness, records } = dependencies
  const {
    metrics,
    tracker,
    facts,
    peerTable,
    schedulingStates,
    blockWriter: provisionalPins,
    extensionRpc
  } = dependencies
  const { policies, space, allocator } = allocation
  const { holdings, finder, replicas, proofs, losses, damaged } = content
  const { coordination, statuses, trust, removalGate } = members
  const { removals, placements, publishing } = operations
  const { confirmations, childPins, pinning, replacements, adder, requests, aliases, aliasTable: table } = operations
  const { followerMode: isFollower = false, stateSyncInterval: interval = DEFAULT_STATE_SYNC_INTERVAL } = init
  const { releaseAfter = DEFAULT_RELEASE_AFTER, scrubInterval } = init.repair ?? {}
  const { peerId } = peers
  const { state } = consensus
  const log = logger.forComponent('cluster')

  const runtime = new ControllerRuntime(
    { log, state, events, freshness, facts, coordination },
    { interval, isFollower }
  )
  const sizes = new Sizes(
    { log, peerId, events, consensus, records, requests, ipfs, statuses, freshness, coordination, peerTable, holdings },
    init
  )
  const transitions = new Transitions(
    { log, state, records, policies, pinning, placements, adder, sizes, confirmations, coordination },
    interval
  )
  const scrub = new Scrub({ log, peerId, state, ipfs, replicas, damaged, datastore }, { interval: scrubInterval })

  const drainVerification = new DrainVerification({ peerId, state, events, proofs, schedulingStates, facts, datastore })

  runtime.add(expiryController({ log, state, removals }))
  runtime.add(replacementController({ log, state, events, replacements, confirmations, removals }))
  runtime.add(pinRequestController({ ...operations, state, records, writer, events, removalGate }))
  runtime.add(releaseController({ ...operations, state, records, writer, events, removalGate }))
  runtime.add(unusedShardsController({ state, childPins, confirmations, removalGate }, releaseAfter))
  runtime.add(orphanedShardsController({ peerId, state, coordination, peerTable, childPins, removalGate }))
  runtime.add(recentShardsController(pinning.recentShards))
  runtime.add(provisionalPins)
  runtime.add(trashController({ ...dependencies, log }))
  runtime.add(transitions)
  runtime.add(shardPolicyController({ state, policies, childPins }, interval))
  runtime.add(aliasController({ table, aliases }))
  runtime.add(aliasLookupController({ records, table, aliases, pinning }))
  runtime.add(removedVersionController({ records, table, requests, removalGate }))
  runtime.add(ipnsSigningController({ peerId, records, table, publishing, removalGate }))
  runtime.add(ipnsPublishingController({ peerId, records, table, publishing, removalGate }))
  runtime.add(sizes.controller)
  runtime.add(sizes.survey)
  runtime.add(scrub)
  runtime.add(
    acceptedLossController({ log, events, records, losses, damaged, ipfs, tracker, holdings, peerTable, coordination })
  )
  runtime.add(drainVerification)
  for (const each of legacyControllers({ datastore, state, writer, records, ipfs, replacements })) runtime.add(each)

  // This registers `repair`, `moves`, `supplements`, `shard-placement`, `failed-replicas` and `drains`, which pass
  // keys to each other.
  const repair = new Repair(
    {
      ...memberCalls({ peers, consensus, metrics, trust, finder }),
      peerTable,
      facts,
      logger,
      runtime,
      consensus,
      writer,
      withFactors: (pin) => pinning.withFactors(pin),
      coordination,
      allocator,
      groupsOf: allocation.groupsOf,
      policies,
      space,
      sizes,
      schedulingStates,
      removalGate,
      holdings
    },
    init
  )
  const senders: Senders = {
    connected: () => peerTable.connectedWith('webhooks').map(({ id }) => id),
    live: () => coordination.writers(),
    remote: (peer) => remoteWebhookPeer(extensionRpc, peer)
  }
  const webhooks = new Webhooks({
    log,
    peerId,
    datastore,
    state,
    records,
    events,
    confirmations,
    aliases: table,
    senders
  })
  const recovery = new RepeatingTask({
    name: 'pin-recovery',
    interval: init.pinRecoverInterval ?? DEFAULT_PIN_RECOVER_INTERVAL,
    isScan: true,
    async run(signal) {
      for await (const _ of tracker.recoverAll({ signal, isAutomatic: true })) signal.throwIfAborted()
    },
    onError: (err) => log.error(messageOf(err))
  })
  return {
    runtime,
    repair,
    scrub,
    drainVerification,
    sizes,
    transitions,
    webhooks,
    tasks: [recovery, scrub, ...(isFollower ? [] : [repair])]
  }
}
