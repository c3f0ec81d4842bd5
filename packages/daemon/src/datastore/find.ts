import { readdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { checkFormat, consensusOf, datastoreOf } from '@ipfs-cluster/config'
import type { PeerConfig, ServiceConfig } from '@ipfs-cluster/config'
import { hasDatabase, isOwnDatabase, isVolume } from '@ipfs-cluster/datastore'
import type { GoEngine } from '@ipfs-cluster/go-datastores'

const OWN_DIRECTORY = 'leveldb'

/** Matches the files that are not data: leftovers of a Go peer that failed to start, of `mkfs`, and of this program. */
const NO_DATA = /^(LOCK|lost\+found|leveldb(\..*)?|.*MIGRATED\.txt.*)$/

/** Engines of the Go release whose content is migrated to LevelDB. */
export const GO_ENGINES = ['pebble', 'badger3', 'badger'] as const satisfies readonly GoEngine[]

/** A datastore of a Go peer in an engine other than LevelDB. */
export interface GoDatastore {
  readonly engine: GoEngine
  readonly location: string
}

/** The datastore of a peer, and the other datastores in its directory. */
export interface FoundDatastore {
  /** Directory of the LevelDB database, which may not exist yet. */
  readonly location: string
  /** `location` as written in a configuration: relative to the directory of the peer if possible. */
  readonly directory: string
  /** The datastore that the configuration names or that contains the data, if it is not LevelDB. */
  readonly named?: GoDatastore
  /** True if the LevelDB database exists. */
  readonly exists: boolean
  /** True if the LevelDB database does not exist, and {@link named} contains data. */
  readonly mustMigrate: boolean
  /** Directories of other datastores with data. */
  readonly unused: readonly string[]
}

/**
 * Finds the datastore of a peer. Only LevelDB is used: another engine that the configuration names has to be migrated,
 * unless the LevelDB database exists already.
 *
 * @throws ConfigError if the configuration names no engine, or several; ClusterError `ERR_STORE_LOST` if the named
 *   datastore is empty, and several others contain data
 */
export async function findDatastore({
  config,
  directory
}: Pick<PeerConfig, 'config' | 'directory'>): Promise<FoundDatastore> {
  await checkFormat(directory)
  const at = (path: string): string => resolve(directory.path, path)
  // Go peers with Raft have no datastore section.
  const isRaft = consensusOf(config) === 'raft'
  const engine = isRaft ? 'leveldb' : await engineWithData(config, at)
  const unused = isRaft ? [] : await withData(GO_ENGINES.filter((other) => other !== engine).map(at))
  if (engine === 'leveldb') {
    const own = config.datastore.leveldb?.folder ?? OWN_DIRECTORY
    const others = unused.filter((path) => path !== dirname(at(own)))
    return { location: at(own), directory: own, exists: await hasDatabase(at(own)), mustMigrate: false, unused: others }
  }
  const theirs = config.datastore[engine]?.folder ?? engine
  const named = { engine, location: at(theirs) }
  const hasData = await hasFiles(named.location)
  // A Go peer may have used LevelDB before the engine that is named now, so that database is not reused.
  const isTaken = hasData && (await hasDatabase(at(OWN_DIRECTORY))) && !(await isOwnDatabase(at(OWN_DIRECTORY)))
  const [inside, sibling] = copiesOf(theirs)
  // A custom or mounted directory may be the only one that persists, so the data stays inside it.
  const isMounted = isVolume(named.location) && !(await isOwnDatabase(at(OWN_DIRECTORY)))
  const staysInside = theirs !== engine || isMounted || (await hasDatabase(at(inside)))
  // The copy stays in use after the files of the Go datastore were deleted.
  const beside = isTaken || (await hasDatabase(at(sibling))) ? sibling : OWN_DIRECTORY
  const own = staysInside ? inside : beside
  const exists = await hasDatabase(at(own))
  if (isTaken) unused.push(at(OWN_DIRECTORY))
  return { location: at(own), directory: own, named, exists, mustMigrate: !exists && hasData, unused }
}

/** The places for the copy of a Go datastore, other than the default one. */
export function copiesOf(folder: string): [inside: string, sibling: string] {
  return [join(folder, OWN_DIRECTORY), `${folder}.${OWN_DIRECTORY}`]
}

/**
 * Returns the configured engine, unless it is empty and another engine contains data. That happens when deployment
 * tools regenerate the configuration.
 */
async function engineWithData(config: ServiceConfig, at: (path: string) => string): Promise<GoEngine | 'leveldb'> {
  const configured = datastoreOf(config)
  const location = at(config.datastore[configured]?.folder ?? configured)
  const databases = [location, join(location, OWN_DIRECTORY), ...(configured === 'leveldb' ? [] : [at(OWN_DIRECTORY)])]
  if ((await Promise.all(databases.map(hasDatabase))).includes(true) || (await hasFiles(location))) return configured
  const isUsed = async (engine: GoEngine): Promise<boolean> => {
    const copies = await Promise.all(copiesOf(at(engine)).map(hasDatabase))
    return copies.includes(true) || hasFiles(at(engine))
  }
  const found = await Promise.all(GO_ENGINES.map(isUsed))
  const [only = configured, second] = GO_ENGINES.filter((_, i) => found[i])
  if (second === undefined) return only
  throw new ClusterError(
    'ERR_STORE_LOST',
    `the configured datastore ${location} is empty, but both ${at(only)} and ${at(second)} have data. ` +
      `Select the current one in service.json, such as "datastore": {"${only}": {}}, or move the other one away`
  )
}

async function withData(locations: readonly string[]): Promise<string[]> {
  const found = await Promise.all(locations.map(hasFiles))
  return locations.filter((_, index) => found[index])
}

async function hasFiles(location: string): Promise<boolean> {
  return (await goFilesIn(location)).length > 0
}

/** The names of the files of a Go datastore. */
export async function goFilesIn(location: string): Promise<string[]> {
  try {
    return (await readdir(location)).filter((name) => !NO_DATA.test(name))
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw err
  }
}
