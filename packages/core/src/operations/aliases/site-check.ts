import { DAG_PB } from '@ipfs-cluster/dag'
import { KuboError, readRedirects, REDIRECTS_FILE, RedirectsError, resolve, unixfsNode } from '@ipfs-cluster/dag/read'
import type { BlockReader } from '@ipfs-cluster/dag/read'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ClusterContent } from '../../content/content.ts'

/** Milliseconds to read the root directory and one file of at most 64 KiB. */
const READ_TIMEOUT = 20_000

/**
 * Checks content with the code of the gateway. Any directory counts as a site, because each peer has its own hosts.
 *
 * @returns why a gateway would fail the routes of the site; undefined if it would not
 * @throws if the content cannot be read now
 */
export async function findSiteProblem(
  content: Pick<ClusterContent, 'open'>,
  root: CID,
  options: AbortOptions
): Promise<string | undefined> {
  if (root.code !== DAG_PB) return undefined
  return withDeadline(READ_TIMEOUT, options.signal, async (signal) => {
    const source = content.open(root, { signal })
    const blocks: BlockReader = { get: (cid) => source.getBlock(cid, { signal }) }
    let file: CID | undefined
    try {
      file = (await resolve(blocks, { namespace: 'ipfs', root, segments: [REDIRECTS_FILE] }, { signal })).cid
      await readRedirects(blocks, await unixfsNode(blocks, file, { signal }), { signal })
      return undefined
    } catch (err) {
      if (!(err instanceof KuboError || err instanceof RedirectsError)) throw err
      // There is no such file, or the root is not a directory.
      if (file === undefined) return undefined
      const { message } = err instanceof RedirectsError ? err : new RedirectsError(err.message)
      return `${message}. A gateway would fail every route. Correct the file, or add content that is not a site with --wrap-with-directory`
    }
  })
}
