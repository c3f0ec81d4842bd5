import { basename, dirname, join, resolve } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { SnapshotError } from '../errors.ts'
import { resolveLinks } from '../files/directories.ts'
import type { Change } from '../restorer/merge.ts'
import { asArchive } from '../restorer/restore.ts'
import type { RestoreOptions } from '../restorer/restore.ts'
import { incompleteVersion } from '../tree/incomplete.ts'
import type { Selection } from '../tree/interface.ts'
import type { Sink } from '../tree/sink.ts'
import type { TransferProgress } from '../writer/interface.ts'
import { downloadCopy } from './copy-download.ts'
import { describeAlias, open, warnOfIncomplete } from './open.ts'
import type { OpenSnapshotInit } from './open.ts'
import { RestoreMark } from './restore-mark.ts'
import { Session } from './session.ts'

export interface RestoreSnapshotInit
  extends
    OpenSnapshotInit,
    Pick<RestoreOptions, 'force' | 'archive' | 'preserved' | 'onPreserved' | 'onFailure' | 'onKept'> {
  /** The path to write to. If it gets a whole version of an alias, it becomes a working copy. */
  readonly target: string
  /** Chooses another destination, once the type of the content is known. @default `target` */
  readonly redirect?: ((content: Selection) => Promise<string | Sink>) | undefined
  /** The names of the path to restore, below the root. @default the root */
  readonly path?: readonly string[] | undefined
  /** Writes one TAR archive, in which the content has this name. It implies `isRaw`. @default no archive */
  readonly tarName?: string | undefined
  readonly onProgress?: ((progress: TransferProgress) => void) | undefined
  /** Receives each path that differs between a working copy and a newer version. */
  readonly onChange?: ((path: string, change: Change) => void) | undefined
}

/**
 * Restores a version that a key of the reader has written for the alias, or any content by its CID. It deletes nothing,
 * and keeps the changes in a working copy. Until it has written every path of a complete version, `writeSnapshot` with
 * the same records refuses the directory.
 *
 * @throws SnapshotError with `remedies` for a refusal; `ERR_CONFLICT` if local files are in the way;
 *   `ERR_INCOMPLETE_RESTORE` if other entries have failed; `ERR_KEPT_NEWER` after filling the gaps of an incomplete
 *   version whose files differ; `ERR_ATTRIBUTES` if only modes, owners or times are missing;
 *   `ERR_INCOMPLETE_VERSION` after restoring a directory of an incomplete version; and the errors of the client
 */
export async function restoreSnapshot(client: ClusterClient, init: RestoreSnapshotInit): Promise<void> {
  const session = new Session(client, init)
  const { alias, version, cid, target, path = [], tarName, archive = false, encrypt = true, isRaw } = init
  // An empty path would select the working directory.
  if (target === '') throw new SnapshotError('ERR_FAILED', 'the path of the target is empty')
  const request = { target, alias, version, cid: cid && cidToText(cid), path: path.join('/'), archive, encrypt }
  const mark = new RestoreMark(session, { ...request, isRaw })
  if (tarName === undefined) await mark.request()
  try {
    await download(session, init, mark)
  } catch (error) {
    await mark.onError(error)
    throw error
  }
}

async function download(session: Session, init: RestoreSnapshotInit, mark: RestoreMark): Promise<void> {
  const { alias, path = [], tarName, archive = false } = init
  const isRaw = init.isRaw === true || tarName !== undefined
  // A part of a version or its ciphertext is not a working copy, so it cannot be the base of the next version.
  const isWhole = path.length === 0 && !isRaw
  const [opened, described] = await Promise.all([
    open(session, { ...init, isRaw }, isWhole ? resolve(init.target) : undefined),
    describeAlias(session, init)
  ])
  const { tree, isCurrent } = opened
  const incomplete = incompleteVersion(described, tree, isCurrent)
  const isIncomplete = incomplete !== undefined
  let type: Selection['type']
  try {
    const selection = await tree.select(path, { archive })
    type = selection.type
    const content = tarName === undefined ? selection : await asArchive(selection, tarName)
    const destination = await destinationOf(init, content).catch(async (error: unknown) => {
      await mark.withdraw()
      throw error
    })
    if (typeof destination !== 'string') {
      await mark.withdraw()
      await content.restore(destination)
    } else {
      const options = optionsOf(session, init, destination, content)
      if (alias === undefined || !isWhole)
        await mark.restore(content, options, { root: tree.root, described, isCurrent, isIncomplete })
      else {
        const copy = { ...opened, name: alias, described, isIncomplete, mark, onChange: init.onChange }
        await downloadCopy(session, copy, content, options)
      }
    }
  } catch (error) {
    session.signal?.throwIfAborted()
    if (incomplete !== undefined) warnOfIncomplete(session, incomplete)
    throw error
  }
  // A single file is whole in any version.
  if (incomplete !== undefined && type === 'directory') throw incomplete
}

function optionsOf(
  { cacheDirectory, onCacheFailure }: Session,
  init: RestoreSnapshotInit,
  root: string,
  content: Selection
): RestoreOptions {
  let bytes = 0
  const onBytes = (name: string, count: number): void => {
    init.signal?.throwIfAborted()
    bytes += count
    init.onProgress?.({ name, bytes, total: content.size })
  }
  return { ...init, root, cacheDirectory, onCacheFailure, onBytes }
}

async function destinationOf({ redirect, target }: RestoreSnapshotInit, content: Selection): Promise<string | Sink> {
  return (await redirect?.(content)) ?? withoutLinks(target)
}

function withoutLinks(path: string): string {
  const absolute = resolve(path)
  return join(resolveLinks(dirname(absolute)), basename(absolute))
}
