import { rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { PeerDirectory } from '@ipfs-cluster/config'
import { syncDirectory } from '@ipfs-cluster/runtime'
import { DHT_PREFIX, levelDatastore } from '@ipfs-cluster/datastore'
import type { Write } from '@ipfs-cluster/datastore'
import type { Change } from '@ipfs-cluster/go-datastores'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { GoDatastore } from './find.ts'
import { saveFormerEngine } from './former-engine.ts'

/** Milliseconds between two log lines about the progress. */
const PROGRESS_INTERVAL = 5000

/**
 * Copies the datastore of a Go peer to a new LevelDB database, atomically. The original is not changed.
 *
 * Copies everything but DHT records, which expire. That includes tombstones, so that a peer that was offline does not
 * bring back removed pins.
 *
 * @param to - directory of the new database
 * @param directory - the peer directory
 * @throws UnreadableDatastoreError if the datastore is damaged or has an unknown format; ClusterError
 *   `ERR_DATASTORE_FULL` if the disk is full
 */
export async function migrateDatastore(
  from: GoDatastore,
  to: string,
  directory: PeerDirectory,
  log: Logger,
  options: AbortOptions = {}
): Promise<void> {
  log.info(`copying the ${from.engine} datastore of a Go peer, ${from.location}, to LevelDB in ${to}`)
  const partial = `${to}.partial`
  await rm(partial, { recursive: true, force: true })
  try {
    const count = await copyAll(from, partial, log, options)
    await saveFormerEngine(directory, partial, from)
    await moveDatabase(partial, to)
    log.info(
      dirname(to) === from.location
        ? `copied ${count} entries. Keep ${to}, which is the new datastore. The other files in ${from.location} ` +
            'are no longer used'
        : `copied ${count} entries. ${from.location} is no longer used: keep it as a backup`
    )
  } catch (err) {
    await rm(partial, { recursive: true, force: true })
    throw err
  }
}

/** Moves a database atomically, so that a power failure leaves it in one of the two places. */
export async function moveDatabase(from: string, to: string): Promise<void> {
  await syncDirectory(from)
  // A peer that failed to start may have left a directory without a database.
  await rm(to, { recursive: true, force: true })
  await rename(from, to)
  await syncDirectory(dirname(to))
}

async function copyAll(from: GoDatastore, to: string, log: Logger, { signal }: AbortOptions): Promise<number> {
  const { readGoDatastore } = await import('@ipfs-cluster/go-datastores')
  const store = levelDatastore({ location: to })
  let count = 0
  let loggedAt = performance.now()
  try {
    await store.open()
    // This write marks the database as created by this release. See isOwnDatabase.
    store.highWaterMark.write('0')
    for (const changes of readGoDatastore(from.engine, from.location)) {
      signal?.throwIfAborted()
      await store.batch(changes.filter(isWanted).map(toWrite))
      count += changes.length
      if (performance.now() - loggedAt < PROGRESS_INTERVAL) continue
      loggedAt = performance.now()
      log.info(`copied ${count} entries so far`)
    }
  } catch (err) {
    await store.close().catch(() => {})
    throw err
  }
  await store.close()
  return count
}

function isWanted({ key }: Change): boolean {
  return !key.startsWith(`${DHT_PREFIX}/`)
}

function toWrite({ key, value }: Change): Write {
  return value === undefined ? { type: 'del', key } : { type: 'put', key, value }
}
