/** Downloads a version into a working copy (docs/reference/aliases.md#working-copies). */
import { lstat, opendir } from 'node:fs/promises'
import { cidToText, escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import { SnapshotError } from '@ipfs-cluster/snapshots/errors'
import { sourceIdOf } from '@ipfs-cluster/snapshots/files'
import { isConflict, restore } from '@ipfs-cluster/snapshots/restorer'
import type { Change, RestoreOptions } from '@ipfs-cluster/snapshots/restorer'
import type { Selection } from '@ipfs-cluster/snapshots/tree'
import type { CID } from 'multiformats/cid'
import { versionNumber, versionWith } from '../find-alias.ts'
import type { AcceptedVersion } from './locate.ts'
import { findSeen, openManifests, recordSeen } from './seen.ts'

const LABELS: Readonly<Record<Change, string>> = {
  updated: 'updated',
  'changed here': 'kept your change',
  'deleted here': 'kept your deletion',
  'added here': 'kept your addition',
  'removed there': 'removed from the alias'
}

export interface CopyDownload extends AcceptedVersion {
  readonly io: Io
  /** The alias as the peer reports it. Undefined if the token cannot list its versions. */
  readonly described: Alias | undefined
  /** True if the version lacks paths that its snapshot could not read. */
  readonly isIncomplete: boolean
  /** The root of the version. */
  readonly cid: CID
  /** Prints a line on standard error. */
  readonly print: (text: string) => void
}

/** Restores a whole version, and records that the local path matches that version. @throws like `restore` */
export async function downloadCopy(download: CopyDownload, content: Selection, options: RestoreOptions): Promise<void> {
  const { described: alias, io, cid, isCurrent, isIncomplete, doubt, print } = download
  const copy = { local: download.alias, path: options.root }
  const version = versionWith(alias, cid)
  if (alias === undefined || version === undefined) return restore(content, options)

  using manifests = await openManifests(io, copy, options.onCacheFailure)
  // The manifests of an empty copy are stale, so they are cleared. Otherwise, retrying an interrupted restore would
  // treat the missing files as local deletions.
  if (await isEmpty(copy.path)) manifests.clear()
  const seen = await findSeen(io, copy, alias)
  const manifest = seen && manifests.find(seen.version)
  const isReplay = doubt === 'older' || doubt === 'other-history'
  const isUpdate = manifest !== undefined && !isReplay && supersedes(version, manifest.version, alias)
  // The files of an earlier version count as local changes, so that the next upload needs no further download.
  if (manifest !== undefined && !isUpdate && !isCurrent) return await restore(content, options)

  const draft = manifests.draft()
  let conflict: string | undefined
  let hasLeftovers = false
  let unsetAttributes: SnapshotError | undefined
  try {
    await restore(content, {
      ...options,
      onFailure(path, error) {
        if (isConflict(error)) conflict ??= path
        options.onFailure?.(path, error)
      },
      copy: {
        manifest,
        isUpdate,
        isIncomplete,
        draft,
        onChange(path, change) {
          hasLeftovers ||= change === 'removed there'
          print(`${LABELS[change]}: ${escapeControls(escapeBytes(path || copy.path))}\n`)
        }
      }
    }).catch((error: unknown) => {
      // All content is restored, so this counts as a download.
      if (!(error instanceof SnapshotError && error.code === 'ERR_ATTRIBUTES')) throw error
      unsetAttributes = error
    })
  } catch (error) {
    if (isConflict(error)) conflict = copy.path
    const hasEnded = error instanceof SnapshotError && error.code === 'ERR_INCOMPLETE_RESTORE'
    if (!hasEnded) conflict ??= manifest?.conflict
    if (isUpdate) draft.commit({ version: manifest.version, conflict }, manifest.version)
    throw error
  }
  draft.commit({ version: version.version }, seen?.version)
  await recordSeen(io, copy, alias, { version: version.version, source: sourceIdOf(copy.path), isDownload: true })
  if (hasLeftovers)
    print(`Before the next "add", delete the removed paths. To add them again, run it with "--if ${cidToText(cid)}".\n`)
  if (unsetAttributes !== undefined) throw unsetAttributes
}

/** True if a version is newer than the base, and could have been built on that base. */
function supersedes(version: AliasVersion, baseId: string, { versions }: Alias): boolean {
  const baseNumber = versionNumber(baseId)
  if (versionNumber(version.version) <= baseNumber) return false
  const position = versions.findIndex((each) => each.version === baseId)
  const base = versions[position]
  if (base === undefined) return true
  const later = versions.slice(0, position)
  // The later versions lack the changes of a base that has failed, or has lost against a concurrent version, so they do
  // not supersede it.
  const hasLost = base.isFork === true || later.some((each) => versionNumber(each.version) <= baseNumber)
  return later.includes(version) && !hasLost && base.state !== 'failed'
}

/** True if a path does not exist, or is a directory that contains at most `lost+found`. */
async function isEmpty(path: string): Promise<boolean> {
  try {
    if (!(await lstat(path)).isDirectory()) return false
    for await (const { name } of await opendir(path)) if (name !== 'lost+found') return false
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}
