import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { TransferProgress } from '../transfer-line.ts'
import type { UploadSource } from './interface.ts'

/** Uploads content incrementally if that is possible, and otherwise as a multipart body. Both yield the same outputs. */
export async function* upload(
  client: ClusterClient,
  source: UploadSource,
  params: AddParams,
  onProgress: (progress: TransferProgress) => void
): AsyncGenerator<AddedOutput, void, void> {
  const entries = await source.entries()
  if (source.incremental !== undefined && params.format === 'unixfs' && params.redundancy === 'none') {
    const { IncrementalUpload } = await import('./incremental.ts')
    const incremental = await IncrementalUpload.plan(client, source.incremental, params)
    if (incremental !== undefined) return yield* incremental.run(onProgress)
  }
  yield* client.add(entries, params, { onProgress })
}
