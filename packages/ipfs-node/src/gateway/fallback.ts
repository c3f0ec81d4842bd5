import { readRedirects, REDIRECTS_FILE } from '@ipfs-cluster/dag/read'
import type { RedirectRule } from '@ipfs-cluster/dag/read'
import { LRUCache } from 'lru-cache'
import type { Content } from './content.ts'
import { applyRules, isRedirect } from './redirects.ts'
import { redirect } from './reply.ts'
import type { Reply } from './reply.ts'
import { decodePath } from './request.ts'
import type { GatewayRequest } from './request.ts'
import { nodeOf, unixfsReply } from './unixfs.ts'

/** Rules by the CID of their file. A single-page application needs them for each page. */
const parsed = new LRUCache<string, RedirectRule[]>({ max: 16 })

/**
 * Reply that the `_redirects` file of a site defines for a path that does not exist. Rules never apply to the target of
 * another rule, so they cannot loop.
 *
 * @returns undefined if no rule matches
 */
export async function fallbackReply(request: GatewayRequest, content: Content): Promise<Reply | undefined> {
  const target = applyRules(await readRules(content), content.route.segments, request.query)
  if (target === undefined) return undefined
  const { status, to } = target
  if (isRedirect(status)) return redirect(status, to, { 'Cache-Control': content.cacheControl.content })
  const entry = await content.open(decodePath(to))
  // The client keeps its URL, even if the target is a directory. Ranges do not apply to an error page.
  const rewritten = { ...request, pathname: `${to}/`, headers: status === 200 ? request.headers : {} }
  const reply = content.describe(request, entry, await unixfsReply(rewritten, content, entry))
  return status === 200 ? reply : { ...reply, status }
}

async function readRules(content: Content): Promise<RedirectRule[]> {
  const entry = await content.find([REDIRECTS_FILE])
  if (entry === undefined) return []
  const cached = parsed.get(entry.cid.toString())
  if (cached !== undefined) return cached
  const rules = await readRedirects(content.blocks, await nodeOf(entry, content), content.read)
  parsed.set(entry.cid.toString(), rules)
  return rules
}
