/**
 * Records the version of each alias that this machine last downloaded to a path, or uploaded from that path as a whole,
 * so that `add` replaces neither an edit nor the work of another writer. An edit is never recorded, even one from this
 * machine, because it changes no local copy. Without a record, the peer still refuses to replace such a newest version.
 */
import { explainSystemError } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import { Manifests } from '@ipfs-cluster/snapshots/files'
import type { CacheFailureListener } from '@ipfs-cluster/snapshots/files'
import { splitAliasName } from '@ipfs-cluster/snapshots/trust'
import { versionNumber } from '../find-alias.ts'
import type { LocalAlias } from '../local-alias.ts'
import { NewerFormatError } from '../newer-format.ts'
import { cacheDirectory, mayExist, openDefaults, userFile, withUserFile } from '../user-defaults.ts'

/** The file that stores {@link Copies}, keyed by the address of the peer and the full name of the alias. */
const FILE = 'seen-versions.json'

/** The seen versions by local path, most recent last. */
type Copies = Record<string, Seen>

/** Maximum number of paths recorded per alias. A job can use a new temporary directory for each run. */
const MAX_COPIES = 100

/** A working copy of an alias. */
export interface Copy {
  readonly local: LocalAlias
  /** The absolute path, without symbolic links. For a stream, its name. */
  readonly path: string
}

export interface Seen {
  /** The ID of the version. */
  readonly version: string
  /**
   * The source of the upload, or the default source of the downloaded path. A mismatch reveals a record from another
   * machine.
   */
  readonly source?: string | undefined
  readonly isDownload: boolean
}

/** @throws ExitError if the file of seen versions cannot be read, or a newer version wrote it */
export async function findSeen(io: Io, { local, path }: Copy, alias: Alias | undefined): Promise<Seen | undefined> {
  const file = userFile(io, FILE)
  if (alias === undefined || file === undefined || !mayExist(file)) return undefined
  const keys = keysOf(local, alias)
  // Version IDs have a random part, so a version that was seen under another address counts if this alias lists it.
  const isListed = (seen: Seen): boolean => alias.versions.some(({ version }) => version === seen.version)
  const saved = await withUserFile(file, () => readCopies(file).catch(ignoreDamage))
  const found = saved
    .filter(([key]) => key.endsWith(` ${alias.name}`))
    .flatMap(([key, { [path]: seen }]) => (isSeen(seen) && (keys.includes(key) || isListed(seen)) ? seen : []))
  return found.sort((a, b) => versionNumber(b.version) - versionNumber(a.version))[0]
}

/**
 * Records the version that a copy matches. Never rejects: the command has succeeded, and a missing record only causes
 * extra refusals.
 */
export async function recordSeen(io: Io, { local, path }: Copy, alias: Alias, seen: Seen): Promise<void> {
  const file = userFile(io, FILE)
  if (file === undefined) return
  try {
    const saved = await openDefaults<Copies>(file)
    for (const key of keysOf(local, alias)) {
      const { [path]: before, ...others } = saved.get(key) ?? {}
      const kept = Object.fromEntries(Object.entries(others).slice(1 - MAX_COPIES))
      if (JSON.stringify(before) !== JSON.stringify(seen)) saved.set(key, { ...kept, [path]: seen })
    }
  } catch (error) {
    // After an upload, the peer still recognizes the source, so only a download needs the warning.
    if (!seen.isDownload) return
    const problem = `cannot record the download: ${explainSystemError(error, 'write', file).message}`
    io.stderr.write(`warning: ${problem}. Before an "add" from this path, fix that and repeat the command.\n`)
  }
}

async function readCopies(file: string): Promise<[key: string, copies: Copies][]> {
  return [...(await openDefaults<Copies>(file))]
}

function isSeen(value: Partial<Seen> | undefined): value is Seen {
  return typeof value?.version === 'string'
}

/** Treats a file as empty if it is damaged or belongs to another account. An I/O error says nothing of its content. */
function ignoreDamage(error: unknown): [] {
  const { syscall, code } = error as NodeJS.ErrnoException
  if (error instanceof NewerFormatError || (syscall !== undefined && code !== 'EACCES')) throw error
  return []
}

function keysOf({ hosts }: LocalAlias, { name }: Alias): string[] {
  return hosts.map((host) => `${host} ${name}`)
}

/**
 * Opens the manifests of a working copy. `NAME` and `USER:NAME` share them, because version IDs distinguish owners and
 * clusters.
 */
export function openManifests(
  io: Io,
  { local, path }: Copy,
  onFailure: CacheFailureListener | undefined
): Promise<Manifests> {
  return Manifests.open(cacheDirectory(io), `${splitAliasName(local.name).name} ${path}`, onFailure)
}
