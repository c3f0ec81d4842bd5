import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { IncrementalUpload, Refusal } from './incremental.ts'
import type { ChangedFile, UploadListeners, UploadSource } from './interface.ts'

/**
 * Uploads content incrementally if that is possible, and otherwise as a multipart body. Both yield the same outputs.
 */
export async function* upload(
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
