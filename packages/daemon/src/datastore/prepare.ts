import { access, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { lockHolder, withLeveldb, writeFileAtomic } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { findDatastore } from './find.ts'
import type { FoundDatastore, GoDatastore } from './find.ts'
import { migrateDatastore, moveDatabase } from './migrate.ts'

const SERVICE = 'ipfs-cluster-service'

/** Marker file in a datastore that was created without the pinset of a Go peer, written once it has a pinset. */
const COMPLETE = 'PINSET-COMPLETE'

/** The parts of a configuration that locate a datastore. */
type DatastoreContext = Pick<PeerConfig, 'config' | 'directory' | 'source'>

/** A datastore that is ready to be opened. */
export interface PreparedDatastore {
  /** Directory of the LevelDB database. */
  readonly location: string
  /** Why the pinset of a Go peer could not be migrated; absent if nothing is missing. */
  readonly missing?: ClusterError
  /** Must be called when the datastore has a pinset. Until then, each start retries the migration. */
  readonly confirm: () => Promise<void>
}

/**
 * Finds the datastore of a peer. Migrates the data of a Go peer in another engine to LevelDB, and updates service.json.
 * The directory of the peer must be locked.
 *
 * @throws ConfigError if the configuration names no engine, or several; ClusterError `ERR_DATASTORE_LOCKED` while a Go
 *   peer is running, `ERR_DATASTORE_FULL` if there is no space for the copy
 */
export async function prepareDatastore(
  context: DatastoreContext,
  log: Logger,
  options: AbortOptions = {}
): Promise<PreparedDatastore> {
  const found = await findDatastore(context)
  const { location, named } = found
  for (const path of found.unused) log.info(`${path} is not used: the configuration selects a different datastore`)
  const provisional = `${location}.incomplete`
  if (found.mustMigrate && named !== undefined && !(await moveIntoPlace(provisional, location))) {
    const missing = await migrate(named, found, context, log, options)
    if (missing !== undefined) {
      return { location: provisional, missing, confirm: () => writeFile(join(provisional, COMPLETE), '') }
    }
  }
  if (named !== undefined) await renameEngine(named, found, context, log)
  log.info('Datastore backend: leveldb')
  return { location, confirm: async () => {} }
}

/** @returns true if a provisional datastore has a pinset by now, and was moved to its final place */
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
  // Pebble locks a file, Badger the directory.
  const holder = (await lockHolder(join(from.location, 'LOCK'))) ?? (await lockHolder(from.location))
  if (holder !== undefined) {
    throw new ClusterError('ERR_DATASTORE_LOCKED', `the datastore ${from.location} is in use by ${holder}`)
  }
  try {
    await migrateDatastore(from, location, log, options)
    return undefined
  } catch (err) {
    if (!(err instanceof Error) || err.name !== 'UnreadableDatastoreError') throw err
    const [peer, dump] = [`${SERVICE} -c ${directory.path}`, join(directory.path, 'pinset.json')]
    return new ClusterError(
      'ERR_DATASTORE_UNREADABLE',
      `cannot read the ${from.engine} datastore of a Go peer, ${from.location}: ${err.message}. If no other ` +
        `peer has the pinset, run "${peer} state export -f ${dump}" with the Go release, then "${peer} state ` +
        `import -f ${dump}" with this release`,
      { cause: err }
    )
  }
}

/** Writes LevelDB into service.json, so that a Go peer in this directory continues with the same data. */
async function renameEngine(
  { engine }: GoDatastore,
  { directory: datastore, location }: FoundDatastore,
  { directory: { service }, source }: DatastoreContext,
  log: Logger
): Promise<void> {
  if (source !== undefined && source !== '') {
    log.info(`the remote configuration selects the datastore ${engine}: using LevelDB in ${location} instead`)
    return
  }
  try {
    const { mode } = await stat(service)
    await writeFileAtomic(service, withLeveldb(await readFile(service, 'utf8'), datastore), mode & 0o777)
    log.info(`changed the datastore in ${service} from ${engine} to leveldb, which the Go release also supports`)
  } catch (err) {
    const wanted = JSON.stringify({ leveldb: datastore === 'leveldb' ? {} : { folder: datastore } })
    log.warn(
      `cannot change the datastore in ${service} from ${engine} to leveldb: ${messageOf(err)}. Using LevelDB ` +
        `in ${location}. Set "datastore": ${wanted} in the configuration. Otherwise, a rollback to the Go ` +
        'release would use outdated data'
    )
  }
}
