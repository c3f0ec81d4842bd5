import { levelDatastore, memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { PeerId } from '@ipfs-cluster/api'
import { limitedLogger, nullLogger } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { replacedIfDamaged } from '../consensus/crdt/datastore-recovery.ts'
import type { Network } from '../network/index.ts'
import { Records, recordsTopic } from '../records/index.ts'
import { DEFAULT_GRACE_PERIOD } from '../requests/index.ts'
import type { PeerInit } from './init.ts'

/** Bytes. Smaller than those of the pinset, because most clusters have few records. */
const BUFFERS = { cacheSize: 8 * 2 ** 20, writeBufferSize: 2 * 2 ** 20 }

const RECOVERY =
  'Tokens are rejected until another peer supplies the records, or until you run "ipfs-cluster-ctl records import"'

interface RecordsSetupComponents {
  /** The datastore of the pinset. */
  datastore: Datastore
  network: Network | undefined
  isTrusted: (peer: PeerId) => boolean
  checkWritable: () => void
}

/** Creates the replica of the records. `store` opens its database, if it has its own. A follower gets an empty replica. */
export function recordsSetup(
  { cluster, connections, overrides, recordsLocation: location, logger = nullLogger }: PeerInit,
  { datastore: shared, network, isTrusted, checkWritable }: RecordsSetupComponents
): { records: Records; store: Startable } {
  if (cluster.followerMode === true) {
    const datastore = memoryDatastore()
    return { records: new Records({ datastore, logger, checkWritable }), store: datastore }
  }
  const peers = network && {
    network,
    isTrusted,
    topic: network.pubsub.topic(recordsTopic(connections?.clusterName ?? ''))
  }
  const gracePeriod = cluster.unpinAfter ?? DEFAULT_GRACE_PERIOD
  if (location === undefined || overrides?.datastore !== undefined) {
    return { records: new Records({ datastore: shared, logger, peers, gracePeriod }), store: {} }
  }
  const log = logger.forComponent('records')
  const damageLog = limitedLogger(log, 1, () => performance.now())
  const onDamage = ({ message }: Error): void =>
    damageLog.error(`${message}. Restart the peer to fetch the records again`)
  const datastore = levelDatastore({ location, onDamage, ...BUFFERS })
  // The intact part of a damaged store is not used, because it could have a token without its revocation.
  const store = replacedIfDamaged(datastore, location, log, RECOVERY)
  return { records: new Records({ datastore, logger, peers, gracePeriod }), store }
}
