import type { IncomingMessage } from 'node:http'
import { isDisguisedPage } from '@ipfs-cluster/runtime'
import type { NodeHeaders } from './node-headers.ts'

/**
 * True if a request may come from a web page whose origin the node does not allow. Anyone who can reach the proxy can
 * pin and unpin, and so can a page in a local browser. As in Kubo, a browser that sends neither `Origin` nor `Referer`
 * is refused too.
 */
export async function isCrossOrigin(request: IncomingMessage, node: Pick<NodeHeaders, 'allows'>): Promise<boolean> {
  const { origin, referer, 'user-agent': agent = '' } = request.headers
  if (origin === undefined && referer === undefined) return agent.startsWith('Mozilla') || isDisguisedPage(request)
  if (origin !== undefined && !(await node.allows(request, origin))) return true
  return referer !== undefined && !(await node.allows(request, originOf(referer)))
}

function originOf(url: string): string {
  return URL.canParse(url) ? new URL(url).origin : 'null'
}
