import { readFile, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { PeerId } from '@ipfs-cluster/api'
import { FileMark, findDamage, levelDatastore, memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { DEFAULT_REPAIR_INTERVAL } from '@ipfs-cluster/merkle-crdt'
import { messageOf, nullLogger, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { moveAside, replacedIfDamaged } from '../consensus/crdt/datastore-recovery.ts'
import { CHECK_SHARE } from '../consensus/crdt/defaults.ts'
import { MARK_SIZE, Records, recordsTopic } from '../consensus/records/index.ts'
import type { RecordsComponents } from '../consensus/records/index.ts'
import type { Network } from '../network/index.ts'
import { DEFAULT_GRACE_PERIOD } from '../operations/pin/defaults.ts'
import type { PeerInit } from './init.ts'
import { protocolScope } from './defaults.ts'

/** The buffer sizes in bytes. They are smaller than for the pinset, because most clusters store few records. */
const BUFFERS = { cacheSize: 8 * 2 ** 20, writeBufferSize: 2 * 2 ** 20 }

const RECOVERY = 'Fetching the records from other peers'

/**
 * File that makes the next start discard the database. It is inside the database directory, so that it cannot affect a
 * restored directory.
 */
const DAMAGE_FILE = 'DAMAGED'

interface RecordsSetupComponents {
  /** The datastore of the pinset. */
  datastore: Datastore
  network: Network | undefined
  isTrusted: (peer: PeerId) => boolean
  isMember: (peer: PeerId) => boolean
  checkWritable: () => void
  facts: NonNullable<RecordsComponents['facts']>
}

interface RecordsSetup {
  records: Records
  /** Opens the database of the records, if they have their own. */
  store: Startable
}

/** Creates the replica of the records. A follower gets an empty replica. */
export function recordsSetup(
  {
    cluster,
    connections,
    raft,
    crdt,
    overrides,
    recordsHistory,
    recordsLocation: location,
    logger = nullLogger
  }: PeerInit,
  { datastore: shared, network, isTrusted, isMember, checkWritable, facts }: RecordsSetupComponents
): RecordsSetup {
  if (cluster.followerMode === true) {
    const datastore = memoryDatastore()
    return { records: new Records({ datastore, logger, checkWritable }), store: datastore }
  }
  const peers = network && {
    network,
    isTrusted,
    scope: raft === undefined ? protocolScope(connections?.clusterName) : undefined,
    topic: network.pubsub.topic(recordsTopic(connections?.clusterName ?? ''))
  }
  const gracePeriod = cluster.unpinAfter ?? DEFAULT_GRACE_PERIOD
  const history = recordsHistory ?? crdt?.history
  if (location === undefined || overrides?.datastore !== undefined) {
    return {
      records: new Records({ datastore: shared, logger, peers, gracePeriod, history, isMember, facts }),
      store: {}
    }
  }
  const interval = crdt?.repairInterval ?? DEFAULT_REPAIR_INTERVAL
  return inOwnDatabase(location, interval, { logger, peers, gracePeriod, history, isMember, facts })
}

/** @param interval - milliseconds between two checks of the files; 0 disables the checks */
function inOwnDatabase(
  location: string,
  interval: number,
  components: Omit<RecordsComponents, 'datastore'>
): RecordsSetup {
  const log = components.logger.forComponent('records')
  let isInUse = false
  const onDamage = (reason: string): void => {
    if (!isInUse) return
    isInUse = false
    records.onDamage()
    log.error(`${reason}. Restart the peer to fetch the records again`)
  }
  const datastore = levelDatastore({ location, onDamage: ({ message }) => onDamage(message), ...BUFFERS })
  const mark = new FileMark(`${resolve(location)}.heads`, MARK_SIZE)
  const damageFile = join(location, DAMAGE_FILE)
  let marking: Promise<void> | undefined
  const discard = async (reason: string): Promise<void> => {
    await moveAside(location, log, `${reason}. ${RECOVERY}`)
    await rm(damageFile, { force: true })
  }
  const records = new Records({
    ...components,
    datastore,
    mark,
    onBaseDamage: (reason) => {
      onDamage(reason)
      marking = writeFile(damageFile, reason, { flush: true }).catch((err: unknown) =>
        log.error(`could not mark the records as damaged: ${messageOf(err)}. Delete ${location} before the next start`)
      )
    },
    discardStore: async (reason) => {
      await datastore.close()
      await discard(reason)
      await datastore.open()
    }
  })
  // The files are checked periodically, because LevelDB reads damaged bytes as data.
  const check = new RepeatingTask({
    name: 'records-check',
    interval,
    delay: interval,
    run: async (signal) => {
      const damage = await findDamage(location, { signal, share: CHECK_SHARE })
      if (damage !== undefined) onDamage(`the datastore ${location} is damaged: ${damage}`)
    },
    onError: (err) => log.error(`could not check the files of the records: ${messageOf(err)}`)
  })
  const store: Startable = {
    // The intact part of a damaged store is not used, because it could contain a token without its revocation.
    start: async (options) => {
      const reason = await readFile(damageFile, 'utf8').catch(() => undefined)
      if (reason !== undefined) await discard(reason)
      await replacedIfDamaged(datastore, location, log, RECOVERY).start?.(options)
    },
    afterStart: () => {
      isInUse = true
      if (interval > 0) check.start()
    },
    stop: async () => {
      await check.stop()
      await marking
      isInUse = false
      mark.close()
      await datastore.close()
    }
  }
  return { records, store }
}
