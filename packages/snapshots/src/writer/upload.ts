import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { SnapshotError } from '../errors.ts'
import type { LiveFiles } from '../files/live-files.ts'
import { countOfPaths } from '../system-path.ts'
import type { IncrementalUpload, Refusal } from './incremental.ts'
import type { ChangedFile, UploadListeners, UploadSource } from './interface.ts'
import type { SourceInit } from './source.ts'

/**
 * The maximum number of passes over the sources. Only a disk that keeps failing in new places needs more than three.
 */
const MAX_PASSES = 5

/**
 * Uploads content incrementally if that is possible, and otherwise as a multipart body. Both yield the same outputs. A
 * snapshot can take several passes (`files/live-files.ts`). Call {@link checkComplete} afterwards.
 */
export async function* upload(
  client: ClusterClient,
  source: UploadSource,
  { params, walk: { live }, alias }: Pick<SourceInit, 'params' | 'walk' | 'alias'>,
  listeners: UploadListeners
): AsyncGenerator<AddedOutput, void, void> {
  if (live === undefined) return yield* uploadOnce(client, source, params, listeners)
  const reported = new FingerprintSet()
  // A path that is unreadable every night then costs no second pass.
  const newest = alias?.described?.versions.find(({ state }) => state !== 'failed')
  let isIncomplete = newest?.isIncomplete === true
  for (let pass = 1; ; pass++) {
    live.startPass(params.alias && isIncomplete)
    const marked = params.alias === undefined ? params : { ...params, alias: { ...params.alias, isIncomplete } }
    try {
      for await (const output of uploadOnce(client, source, marked, listeners)) {
        const isNew = reported.add(Buffer.concat([output.cid?.bytes ?? Buffer.of(), Buffer.from(output.name)]))
        const isRepeat = pass > 1 && !isNew && output.warning === undefined
        if (!isRepeat && !live.isTruncated(output.name)) yield output
      }
      return
    } catch (error) {
      listeners.signal?.throwIfAborted()
      live.checkReadable()
      if (!live.needsPass || pass === MAX_PASSES) throw error
    }
    isIncomplete = live.unreadable > 0
  }
}

/** @throws SnapshotError `ERR_INCOMPLETE_SNAPSHOT` if an upload has left out paths that it could not read */
export function checkComplete(live: LiveFiles | undefined): void {
  if (live === undefined || live.unreadable === 0) return
  const problem = `the snapshot is incomplete: cannot read ${countOfPaths(live.unreadable)}`
  throw new SnapshotError('ERR_INCOMPLETE_SNAPSHOT', problem)
}

async function* uploadOnce(
  client: ClusterClient,
  source: UploadSource,
  params: AddParams,
  listeners: UploadListeners
): AsyncGenerator<AddedOutput, void, void> {
  const entries = await source.entries()
  const planned = await plan(client, source, params)
  if ('run' in planned) return yield* planned.run(listeners)
  let { reason } = planned
  for await (const output of client.add(entries, params, listeners)) {
    // The warning waits for the first output, because the regular upload may be refused for the same reason.
    if (reason !== undefined) listeners.warn(`uploading all files: ${reason}`)
    reason = undefined
    yield output
  }
}

/** The files that {@link upload} would send. */
export async function* changedFiles(
  client: ClusterClient,
  source: UploadSource,
  params: AddParams
): AsyncGenerator<ChangedFile, void, void> {
  const entries = await (source.files?.() ?? source.entries())
  const planned = await plan(client, source, params)
  if ('run' in planned) return yield* planned.changes()
  if (planned.error !== undefined) throw planned.error
  for await (const entry of entries) {
    if (entry.type !== 'file') continue
    let bytes = 0
    for await (const chunk of readContent(entry.content)) bytes += chunk.length
    yield { name: entry.name, bytes }
  }
}

async function plan(
  client: ClusterClient,
  { incremental }: UploadSource,
  params: AddParams
): Promise<IncrementalUpload | Refusal> {
  if (incremental === undefined || params.format !== 'unixfs' || params.redundancy !== 'none') return {}
  const { IncrementalUpload } = await import('./incremental.ts')
  return IncrementalUpload.plan(client, incremental, params)
}
