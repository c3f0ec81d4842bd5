import { consensusOf } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { crdt } from '@ipfs-cluster/core/consensus/crdt'
import type { CrdtConsensus } from '@ipfs-cluster/core/consensus/crdt'
import type { RaftConsensus } from '@ipfs-cluster/core/consensus/raft'
import { lockRaftDirectory, prepareDatastore, StoreGuard } from '@ipfs-cluster/daemon'
import { isDamage, levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf } from '@ipfs-cluster/runtime'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { storedAddresses } from '../known-addresses.ts'

/** The stored state of a peer that is not running. */
export interface StoppedPeer extends AsyncDisposable {
  readonly datastore: Datastore
  /** The consensus, not started. */
  readonly consensus: StoppedConsensus
  /** Prepares the pinset for reading. */
  open(): Promise<void>
  /** Must be called after the pinset was replaced: see `PreparedDatastore`. */
  readonly confirm: () => Promise<void>
}

/** Operations that both kinds of consensus support while the peer is not running. */
export type StoppedConsensus = Pick<CrdtConsensus & RaftConsensus, 'state' | 'clean' | 'replaceAll'>

/** Options of {@link openStoppedPeer}. */
export interface StoppedPeerOptions {
  /** Continue if the stored pinset cannot be read, because it will be replaced. @default false */
  ignoreMissingPinset?: boolean
  /** The operator has named the consensus, so the pinset need not be the one in use. @default false */
  isConsensusChosen?: boolean
  /** Use a larger write buffer and fewer full garbage collections, for writing a whole pinset. @default false */
  isBulkWrite?: boolean
}

const MIB = 1024 * 1024

/**
 * Options of the datastore for `isBulkWrite`. The batches of an import are short-lived, so few wait for a full
 * collection.
 */
const BULK_WRITE = { writeBufferSize: 64 * MIB, maxNativeGarbage: 128 * MIB }

const UNFINISHED_JOIN =
  'the pinset can lack pins or contain removed ones, because the peer was stopped while it was catching up. ' +
  'Start the peer to let it finish'

// Hooks are not needed: the peer compares its whole pinset with its IPFS node when it starts.
const NO_HOOKS = { onPut: (): void => {}, onDelete: (): void => {} }

/** Opens the state of a peer. The directory must be locked. */
export async function openStoppedPeer(
  loaded: PeerConfig,
  logger: ComponentLogger,
  options?: StoppedPeerOptions
): Promise<StoppedPeer> {
  if (consensusOf(loaded.config) === 'raft') return openStoppedRaft(loaded, logger, options)
  const { consensus, datastore, ...peer } = await openStoppedCrdt(loaded, logger, options)
  const open = async (): Promise<void> => {
    await consensus.start()
    if (consensus.set.isJoining) logger.forComponent('service').warn(UNFINISHED_JOIN)
  }
  return { ...peer, consensus, datastore, open }
}

/** Like {@link openStoppedPeer}, for a peer with the CRDT consensus. */
export async function openStoppedCrdt(
  loaded: PeerConfig,
  logger: ComponentLogger,
  options?: StoppedPeerOptions
): Promise<Omit<StoppedPeer, 'open'> & { readonly consensus: CrdtConsensus }> {
  const { datastore, confirm } = await openDatastore(loaded, logger, options)
  const { config, identity } = loaded
  const { datastoreNamespace, history } = config.consensus.crdt ?? {}
  const consensus = crdt({ datastoreNamespace, history, followerMode: config.cluster.followerMode })({
    peerId: identity.id,
    datastore,
    logger,
    hooks: NO_HOOKS
  })
  return {
    datastore,
    consensus,
    confirm,
    [Symbol.asyncDispose]: async () => {
      await consensus.stop()
      await datastore.close()
    }
  }
}

/** Like {@link openStoppedPeer}, for a peer with the Raft consensus. Its pinset is already open. */
export async function openStoppedRaft(
  loaded: PeerConfig,
  logger: ComponentLogger,
  options?: StoppedPeerOptions
): Promise<StoppedPeer & { readonly consensus: RaftConsensus }> {
  // Few peers use Raft, and loading it would take a tenth of the startup time of a short command.
  const { raft, raftInitFromConfig } = await import('@ipfs-cluster/core/consensus/raft')
  const { parsePeerstore } = await import('@ipfs-cluster/core/network')
  const { config, identity, directory } = loaded
  const log = logger.forComponent('service')
  const addresses = await storedAddresses(loaded, ({ message }) => log.warn(`${message}. Using only its valid lines`))
  const importPeerset = parsePeerstore(addresses).map(({ peer }) => peer)
  const init = { ...raftInitFromConfig(config.consensus.raft, { directory: directory.path }), importPeerset }
  const { datastore, confirm } = await openDatastore(loaded, logger, options)
  const consensus = raft(init)({ peerId: identity.id, datastore, logger, hooks: NO_HOOKS })
  let lock: AsyncDisposable | undefined
  const close = (): Promise<void> => datastore.close().finally(() => lock?.[Symbol.asyncDispose]())
  try {
    lock = await lockRaftDirectory(loaded)
    await consensus.open()
  } catch (err) {
    if (!isDamage(err) || options?.ignoreMissingPinset !== true) {
      await close()
      throw err
    }
    log.warn(messageOf(err))
  }
  return { datastore, consensus, confirm, open: async () => {}, [Symbol.asyncDispose]: close }
}

async function openDatastore(
  loaded: PeerConfig,
  logger: ComponentLogger,
  options: StoppedPeerOptions = {}
): Promise<Pick<StoppedPeer, 'datastore' | 'confirm'>> {
  const log = logger.forComponent('service')
  const guard = await StoreGuard.open(loaded)
  if (options.ignoreMissingPinset !== true) await guard.checkPresent(options.isConsensusChosen)
  const { location, missing, confirm } = await prepareDatastore(loaded, log)
  if (missing !== undefined && options.ignoreMissingPinset !== true) throw missing
  if (missing !== undefined) log.warn(missing.message)
  const datastore = levelDatastore({ location, ...(options.isBulkWrite === true && BULK_WRITE) })
  await datastore.open()
  if (options.ignoreMissingPinset !== true) return { datastore, confirm }
  return { datastore, confirm: () => confirm().then(() => guard.forgetPinset()) }
}
