/**
 * Keeps the datastore of a Go peer and its LevelDB copy from diverging unnoticed, when a template selects the former
 * engine again (docs/dev/decisions/0022-go-datastore-migration.md#rollback).
 *
 * A *marker* in the former datastore makes the Go release refuse it. A record in the LevelDB directory stores a
 * fingerprint of that datastore, which reveals a change after the marker was deleted.
 */
import { createHash } from 'node:crypto'
import { readFile, rm, stat } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import { ClusterError, shellWord } from '@ipfs-cluster/api'
import { makeDirectory, writeFileAtomic } from '@ipfs-cluster/config'
import type { PeerConfig, PeerDirectory } from '@ipfs-cluster/config'
import { isOwnDatabase } from '@ipfs-cluster/datastore'
import type { GoEngine } from '@ipfs-cluster/go-datastores'
import { copiesOf, GO_ENGINES, goFilesIn } from './find.ts'
import type { FoundDatastore, GoDatastore } from './find.ts'

const RECORD_FILE = 'FORMER-ENGINE'
const NOTE_FILE = 'MIGRATED.txt'

const HINT = `outdated-datastore-read-${NOTE_FILE}-in-its-directory`

/**
 * The names of the marker files. Each engine expects a number in place of the hint, so it fails before it changes any
 * data, and prints the hint.
 */
const MARKERS: Record<GoEngine, string> = {
  pebble: `marker.format-version.999999.${HINT}`,
  badger3: `${HINT}.mem`,
  badger: `${HINT}.vlog`
}

/** The datastore that a LevelDB database has replaced. */
export interface FormerEngine extends GoDatastore {
  /** A hash of the names and sizes of its files at the last start. */
  readonly fingerprint: string
  /** True once this program has selected LevelDB in service.json. */
  readonly isConfigUpdated: boolean
}

/** The setting that makes the Go release use the LevelDB database. */
export function leveldbSetting(folder: string): string {
  return `"datastore": ${JSON.stringify({ leveldb: folder === 'leveldb' ? {} : { folder } })}`
}

/** Resolves to undefined for a record that is absent or damaged. @param database - the LevelDB directory */
export async function readFormerEngine(directory: PeerDirectory, database: string): Promise<FormerEngine | undefined> {
  const stored: unknown = await readFile(join(database, RECORD_FILE), 'utf8')
    .then(JSON.parse)
    .catch(() => undefined)
  const { engine, location, fingerprint = '', isConfigUpdated = false } = (stored ?? {}) as Partial<FormerEngine>
  if (engine === undefined || !GO_ENGINES.includes(engine) || typeof location !== 'string') return undefined
  return { engine, location: resolve(directory.path, location), fingerprint, isConfigUpdated }
}

/** Records that a LevelDB database replaces a datastore in its present state. */
export async function saveFormerEngine(
  directory: PeerDirectory,
  database: string,
  { engine, location, isConfigUpdated = false }: GoDatastore & Partial<FormerEngine>
): Promise<void> {
  const fingerprint = await fingerprintOf(location)
  // The location is relative, so that the peer directory can move.
  const record = { engine, location: relative(directory.path, location), fingerprint, isConfigUpdated }
  const text = `${JSON.stringify(record)}\n`
  const file = join(database, RECORD_FILE)
  // A peer must be able to start on a full disk, so an unchanged record is not written again.
  if (text === (await readFile(file, 'utf8').catch(() => ''))) return
  await makeDirectory(database)
  await writeFileAtomic(file, text, 0o600)
}

/** Makes the Go release refuse a datastore, even an empty one. @param folder - the directory of the LevelDB database */
export async function markOutdated(former: GoDatastore, folder: string): Promise<void> {
  const note = join(former.location, NOTE_FILE)
  const text = noteOf(former, folder)
  await makeDirectory(former.location)
  if (!(await isMarked(former))) await writeFileAtomic(markerOf(former), '', 0o600)
  if (text !== (await readFile(note, 'utf8').catch(() => ''))) await writeFileAtomic(note, text, 0o600)
}

export async function isMarked(former: GoDatastore): Promise<boolean> {
  return (await stat(markerOf(former)).catch(() => undefined)) !== undefined
}

export function removeMarker(former: GoDatastore): Promise<void> {
  return rm(markerOf(former), { force: true })
}

/** Finds a datastore that the Go release has opened although the LevelDB database had replaced it. */
export async function findReopened(directory: PeerDirectory, found: FoundDatastore): Promise<GoDatastore | undefined> {
  if (!found.exists) return undefined
  const recorded = await readFormerEngine(directory, found.location)
  for (const former of [found.named, recorded]) {
    if (former === undefined || (await isMarked(former))) continue
    const isEmpty = (await goFilesIn(former.location)).length === 0
    if (!isEmpty && (await fingerprintOf(former.location)) !== recorded?.fingerprint) return former
  }
  return undefined
}

/**
 * Checks that no other datastore contains changes that the active one lacks. A follower always passes, because it makes
 * no changes of its own, and fetches the changes that it has missed.
 *
 * @throws ClusterError `ERR_DATASTORE_OUTDATED` if another datastore may contain such changes
 */
export async function checkCurrent(
  { config, directory }: Pick<PeerConfig, 'config' | 'directory'>,
  found: FoundDatastore
): Promise<void> {
  if (config.cluster.followerMode || config.consensus.raft !== undefined) return
  const reopened = await findReopened(directory, found)
  if (reopened !== undefined) {
    const cause = `the Go release has used the ${reopened.engine} datastore ${reopened.location} after the migration`
    throw outdated(directory, found, cause, `run "touch ${markerOf(reopened)}"`)
  }
  if (!found.exists || (await isOwnDatabase(found.location))) return
  for (const folder of GO_ENGINES.flatMap(copiesOf)) {
    const copy = resolve(directory.path, folder)
    if (!(await isOwnDatabase(copy))) continue
    const cause = `only the Go release has used it, and this peer has migrated its pinset to ${copy}`
    throw outdated(directory, found, cause, `set ${leveldbSetting(folder)} in the configuration`)
  }
}

function outdated({ path }: PeerDirectory, { location }: FoundDatastore, cause: string, step: string): ClusterError {
  const file = join(path, 'go-pinset.json')
  return new ClusterError(
    'ERR_DATASTORE_OUTDATED',
    `${location} is outdated: ${cause}. To keep the pins of both, run "ipfs-cluster-service -c ${shellWord(path)} state export ` +
      `-f ${shellWord(file)}" with the Go release and its last configuration. Then ${step}, start this peer, and run ` +
      `"ipfs-cluster-ctl pin import --from ${shellWord(file)}"`
  )
}

function markerOf({ engine, location }: GoDatastore): string {
  return join(location, MARKERS[engine])
}

function noteOf({ engine }: GoDatastore, folder: string): string {
  return `This ${engine} datastore is outdated. The current pinset is in LevelDB, which the Go release can open.
To start the Go release, replace the datastore section of service.json, and of any template for it, with:

  ${leveldbSetting(folder)}

Keep the file ${MARKERS[engine]}.
Without it, the Go release would start here, and lack all changes since the migration.
`
}

/** Hashes the names and sizes of the files. Copying a directory keeps them, but a write by any engine changes them. */
async function fingerprintOf(location: string): Promise<string> {
  const hash = createHash('sha256')
  for (const name of (await goFilesIn(location)).sort()) {
    const { size } = await stat(join(location, name))
    hash.update(`${name} ${size}\n`)
  }
  return hash.digest('hex')
}
