/** The steps of a start that precede the modules of the peer, so that the embedded node can start while those load. */
import type { Multiaddr } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import { consensusOf } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import type { VolunteerInit } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'
import { prepareDatastore } from './datastore/prepare.ts'
import type { PreparedDatastore } from './datastore/prepare.ts'
import { hasOtherWriters, StoreGuard } from './datastore/store-guard.ts'
import type { StoreLosses } from './datastore/store-guard.ts'
import { during } from './failure.ts'
import { ipfsNodeProcess } from './ipfs-node.ts'
import type { IpfsNodeProcess } from './ipfs-node.ts'
import type { LineLog } from './log/line-log.ts'
import type { StopSignals } from './stop-signals.ts'

/** Options of `runDaemon`. */
export interface DaemonInit extends Pick<PeerConfig, 'config' | 'identity' | 'directory' | 'source'> {
  /** Text of the configuration, used to report the source of each setting. @default unknown */
  readonly document?: PeerConfig['document']
  readonly logger: LineLog
  readonly stop: StopSignals
  readonly io: Io
  /** Addresses of peers to join. */
  readonly bootstrap?: readonly Multiaddr[]
  /** Storage budget of a follower. @default none */
  readonly volunteer?: VolunteerInit | undefined
  /** An embedded node that the caller starts and stops. @default the node in the configuration, if it is enabled */
  readonly node?: IpfsNodeProcess | undefined
  /** Changes the calls to the IPFS node. @default no change */
  readonly wrapConnector?: (ipfs: IpfsConnector) => IpfsConnector
  /** Called when the peer is ready. Tasks that it creates are listed among the workers of the peer. */
  onReady?(): void
}

/** The checked directories of a peer, and its node. */
export interface Prepared {
  readonly guard: StoreGuard
  readonly losses: StoreLosses
  readonly datastore: PreparedDatastore
  /** The embedded node of the configuration, not started. Undefined if there is none, or the caller runs it. */
  readonly ownNode: IpfsNodeProcess | undefined
}

/** @throws ExitError if a directory is lost, or cannot be migrated */
export async function prepare(init: DaemonInit): Promise<Prepared> {
  const { config, identity, directory, logger, io } = init
  const log = logger.forComponent('service')
  await during('creating state manager', () => consensusOf(config))
  const guard = await during('creating datastore', () => StoreGuard.open(init))
  const losses = await during('checking the stores', async () =>
    guard.check(await hasOtherWriters(init, init.bootstrap))
  )
  if (guard.switchWarning !== undefined) log.warn(guard.switchWarning)
  const datastore = await during('creating datastore', () => prepareDatastore(init, log, init.stop))
  const { authSecret } = config.ipfsConnector.ipfshttp
  const place = { directory, owner: identity.id, env: io.env, limits: config.limits, authSecret }
  const ownNode =
    init.node === undefined && config.ipfsNode?.enabled === true
      ? ipfsNodeProcess(config.ipfsNode, place, { logger })
      : undefined
  return { guard, losses, datastore, ownNode }
}
