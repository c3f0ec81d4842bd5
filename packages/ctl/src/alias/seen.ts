/**
 * The version of each alias of a user that this machine has last downloaded or added, so that `add` does not replace the work
 * of another writer. Without the record, the peer still refuses to replace a newest version of another user.
 */
import type { Alias } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { openDefaults, readDefaults, userFile } from '../user-defaults.ts'
import { findAlias } from './find.ts'

/** Version IDs by the full name of the alias. */
const FILE = 'seen-versions.json'

/** The value of `AliasTarget.ifSeen`. */
export async function seenVersion(io: Io, alias: Alias | undefined): Promise<string> {
  const path = userFile(io, FILE)
  const seen = alias && path !== undefined ? await readDefaults(path).catch(() => ({})) : {}
  return new Map(Object.entries<string>(seen)).get(alias?.name ?? '') ?? 'none'
}

/** Records the newest version with a CID. Never rejects: the command has succeeded, and a missing record only refuses more. */
export async function recordSeen(client: ClusterClient, io: Io, name: string, cid: string): Promise<void> {
  const path = userFile(io, FILE)
  try {
    const alias = path === undefined ? undefined : await findAlias(client, name)
    const version = alias?.versions.find((each) => each.cid.toString() === cid && each.state !== 'failed')?.version
    // Only the alias of a user can be shared.
    if (path === undefined || version === undefined || alias?.name.includes(':') !== true) return
    if ((await seenVersion(io, alias)) !== version) (await openDefaults(path)).set(alias.name, version)
  } catch {
    // See above.
  }
}
