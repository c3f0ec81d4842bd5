/**
 * The version of each alias that this machine has last downloaded to a path or uploaded from it as a whole, so that `add` replaces
 * neither an edit nor the work of another writer. An edit does not count, even one from this machine, because it changes no local
 * copy. Without the record, the peer still refuses to replace such a newest version.
 */
import { existsSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Alias } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { NewerFormatError } from '../newer-format.ts'
import { openDefaults, userFile } from '../user-defaults.ts'
import { findAlias, versionNumber } from '../find-alias.ts'
import type { LocalAlias } from '../local-alias.ts'

/** {@link Copies} by the address of the peer and the full name of the alias. */
const FILE = 'seen-versions.json'

/** Version IDs by local path, the latest last. */
type Copies = Record<string, string>

/** Paths of one alias. A job can use a new temporary directory for each run. */
const MAX_COPIES = 100

/** A local copy of an alias. */
export interface Copy {
  readonly local: LocalAlias
  /** The arguments of `add`, or the output of `get`. */
  readonly paths: readonly string[]
}

/** The value of `AliasTarget.ifSeen`. @throws NewerFormatError */
export async function seenVersion(io: Io, { local, paths }: Copy, alias: Alias | undefined): Promise<string> {
  const file = userFile(io, FILE)
  if (alias === undefined || file === undefined) return 'none'
  const [keys, path] = [keysOf(local, alias), await pathOf(paths)]
  // The random part of an ID shows that another address leads to the same cluster.
  const isListed = (id: string): boolean => alias.versions.some(({ version }) => version === id)
  const saved = existsSync(file) ? await openDefaults<Copies>(file).catch(ignoreDamage) : []
  const ids = [...saved]
    .filter(([key]) => key.endsWith(` ${alias.name}`))
    .flatMap(([key, { [path]: id }]) => (id !== undefined && (keys.includes(key) || isListed(id)) ? id : []))
  return ids.sort((a, b) => versionNumber(b) - versionNumber(a))[0] ?? 'none'
}

/** Records the newest version with a CID. Never rejects: the command has succeeded, and a missing record only refuses more. */
export async function recordSeen(client: ClusterClient, io: Io, { local, paths }: Copy, cid: string): Promise<void> {
  const file = userFile(io, FILE)
  if (file === undefined) return
  try {
    const alias = await findAlias(client, local.name)
    const version = alias?.versions.find((each) => each.cid.toString() === cid && each.state !== 'failed')?.version
    if (alias === undefined || version === undefined) return
    const [saved, path] = [await openDefaults<Copies>(file), await pathOf(paths)]
    for (const key of keysOf(local, alias)) {
      const { [path]: before, ...others } = saved.get(key) ?? {}
      const kept = Object.fromEntries(Object.entries(others).slice(1 - MAX_COPIES))
      if (before !== version) saved.set(key, { ...kept, [path]: version })
    }
  } catch {
    // See above.
  }
}

function ignoreDamage(error: unknown): [] {
  if (error instanceof NewerFormatError) throw error
  return []
}

function keysOf({ hosts }: LocalAlias, { name }: Alias): string[] {
  return hosts.map((host) => `${host} ${name}`)
}

/** Several paths stand for their directory, as in `add dir/*`. A stream keeps its name. */
async function pathOf([first = '', ...others]: readonly string[]): Promise<string> {
  return realpath(others.length > 0 ? dirname(first) : first).catch(() => first)
}
