import { cidToText } from '@ipfs-cluster/api'
import type { FileInfo } from '@ipfs-cluster/api'
import { arg } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { hasManifest } from '../encryption/format.ts'

export const pathArg = arg({
  required: true,
  description: 'CID, @ALIAS, @ALIAS@VERSION or /ipns/NAME, with an optional path below it'
})

/** A path whose name is resolved, so that further requests get the same content. */
export type Location =
  | { readonly isEncrypted: true; readonly root: string; readonly path: string }
  | { readonly isEncrypted: false; readonly path: string; readonly info: FileInfo }

/**
 * Finds out what a path names.
 *
 * @param path - see `readContentPath`
 * @param options - without `decrypts`, an encrypted directory is a plain one
 */
export async function locate(
  client: ClusterClient,
  path: string,
  { decrypts, signal }: { decrypts: boolean; signal?: AbortSignal }
): Promise<Location> {
  const steps = path.split('/')
  const name = steps.splice(0, steps[0] === 'ipns' ? 2 : 1).join('/')
  const top = await client.contentStat(name, { signal }).catch((error: unknown) => {
    // A path can lead from another type of DAG to a file.
    if (steps.length === 0 || !(error instanceof ApiError) || error.status !== 400) throw error
  })
  const root = top?.cid === undefined ? name : cidToText(top.cid)
  if (decrypts && top?.type === 'directory' && (await hasManifest(client, root, signal)))
    return { isEncrypted: true, root, path: steps.join('/') }
  // A denylist can have the path below the name.
  if (name.startsWith('ipns/') && steps.length > 0) await client.contentStat(path, { signal })
  const resolved = [root, ...steps].join('/')
  const info = (steps.length === 0 ? top : undefined) ?? (await client.contentStat(resolved, { signal }))
  return { isEncrypted: false, path: resolved, info }
}
