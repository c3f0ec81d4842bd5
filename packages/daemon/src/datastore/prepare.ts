import { access, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, shellWord } from '@ipfs-cluster/api'
import { lockHolder, withLeveldb, writeFileAtomic } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { messageOf, readUserText } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { findDatastore, goFilesIn } from './find.ts'
import type { FoundDatastore, GoDatastore } from './find.ts'
import {
  checkCurrent,
  findReopened,
  isMarked,
  leveldbSetting,
  markOutdated,
  readFormerEngine,
  removeMarker,
  saveFormerEngine
} from './former-engine.ts'
import { migrateDatastore, moveDatabase } from './migrate.ts'

const SERVICE = 'ipfs-cluster-service'

/**
 * The marker file in a datastore that was created without the pinset of a Go peer. It is written once the datastore
 * contains a pinset.
 */
const COMPLETE = 'PINSET-COMPLETE'

/** The parts of a configuration that locate a datastore. */
type DatastoreContext = Pick<PeerConfig, 'config' | 'directory' | 'source'>

/** A datastore that is ready to be opened. */
export interface PreparedDatastore {
  /** Directory of the LevelDB database. */
  readonly location: string
  /** Why the pinset of a Go peer could not be migrated; absent if nothing is missing. */
  readonly missing?: ClusterError
  /** Must be called once the datastore contains a pinset. Until then, each start retries the migration. */
  readonly confirm: () => Promise<void>
}

/**
 * Finds the datastore of a peer. Migrates the data of a Go peer in another engine to LevelDB, and updates service.json.
 * The directory of the peer must be locked.
 *
 * @throws ConfigError if the configuration names no engine, or several; ClusterError `ERR_DATASTORE_LOCKED` while a Go
 *   peer is running, `ERR_DATASTORE_FULL` if there is no space for the copy, `ERR_DATASTORE_OUTDATED` if a Go
 *   peer has used another datastore since the migration
 */
export async function prepareDatastore(
  context: DatastoreContext,
  log: Logger,
  options: AbortOptions = {}
): Promise<PreparedDatastore> {
  const found = await findDatastore(context)
  const { location, named } = found
  const provisional = `${location}.incomplete`
  const isMoved = found.mustMigrate && (await moveIntoPlace(provisional, location))
  await checkCurrent(context, isMoved ? { ...found, exists: true } : found)
  for (const path of found.unused) log.info(`${path} is not used: the configuration selects a different datastore`)
  if (context.config.cluster.followerMode) await warnIfReopened(found, context, log)
  if (found.mustMigrate && named !== undefined && !isMoved) {
    const missing = await migrate(named, found, context, log, options)
    const confirm = async (): Promise<void> => {
      await saveFormerEngine(context.directory, provisional, named)
      await writeFile(join(provisional, COMPLETE), '')
      // Only the next start moves the database to where the Go release could open it.
      if (!context.config.cluster.followerMode) await mark(named, found, log)
    }
    if (missing !== undefined) return { location: provisional, missing, confirm }
  }
  await retireFormerEngine(found, context, log)
  log.info('Datastore backend: leveldb')
  return { location, confirm: async () => {} }
}

async function warnIfReopened(found: FoundDatastore, { directory }: DatastoreContext, log: Logger): Promise<void> {
  const reopened = await findReopened(directory, found)
  if (reopened === undefined) return
  log.warn(
    `the Go release has used ${reopened.location} after the migration. This follower continues with ` +
      `${found.location}, and fetches the changes since then from its trusted peers`
  )
}

/** @returns true if a provisional datastore now contains a pinset, and was moved to its final place */
async function moveIntoPlace(provisional: string, location: string): Promise<boolean> {
  try {
    await access(join(provisional, COMPLETE))
  } catch {
    return false
  }
  await moveDatabase(provisional, location)
  return true
}

