import type { Peer } from './peer.ts'
import { OUR_BINS } from './peer.ts'

/**
 * Empties the trash of running peers, and collects the garbage of their IPFS nodes. Call it before you assert that content
 * has survived, because both hide a wrong removal. The nodes are called directly, since a peer refuses a collection that
 * would destroy content.
 *
 * @param token - of an administrator, if the REST API requires one
 * @throws Error if a peer or its node fails
 */
export async function discardUnpinned(peers: readonly Peer[], token?: string): Promise<void> {
  const running = peers.filter((peer) => peer.running)
  for (const peer of running) await emptyTrash(peer, token)
  await Promise.all(running.map(async (peer) => textOf(await peer.callNode('repo/gc?quiet=true'))))
}

/**
 * The first step of {@link discardUnpinned}, and the only one for a mock IPFS node, which has no blocks.
 *
 * @throws Error if this peer fails. The request also reaches the others, which may be down
 */
export async function emptyTrash(peer: Peer, token?: string): Promise<void> {
  // Go peers have no trash.
  if (peer.bins !== OUR_BINS) return
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  const text = await textOf(await fetch(`${peer.rest}/trash?all=true`, { method: 'DELETE', headers }))
  const own = (JSON.parse(text) as { peer: string; error?: string }[]).find((result) => result.peer === peer.id)
  if (own === undefined || own.error !== undefined) throw new Error(`${peer.id} has not emptied its trash: ${text}`)
}

async function textOf(response: Response): Promise<string> {
  const text = await response.text()
  if (!response.ok) throw new Error(`${response.url} failed with status ${response.status}: ${text}`)
  return text
}
