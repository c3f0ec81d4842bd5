/** Finds the version that a new one continues. This module loads the ciphers, so import it dynamically. */
import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import { ApiError, hasCode } from '@ipfs-cluster/client'
import { isFatal, isSnapshotError, reasonOf } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import { Download } from '../tree/download.ts'
import { EncryptedDirectory } from '../tree/encrypted-directory.ts'
import { findIndex } from '../tree/open.ts'
import type { TrustRecord } from '../trust/record.ts'
import { acceptVersion, evidenceOf } from '../trust/versions.ts'
import type { Doubt } from '../trust/versions.ts'
import type { Previous } from '../writer/encrypted-source.ts'
import { liveVersions } from './alias.ts'
import type { Session } from './session.ts'

/** The number of recent versions to search for one that the user has written. */
const MAX_SEARCHED = 20

export interface Search {
  readonly previous: Previous
  /** The version of `previous`. Undefined if there is none. */
  readonly version?: AliasVersion
  /**
   * The doubt about the newest version that has not failed. It is `wrong-key` if no key decrypts that version, and
   * `unreadable` if nothing is known about it.
   */
  readonly newest?: Doubt | 'wrong-key' | 'unreadable' | undefined
}

export interface SearchInit {
  /** The name of the alias, as the user has typed it. */
  readonly name: string
  /** The alias as the peer reports it. Absent before its first version. */
  readonly described: Alias | undefined
  readonly keyFile: KeyFile | undefined
  readonly record: TrustRecord
}

/**
 * Finds the newest version that a key of the user has written for the alias in the recorded history.
 *
 * @throws SnapshotError if the newest version is in another format, and client errors that affect more than one version
 */
export async function findPrevious({ client, signal }: Session, init: SearchInit): Promise<Search> {
  const { name, described, keyFile, record } = init
  if (keyFile === undefined) return { previous: { reason: 'this machine has neither a cache nor a private key' } }
  const typed = {
    alias: name,
    isOfOtherUser: false,
    isCurrent: true,
    requiresEncryption: true,
    allowsUnauthenticated: false
  }
  let newest: Search['newest']
  for (const [position, version] of liveVersions(described).slice(0, MAX_SEARCHED).entries()) {
    try {
      const download = new Download(client, version.cid, signal)
      const place = await findIndex(download)
      const directory = place && (await EncryptedDirectory.open(download, place, async () => keyFile))
      const evidence = evidenceOf(directory?.protection ?? { type: 'plain' })
      const { isOwn, doubt } = acceptVersion({ typed, recorded: record, ...evidence })
      if (position === 0) newest = doubt === 'no-index' ? 'unreadable' : doubt
      if (isOwn && directory?.index !== undefined)
        return { previous: { directory, index: directory.index }, version, newest }
    } catch (error) {
      if (position === 0) newest = isSnapshotError(error, 'ERR_WRONG_KEY') ? 'wrong-key' : 'unreadable'
      // The upload replaces only the newest version.
      if (position > 0 && isSnapshotError(error, 'ERR_NEWER_FORMAT')) continue
      if (hasCode(error, 'ERR_FORBIDDEN'))
        return { previous: { reason: 'this machine has no cache, and its token cannot read content' }, newest }
      if (isFatal(error)) throw error
      // Reading a version with an unavailable block can take long, and so could the others, so the search ends.
      if (error instanceof ApiError)
        return { previous: { reason: `cannot read the previous version: ${reasonOf(error)}` }, newest }
    }
  }
  return { previous: { reason: 'your key has not written a recent version of this history' }, newest }
}
