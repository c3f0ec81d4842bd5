import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { MARK_FILE } from './high-water-mark.ts'
import { isVolume } from './volume.ts'

/** Files with data, or with references to it. A directory without any of them is no database. */
const DATA_FILE = /^(CURRENT|MANIFEST-\d+|\d+\.(ldb|sst|log))$/

/** Lists the tables that passed the last verification. */
export const VERIFIED_FILE = 'VERIFIED-TABLES'

/** Prefix of the hard link to a table whose verification was deferred. */
export const UNVERIFIED_PREFIX = 'UNVERIFIED-'

/** True for the name of a file that holds the content of a database. */
export function isDatabaseFile(name: string): boolean {
  return DATA_FILE.test(name) || name === MARK_FILE || name === VERIFIED_FILE || name.startsWith(UNVERIFIED_PREFIX)
}

/** Path for the files of a repair: next to the database, or inside its directory if that is a volume. */
export function workLocation(location: string, suffix: string): string {
  return isVolume(location) ? join(location, `leveldb.${suffix}`) : `${location}.${suffix}`
}

/** Directory of a database that replaces a damaged one as soon as it is complete. */
export function rebuiltLocation(location: string): string {
  return workLocation(location, 'new')
}

/** True if there is a LevelDB database in the directory, damaged or not, or one that is about to be moved there. */
export async function hasDatabase(location: string): Promise<boolean> {
  return (await namesOf(location)).some((name) => DATA_FILE.test(name))
}

/** True if a peer of this project has written to the LevelDB database in the directory, and not only a Go peer. */
export async function isOwnDatabase(location: string): Promise<boolean> {
  return (await namesOf(location)).includes(MARK_FILE)
}

async function namesOf(location: string): Promise<string[]> {
  return (await Promise.all([location, rebuiltLocation(location)].map(namesIn))).flat()
}

/** Names in a directory; none if it does not exist. */
export async function namesIn(directory: string): Promise<string[]> {
  try {
    return await readdir(directory)
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw err
  }
}
