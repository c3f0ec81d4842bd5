import { INDEX_NAME, parseCid } from '@ipfs-cluster/api'
import type { Alias, WhoAmI } from '@ipfs-cluster/api'
import { ApiError, hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { isFatal, reasonOf, SnapshotError } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import type { Index } from '../format/pages.ts'
import { Download } from '../tree/download.ts'
import { EncryptedDirectory } from '../tree/encrypted-directory.ts'
import { liveRoots } from './source.ts'

/** The newest versions among which one of the user is searched. */
const MAX_SEARCHED = 20

/** The newest version that a key of the user has written for the alias, or why there is none. */
export type Previous =
  | { readonly directory: EncryptedDirectory; readonly index: Index; readonly root: string }
  | { readonly index?: undefined; readonly reason: string }

export interface PreviousInit {
  /** The name of the alias, as the user has typed it. */
  readonly name: string | undefined
  /** Absent before its first version. */
  readonly described: Alias | undefined
  readonly keyFile: KeyFile | undefined
}

/** @throws SnapshotError if the newest version has another format, and the errors of the client that are not about one version */
export async function findPrevious(client: ClusterClient, init: PreviousInit): Promise<Previous> {
  const { name, described, keyFile } = init
  if (keyFile === undefined) return { reason: 'this machine has neither a cache nor a private key' }
  let reason = 'your key has not written a recent version of the alias'
  for (const [position, root] of liveRoots(described).slice(0, MAX_SEARCHED).entries()) {
    try {
      const download = new Download(client, parseCid(root))
      const place = await download.find([INDEX_NAME])
      const directory = place && (await EncryptedDirectory.open(download, place, async () => keyFile))
      const index = directory?.isAuthentic === true ? directory.index : undefined
      if (directory === undefined || index === undefined) continue
      if (index.alias === name) return { directory, index, root }
      reason = `the previous version was written for the alias "${index.alias}"`
    } catch (error) {
      // The upload replaces only the newest version.
      if (error instanceof SnapshotError && error.code === 'ERR_NEWER_FORMAT' && position > 0) continue
      if (hasCode(error, 'ERR_FORBIDDEN'))
        return { reason: 'this machine has no cache, and its token cannot read content' }
      if (isFatal(error)) throw error
      // A version that only has an unavailable block can take long, and so could all others.
      if (error instanceof ApiError) return { reason: `cannot read the previous version: ${reasonOf(error)}` }
    }
  }
  return { reason }
}

/**
 * The user who owns an alias: the one in its name, or else the caller. Empty for an alias of the operators.
 *
 * @param caller - as the peer has reported it
 */
export function ownerOf(name: string, caller: Pick<WhoAmI, 'name' | 'role'> | undefined): string {
  return /^(.+):/.exec(name)?.[1] ?? (caller?.role === 'user' ? caller.name : '')
}
