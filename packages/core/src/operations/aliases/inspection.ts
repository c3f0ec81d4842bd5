import { unescape } from 'node:querystring'
import { DAG_PB, RAW } from '@ipfs-cluster/dag'
import { KuboError, readRedirects, REDIRECTS_FILE, RedirectsError, resolve, unixfsNode } from '@ipfs-cluster/dag/read'
import type { BlockReader, RedirectRule } from '@ipfs-cluster/dag/read'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ClusterContent } from '../../content/content.ts'
import { encryptionOf } from '../../content/encrypted.ts'

/** Milliseconds to read the root directory and one file of at most 64 KiB. */
const READ_TIMEOUT = 20_000

/** Resolves a path of the site. @returns undefined if it does not exist */
type Find = (segments: string[]) => Promise<CID | undefined>

/** The result of inspecting the content of a version. */
export interface Inspection {
  readonly isEncrypted: boolean
  /** See `AliasVersion.encryptedSize`. */
  readonly encryptedSize?: string | undefined
  /** Why a gateway would fail the routes of the site. */
  readonly problem?: string | undefined
}

/** @throws if the content cannot be read now */
export async function inspect(
  content: Pick<ClusterContent, 'open'>,
  root: CID,
  options: AbortOptions
): Promise<Inspection> {
  if (root.code !== DAG_PB && root.code !== RAW) return { isEncrypted: false }
  return withDeadline(READ_TIMEOUT, options.signal, async (signal) => {
    const source = content.open(root, { signal })
    const blocks: BlockReader = { get: (cid) => source.getBlock(cid, { signal }) }
    const encryption = await encryptionOf(blocks, root, { signal })
    if (encryption !== undefined) return { isEncrypted: true, ...encryption }
    return { isEncrypted: false, problem: await findSiteProblem(blocks, root, { signal }) }
  })
}

/**
 * Checks content with the code of the gateway. Any directory counts as a site, because each peer configures its own
 * hosts.
 */
async function findSiteProblem(blocks: BlockReader, root: CID, options: AbortOptions): Promise<string | undefined> {
  const find: Find = (segments) =>
    resolve(blocks, { namespace: 'ipfs', root, segments }, options).then(
      ({ cid }) => cid,
      (err: unknown) => {
        // There is no such file, or its parent is not a directory.
        if (err instanceof KuboError) return undefined
        throw err
      }
    )
  const file = root.code === DAG_PB ? await find([REDIRECTS_FILE]) : undefined
  if (file === undefined) return undefined
  let problem: string | undefined
  try {
    const rules = await readRedirects(blocks, await unixfsNode(blocks, file, options), options)
    problem = await catchAllProblem(rules, find)
  } catch (err) {
    if (!(err instanceof KuboError || err instanceof RedirectsError)) throw err
    problem = (err instanceof RedirectsError ? err : new RedirectsError(err.message)).message
  }
  return (
    problem &&
    `${problem}. A gateway would fail every route. Correct the file, or add content that is not a site with --wrap-with-directory`
  )
}

/**
 * Checks the rewrite for all paths. Any other unusable rule fails only its own paths, and such sites work with Kubo.
 */
async function catchAllProblem(rules: readonly RedirectRule[], find: Find): Promise<string | undefined> {
  const rule = rules.find(({ from }) => from === '/*')
  if (rule?.status !== 200) return undefined
  const subject = `the rule for /* in ${REDIRECTS_FILE}`
  if (!/^\/(?!\/)/.test(rule.to)) return `${subject} has a URL and the status 200, but a gateway is not a proxy`
  // With a placeholder, the target depends on the request, so it cannot be checked.
  if (rule.to.includes(':')) return undefined
  const { pathname } = new URL(`http://site.invalid${rule.to}`)
  const segments = unescape(pathname).split('/').filter(Boolean)
  return (await find(segments)) === undefined ? `the target of ${subject} does not exist` : undefined
}
