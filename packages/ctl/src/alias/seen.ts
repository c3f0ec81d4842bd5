/**
 * The version of each alias that this machine has last downloaded or uploaded as a whole, so that `add` replaces neither an edit
 * nor the work of another writer. An edit does not count, even one from this machine, because it changes no local copy. Without
 * the record, the peer still refuses to replace such a newest version.
 */
import type { Alias } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { openDefaults, readDefaults, userFile } from '../user-defaults.ts'
import { findAlias, versionNumber } from './find.ts'
import type { LocalAlias } from './local-alias.ts'

/** Version IDs by the address of the peer and the full name of the alias. */
const FILE = 'seen-versions.json'

/** The value of `AliasTarget.ifSeen`. */
export async function seenVersion(io: Io, local: LocalAlias, alias: Alias | undefined): Promise<string> {
  const path = userFile(io, FILE)
  if (alias === undefined || path === undefined) return 'none'
  const keys = keysOf(local, alias)
  // The random part of an ID shows that another address leads to the same cluster.
  const isListed = (id: string): boolean => alias.versions.some(({ version }) => version === id)
  const ids = Object.entries<string>(await readDefaults(path).catch(() => ({})))
    .filter(([key, id]) => keys.includes(key) || (key.endsWith(` ${alias.name}`) && isListed(id)))
    .map(([, id]) => id)
  return ids.sort((a, b) => versionNumber(b) - versionNumber(a))[0] ?? 'none'
}

/** Records the newest version with a CID. Never rejects: the command has succeeded, and a missing record only refuses more. */
export async function recordSeen(client: ClusterClient, io: Io, local: LocalAlias, cid: string): Promise<void> {
  const path = userFile(io, FILE)
  if (path === undefined) return
  try {
    const alias = await findAlias(client, local.name)
    const version = alias?.versions.find((each) => each.cid.toString() === cid && each.state !== 'failed')?.version
    if (alias === undefined || version === undefined) return
    const saved = await openDefaults(path)
    for (const key of keysOf(local, alias)) if (saved.get(key) !== version) saved.set(key, version)
  } catch {
    // See above.
  }
}

function keysOf({ hosts }: LocalAlias, { name }: Alias): string[] {
  return hosts.map((host) => `${host} ${name}`)
}
