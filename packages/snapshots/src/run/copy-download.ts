/** Downloads a version into a working copy (docs/reference/aliases.md#working-copies). */
import { createHash } from 'node:crypto'
import { cidToText, tryParseCid } from '@ipfs-cluster/api'
import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import { CONTENT } from '../cache/manifest.ts'
import type { Manifest, ManifestDraft, Manifests } from '../cache/manifest.ts'
import { isFatal, isSnapshotError } from '../errors.ts'
import type { SnapshotError } from '../errors.ts'
import { isEmpty } from '../files/local-content.ts'
import { identityOf, isSameIdentity, sourceIdOf } from '../files/source-id.ts'
import { isEarlierSeen } from '../legacy/records.ts'
import type { Change } from '../restorer/merge.ts'
import { isConflict } from '../restorer/restore.ts'
import type { RestoreOptions } from '../restorer/restore.ts'
import type { Selection } from '../tree/interface.ts'
import type { Item, Sink } from '../tree/sink.ts'
import { liveVersions, versionNumber, versionWith } from './alias.ts'
import { openTree } from './open-tree.ts'
import type { Opened } from './open.ts'
import type { RestoreMark, RestoreMode } from './restore-mark.ts'
import type { Session } from './session.ts'
import { WorkingCopy } from './working-copy.ts'
import type { Seen } from './working-copy.ts'

const NO_DELETIONS = 'so each missing file is written, even if you have deleted it'

export interface CopyDownload extends Opened {
  /** The name of the alias, as the user has typed it. */
  readonly name: string
  /** The alias as the peer reports it. Undefined if the token cannot list its versions. */
  readonly described: Alias | undefined
  /** True if the version lacks paths that its snapshot could not read. */
  readonly isIncomplete: boolean
  readonly mark: RestoreMark
  readonly onChange: ((path: string, change: Change) => void) | undefined
}

/** Restores a whole version, and records that the local path matches that version. @throws like `restore` */
export async function downloadCopy(
  session: Session,
  download: CopyDownload,
  content: Selection,
  options: RestoreOptions
): Promise<void> {
  const { described: alias, tree, isCurrent, isIncomplete, doubt, mark } = download
  const restore = (chosen: RestoreOptions, mode?: RestoreMode): Promise<void> =>
    mark.restore(content, chosen, { root: tree.root, described: alias, isCurrent, isIncomplete }, mode)
  const version = versionWith(alias, tree.root)
  if (alias === undefined || version === undefined) return restore(options)

  const copy = new WorkingCopy(session, options.root)
  using manifests = await copy.openManifests(download.name)
  const seen = await copy.find(alias)
  const hasFiles = !(await isEmpty(copy.path))
  if (!hasFiles) manifests.clear()
  // A program that saves a single file can replace its inode, so only a directory has a lasting identity.
  const isDirectory = content.type === 'directory'
  const isCopy = hasFiles && (!isDirectory || isSameIdentity(seen?.identity, identityOf(copy.path)))
  // The files that an unfinished restore has yet to write are no local deletions.
  const isReplaced = !isCopy || (isDirectory && (await mark.hasGaps(copy.path)))
  const isReplay = doubt === 'older' || doubt === 'other-history'
  const isNewer = seen !== undefined && hasFiles && !isReplay && supersedes(version, seen.version, alias)
  const [newest] = liveVersions(alias)
  const isOlder = !isCurrent && version !== newest
  // The files of an earlier version count as local changes, so that the next upload needs no further download.
  if (isOlder && !isReplaced && seen?.version === newest?.version) return await restore(options, { isCopy })

  const cached = seen && manifests.find(seen.version)
  const manifest = isNewer ? (cached ?? (await rebuildManifest(session, manifests, alias, seen))) : cached
  const isUpdate = isNewer && manifest !== undefined
  if (isNewer && isEarlierSeen(seen))
    session.notify(`${copy.path} was recorded by an earlier release, ${NO_DELETIONS}.`)
  else if (isNewer && manifest === undefined)
    session.warn(`${copy.path} was last in sync with version ${seen.version}, which is not available, ${NO_DELETIONS}`)
  else if (isUpdate && isReplaced) session.notify(`${copy.path} was replaced, ${NO_DELETIONS}.`)
  const draft = manifests.draft()
  let conflict: string | undefined
  let hasLeftovers = false
  let unsetAttributes: SnapshotError | undefined
  try {
    const merging: RestoreOptions = {
      ...options,
      onFailure(path, error) {
        if (isConflict(error)) conflict ??= path
        options.onFailure?.(path, error)
      },
      copy: {
        manifest,
        isUpdate,
        isReplaced,
        isIncomplete,
        draft,
        onChange(path, change) {
          hasLeftovers ||= change === 'removed there'
          download.onChange?.(path || copy.path, change)
        }
      }
    }
    await restore(merging, { isCopy, keepsDeletions: isUpdate && !isReplaced }).catch((error: unknown) => {
      // All content is restored, so this counts as a download.
      if (!isSnapshotError(error, 'ERR_ATTRIBUTES')) throw error
      unsetAttributes = error
    })
  } catch (error) {
    if (isConflict(error)) conflict = copy.path
    const isDamaged = isSnapshotError(error, 'ERR_INCOMPLETE_RESTORE')
    if (!isDamaged) conflict ??= manifest?.conflict
    if (isUpdate) draft.commit({ version: manifest.version, conflict }, manifest.version)
    throw error
  }
  draft.commit({ version: version.version }, seen?.version)
  const received = {
    version: version.version,
    root: cidToText(tree.root),
    source: sourceIdOf(copy.path),
    identity: identityOf(copy.path)
  }
  await copy.record(alias, { ...received, isDownload: true, isOlder })
  if (hasLeftovers) session.notify('Before the next upload, delete the removed paths.')
  if (unsetAttributes !== undefined) throw unsetAttributes
}

/**
 * Lists the recorded version in place of a manifest that the cache has lost. The record has its CID, so the peer cannot
 * choose the base of the merge.
 *
 * @returns undefined unless all of that version can be read
 */
async function rebuildManifest(
  { client, signal, requireKeys }: Session,
  manifests: Manifests,
  alias: Alias,
  { version, root = '' }: Seen
): Promise<Manifest | undefined> {
  const base = versionWith(alias, tryParseCid(root))
  if (base === undefined) return undefined
  const draft = manifests.draft()
  try {
    const tree = await openTree(client, base.cid, { keys: requireKeys, signal })
    const selection = await tree.select([], { archive: true })
    await selection.restore(listingSink(draft))
  } catch (error) {
    if (isFatal(error)) throw error
    return undefined
  }
  draft.commit({ version }, undefined)
  return manifests.find(version)
}

/** Adds each entry to a draft. A plain version stores no hashes of its files, so those are downloaded. */
function listingSink(draft: ManifestDraft): Sink {
  const add = ({ path, mode }: Item, content: string, cid?: string): void =>
    draft.add({ path, content, mode: mode && mode & 0o7777, cid })
  return {
    plan(_path, expected) {
      if ('cid' in expected) return 0
      add(expected, expected.sha256)
      return 'skip'
    },
    directory: (item) => add(item, CONTENT.directory),
    symlink: (item) => add(item, CONTENT.symlink(item.target)),
    async file(item) {
      const hasher = createHash('sha256')
      for await (const bytes of item.content) hasher.update(bytes)
      add(item, hasher.digest('hex'), item.cid)
    },
    fail(_path, error) {
      throw error
    }
  }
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