/** @returns the error if the datastore cannot be read */
async function migrate(
  from: GoDatastore,
  { location }: FoundDatastore,
  { directory }: DatastoreContext,
  log: Logger,
  options: AbortOptions
): Promise<ClusterError | undefined> {
  // Pebble locks a file, Badger the directory, so both are checked.
  const holder = (await lockHolder(join(from.location, 'LOCK'))) ?? (await lockHolder(from.location))
  if (holder !== undefined) {
    throw new ClusterError('ERR_DATASTORE_LOCKED', `the datastore ${from.location} is in use by ${holder}`)
  }
  if (await isMarked(from)) {
    log.warn(
      `${location} is missing, and ${from.location} lacks all changes since the first migration. Unless another ` +
        'peer has them, restore a backup with "ipfs-cluster-ctl backup restore FILE"'
    )
    await removeMarker(from)
  }
  try {
    await migrateDatastore(from, location, directory, log, options)
    return undefined
  } catch (err) {
    if (!(err instanceof Error) || err.name !== 'UnreadableDatastoreError') throw err
    const peer = `${SERVICE} -c ${shellWord(directory.path)}`
    const dump = join(directory.path, 'pinset.json')
    return new ClusterError(
      'ERR_DATASTORE_UNREADABLE',
      `cannot read the ${from.engine} datastore of a Go peer, ${from.location}: ${err.message}. If no other ` +
        `peer has the pinset, run "${peer} state export -f ${shellWord(dump)}" with the Go release, then "${peer} state ` +
        `import -f ${shellWord(dump)}" with this release`,
      { cause: err }
    )
  }
}

/** Makes the Go release either continue with the LevelDB database, or refuse to start. */
async function retireFormerEngine(found: FoundDatastore, context: DatastoreContext, log: Logger): Promise<void> {
  const { config, directory } = context
  const { named, location } = found
  const recorded = await readFormerEngine(directory, location)
  const former = named ?? recorded
  if (former === undefined) return
  // The operator may have deleted a datastore that the configuration no longer names.
  if (named === undefined && (await goFilesIn(former.location)).length === 0) return
  // The datastore of a follower is not marked as outdated. A Go follower catches up from any datastore, and its
  // operator cannot change the published configuration.
  if (!config.cluster.followerMode) await mark(former, found, log)
  const wasUpdated = recorded?.isConfigUpdated ?? false
  const isUpdated = named !== undefined && (await selectLeveldb(named, found, wasUpdated, context, log))
  await saveFormerEngine(directory, location, { ...former, isConfigUpdated: wasUpdated || isUpdated })
}

async function mark(former: GoDatastore, { directory: folder }: FoundDatastore, log: Logger): Promise<void> {
  try {
    await markOutdated(former, folder)
  } catch (err) {
    log.warn(
      `cannot mark ${former.location} as outdated: ${messageOf(err)}. The Go release would start there without the ` +
        `latest pins. Before a rollback, set ${leveldbSetting(folder)} in the configuration`
    )
  }
}

/**
 * Writes LevelDB into service.json, so that a Go peer in this directory continues with the same data. Does so only
 * once, because a deployment tool would otherwise restore the file and restart the peer in each of its runs.
 *
 * @returns true if the file was changed
 */
async function selectLeveldb(
  { engine }: GoDatastore,
  { directory: folder, location }: FoundDatastore,
  wasUpdated: boolean,
  { config, directory: { service }, source }: DatastoreContext,
  log: Logger
): Promise<boolean> {
  const setting = leveldbSetting(folder)
  if (source !== undefined && source !== '') {
    const rollback = config.cluster.followerMode ? '' : `. Before a rollback to the Go release, set ${setting} there`
    log.info(
      `the remote configuration selects the datastore ${engine}: using LevelDB in ${location} instead${rollback}`
    )
    return false
  }
  if (wasUpdated) {
    log.warn(
      `${service} selects the outdated datastore ${engine} again, probably from a template. Using LevelDB in ` +
        `${location}. Before a rollback to the Go release, set ${setting} in the file and its template`
    )
    return false
  }
  try {
    const { mode } = await stat(service)
    await writeFileAtomic(service, withLeveldb(await readUserText(service), folder), mode & 0o777)
    log.info(
      `changed the datastore in ${service} from ${engine} to leveldb, which the Go release also supports. If a ` +
        `template generates the file, set ${setting} there too`
    )
    return true
  } catch (err) {
    log.warn(
      `cannot change the datastore in ${service} from ${engine} to leveldb: ${messageOf(err)}. Using LevelDB ` +
        `in ${location}. Set ${setting} in the configuration before a rollback to the Go release`
    )
    return false
  }
}
