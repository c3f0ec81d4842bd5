/** Finds the version that a new one continues. This module loads the ciphers, so import it dynamically. */
import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import { MANIFEST_NAME } from '@ipfs-cluster/api'
import { ApiError, hasCode } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { isFatal, isSnapshotError, reasonOf } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import { Download } from '../tree/download.ts'
import type { EncryptedTree } from '../tree/encrypted-tree.ts'
import type { Protection } from '../tree/interface.ts'
import { PlainTree } from '../tree/plain-tree.ts'
import type { TrustRecord } from '../trust/record.ts'
import { acceptVersion, evidenceOf } from '../trust/versions.ts'
import type { Doubt } from '../trust/versions.ts'
import type { Previous } from '../writer/encrypted-source.ts'
import { liveVersions } from './alias.ts'
import { openDirectory } from './open-directory.ts'
import { findIndex } from './open-tree.ts'
import type { Session } from './session.ts'

/** The number of recent versions to search for one that the user has written. */
const MAX_SEARCHED = 20

export interface Search {
  readonly previous: Previous
  /** The version of `previous`, and its content. Undefined if there is none. */
  readonly version?: AliasVersion
  readonly tree?: EncryptedTree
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
 * @throws SnapshotError if the newest version is in an unknown format, and client errors that affect more than one version
 */
export async function findPrevious(session: Session, init: SearchInit): Promise<Search> {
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
      const { tree, protection } = await inspect(session, version.cid, async () => keyFile)
      const { isOwn, doubt } = acceptVersion({ typed, recorded: record, ...evidenceOf(protection) })
      if (position === 0) newest = doubt === 'no-index' ? 'unreadable' : doubt
      const index = tree?.directory.index
      if (isOwn && tree !== undefined && index !== undefined)
        return { previous: { directory: tree.directory, index }, version, tree, newest }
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

/**
 * Determines how a version is stored.
 *
 * @returns no tree unless the version has an index, without which a writer cannot build on it
 */
export async function inspect(
  { client, signal }: Session,
  root: CID,
  requireKey: () => Promise<KeyFile>
): Promise<{ tree?: EncryptedTree; protection: Protection }> {
  const download = new Download(client, root, signal)
  const place = await findIndex(download)
  if (place?.steps[0] === MANIFEST_NAME) return { protection: { type: 'legacy' } }
  const tree = place && (await openDirectory(download, place, requireKey))
  if (tree !== undefined) return { tree, protection: await tree.protection() }
  return { protection: await new PlainTree(client, root, { signal }).protection() }
}
