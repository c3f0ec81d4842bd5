/**
 * The chain around the IPFS connector. A call of the pin tracker passes through each layer, from the first to the last:
 *
 * 1. `trackerCalls` applies the features that concern a whole pin: privacy, the trash, a volunteer's share, the base of
 *    an alias version, and quotas.
 * 2. `DamageGuard` keeps known damage out of new pins and uploads, and records the damage that a call reveals.
 * 3. `Capacity` enforces the storage limit, and detects a full disk.
 * 4. `NodeWatch` observes the calls, and probes a node whose calls fail or hang.
 * 5. `distrustUnknownDamage` makes a bucket count as unreadable while it has damage that is not on record.
 * 6. The connector calls the node.
 *
 * All other components enter at the second layer. Only this file sees the layers below it, so no call bypasses the
 * damage guard.
 */
import type { Pin } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { DamageGuard, DamageRecord, distrustUnknownDamage } from '../content/verify/index.ts'
import type { AcceptedLosses } from '../content/verify/index.ts'
import { Capacity, ipfsHttp, NodeWatch } from '../ipfs/index.ts'
import type { IpfsConnector } from '../ipfs/index.ts'
import { exposedNode } from '../members/trust/exclusion.ts'
import type { Facts } from '../members/trust/facts.ts'
import { isMoving } from '../state/index.ts'
import type { PinState } from '../state/index.ts'
import type { PinTrackerComponents } from '../tracker/index.ts'
import type { LocalTrash } from '../tracker/trash/local-trash.ts'
import type { Share } from '../tracker/volunteer/index.ts'
import type { PeerInit } from './init.ts'
import type { UseCases } from './use-cases.ts'
import { reads } from './views/bound-methods.ts'

export interface ChainComponents {
  state: PinState
  datastore: Datastore
  losses: AcceptedLosses
  /** The trash unpins through the chain, so it is created later. */
  localTrash: () => Pick<LocalTrash, 'get' | 'usage'>
  triggerInformers: () => void
  /** Called when the node can store content again. */
  onRecovery: () => void
}

/** The guarded connector, and the state of its layers without their own connectors. */
export interface ConnectorChain {
  ipfs: IpfsConnector
  damaged: DamageRecord
  capacity: Omit<Capacity, 'ipfs'>
  nodeWatch: Omit<NodeWatch, 'ipfs'>
  connector: Startable
}

/** Creates the layers from the connector up to the damage guard. */
export function createConnectorChain(init: PeerInit, components: ChainComponents): ConnectorChain {
  const { peerId, logger = nullLogger, metrics, tracer, overrides = {}, nodeChannel } = init
  const { state, datastore, losses, localTrash, triggerInformers, onRecovery } = components
  const log = logger.forComponent('ipfshttp')
  const onChange = (canStore: boolean): void => {
    triggerInformers()
    if (!canStore) return
    damaged.recheckAll()
    onRecovery()
  }
  const create = overrides.ipfs ?? ipfsHttp(init.ipfsHttp)
  const connector = create({ logger, metrics, tracer, triggerInformers, nodeChannel })
  const nodeWatch: NodeWatch = new NodeWatch(
    {
      log,
      ipfs: distrustUnknownDamage(connector, (block) => damaged.hasBlock(block)),
      isFull: () => capacity.fullReason !== undefined,
      onChange: (pinning) => onChange(pinning === 'ok')
    },
    { isEmbedded: init.limits?.isEmbedded, secret: init.connections?.privateKey.raw }
  )
  const capacity: Capacity = new Capacity(
    { log, ipfs: nodeWatch.ipfs, onChange: (isFull) => onChange(!isFull), trashBytes: () => localTrash().usage.bytes },
    init.limits
  )
  const damaged: DamageRecord = new DamageRecord({
    losses,
    logger,
    peerId,
    state,
    datastore,
    ipfs: capacity.ipfs,
    localTrash: { get: (key) => localTrash().get(key) }
  })
  damaged.events.on('damage', () => nodeWatch.suspect())
  const { ipfs } = new DamageGuard(capacity.ipfs, damaged)
  return { ipfs, damaged, capacity, nodeWatch, connector }
}

export interface TrackerCallsComponents {
  /** The guarded connector. */
  ipfs: IpfsConnector
  facts: Pick<Facts, 'current'>
  localTrash: Pick<LocalTrash, 'beforePin' | 'discard'>
  share: Pick<Share, 'pin' | 'unpin'> | undefined
  useCases: () => Pick<UseCases, 'checkPinnable' | 'proofs' | 'versionBases' | 'sizes' | 'lostPins'>
}

/** Creates the first layer, which only the pin tracker calls. */
export function trackerCalls(
  { ipfsNetwork, tracer }: PeerInit,
  { ipfs, facts, localTrash, share, useCases }: TrackerCallsComponents
): PinTrackerComponents['ipfs'] {
  const pin: IpfsConnector['pin'] = async (pinned: Pin, options = {}) => {
    const { checkPinnable, proofs, versionBases, sizes } = useCases()
    if (facts.current.isPrivate && ipfsNetwork === 'public') throw exposedNode()
    await checkPinnable(pinned, options)
    await localTrash.beforePin(pinned, options)
    if (share !== undefined) return share.pin(pinned, options)
    // Only the fetch of a moving pin counts as a proof. Any other pin can be stored for a long time before a release
    // depends on it.
    const onFetchedAll = (): void => (isMoving(pinned) ? proofs.onFetched(pinned.cid) : undefined)
    await versionBases.pin(pinned, { ...options, onFetchedAll }, (each) => sizes.fetch(pinned, each))
  }
  const unpin: IpfsConnector['unpin'] = async (cid, options) => {
    if (share !== undefined) return share.unpin(cid, options)
    let wasAbsent = false
    await localTrash.discard(cid, { ...options, onAbsent: () => (wasAbsent = true) })
    useCases().lostPins.onUnpinned(cid, wasAbsent)
  }
  // The pin queue is shared, so its calls are not part of the request that happens to advance it.
  const untraced = <T>(call: () => Promise<T>): Promise<T> => tracer?.detach(call) ?? call()
  return {
    ...reads(ipfs, 'pinStatus', 'findPins', 'pins', 'ready', 'getBlock'),
    pin: (pinned, options) => untraced(() => pin(pinned, options)),
    unpin: (cid, options) => untraced(() => unpin(cid, options))
  }
}
