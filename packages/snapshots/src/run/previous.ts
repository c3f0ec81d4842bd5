import { INDEX_NAME, parseCid } from '@ipfs-cluster/api'
import type { Alias, WhoAmI } from '@ipfs-cluster/api'
import { ApiError, hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { isFatal, reasonOf, SnapshotError } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import type { Index } from '../format/pages.ts'
import { Download } from '../tree/download.ts'
import { EncryptedDirectory } from '../tree/encrypted-directory.ts'
import { splitAliasName } from '../trust/record.ts'
import type { TrustRecord } from '../trust/record.ts'
import { acceptVersion, evidenceOf } from '../trust/versions.ts'
import type { Doubt } from '../trust/versions.ts'
import { liveRoots } from './source.ts'

/** The number of recent versions to search for one that the user has written. */
const MAX_SEARCHED = 20

const UNKNOWN_RECIPIENTS =
  'your key cannot read the previous version, whose recipients are therefore lost. Name each further one with --to'

/**
 * The newest version that a key of the user has written for the alias in the recorded history, or why there is none.
 */
export type Previous = (
  | { readonly directory: EncryptedDirectory; readonly index: Index }
  | { readonly index?: undefined; readonly reason: string }
) & {
  /** The doubt about the newest version that has not failed. Absent if there is none, or the version cannot be read. */
  readonly doubt?: Doubt | undefined
}

export interface PreviousInit {
  /** The name of the alias, as the user has typed it. */
  readonly name: string
  /** The alias as the peer reports it. Absent before its first version. */
  readonly described: Alias | undefined
  readonly keyFile: KeyFile | undefined
  readonly record: TrustRecord
}

/**
 * @throws SnapshotError if the newest version is in another format, and client errors that affect more than one version
 */
export async function findPrevious(client: ClusterClient, init: PreviousInit): Promise<Previous> {
  const { name, described, keyFile, record } = init
  if (keyFile === undefined) return { reason: 'this machine has neither a cache nor a private key' }
  const typed = { alias: name, isCurrent: true, requiresEncryption: true, allowsUnauthenticated: false }
  let doubt: Doubt | undefined
  let isForeign = false
  for (const [position, root] of liveRoots(described).slice(0, MAX_SEARCHED).entries()) {
    try {
      const download = new Download(client, parseCid(root))
      const place = await download.find([INDEX_NAME])
      const directory = place && (await EncryptedDirectory.open(download, place, async () => keyFile))
      const verdict = acceptVersion({
        typed,
        recorded: record,
        ...evidenceOf(directory?.protection ?? { type: 'plain' })
      })
      if (position === 0) doubt = verdict.doubt
      if (verdict.isOwn && directory?.index !== undefined) return { directory, index: directory.index, doubt }
    } catch (error) {
      const code = error instanceof SnapshotError ? error.code : undefined
      if (position === 0 && code === 'ERR_WRONG_KEY') {
        doubt = 'other-key'
        isForeign = true
      }
      // The upload replaces only the newest version.
      if (position > 0 && code === 'ERR_NEWER_FORMAT') continue
      if (hasCode(error, 'ERR_FORBIDDEN'))
        return { reason: 'this machine has no cache, and its token cannot read content' }
      if (isFatal(error)) throw error
      // Reading a version with an unavailable block can take long, and so could the others, so the search ends.
      if (error instanceof ApiError) return { reason: `cannot read the previous version: ${reasonOf(error)}`, doubt }
    }
  }
  if (isForeign && record.typed.length === 0) return { reason: UNKNOWN_RECIPIENTS, doubt }
  return { reason: 'your key has not written a recent version of this history', doubt }
}

/**
 * Returns the user who owns an alias: the `OWNER` in its name, or else the caller. Empty for an alias of the operators.
 *
 * @param caller - as the peer has reported it
 */
export function ownerOf(name: string, caller: Pick<WhoAmI, 'name' | 'role'> | undefined): string {
  return splitAliasName(name).owner ?? (caller?.role === 'user' ? caller.name : '')
}
