import { unescape } from 'node:querystring'
import { DAG_PB } from '@ipfs-cluster/dag'
import { KuboError, readRedirects, REDIRECTS_FILE, RedirectsError, resolve, unixfsNode } from '@ipfs-cluster/dag/read'
import type { BlockReader, RedirectRule } from '@ipfs-cluster/dag/read'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ClusterContent } from '../../content/content.ts'

/** Milliseconds to read the root directory and one file of at most 64 KiB. */
const READ_TIMEOUT = 20_000

/** Resolves a path of the site. @returns undefined if it does not exist */
type Find = (segments: string[]) => Promise<CID | undefined>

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
    const find: Find = (segments) =>
      resolve(blocks, { namespace: 'ipfs', root, segments }, { signal }).then(
        ({ cid }) => cid,
        (err: unknown) => {
          // There is no such file, or its parent is not a directory.
          if (err instanceof KuboError) return undefined
          throw err
        }
      )
    const file = await find([REDIRECTS_FILE])
    if (file === undefined) return undefined
    let problem: string | undefined
    try {
      const rules = await readRedirects(blocks, await unixfsNode(blocks, file, { signal }), { signal })
      problem = await catchAllProblem(rules, find)
    } catch (err) {
      if (!(err instanceof KuboError || err instanceof RedirectsError)) throw err
      problem = (err instanceof RedirectsError ? err : new RedirectsError(err.message)).message
    }
    return (
      problem &&
      `${problem}. A gateway would fail every route. Correct the file, or add content that is not a site with --wrap-with-directory`
    )
  })
}

/** Checks the rewrite for all paths. Any other unusable rule fails only its own paths, and such sites work with Kubo. */
async function catchAllProblem(rules: readonly RedirectRule[], find: Find): Promise<string | undefined> {
  const rule = rules.find(({ from }) => from === '/*')
  if (rule?.status !== 200) return undefined
  const subject = `the rule for /* in ${REDIRECTS_FILE}`
  if (!/^\/(?!\/)/.test(rule.to)) return `${subject} has a URL and the status 200, but a gateway is not a proxy`
  // With a placeholder, the target depends on the request.
  if (rule.to.includes(':')) return undefined
  const segments = unescape(new URL(`http://site.invalid${rule.to}`).pathname)
    .split('/')
    .filter(Boolean)
  return (await find(segments)) === undefined ? `the target of ${subject} does not exist` : undefined
}
