import { EXTENSION_PROTOCOL, PERSISTENT_PREFIX } from '@ipfs-cluster/gorpc'
import { discardUnpinned } from '../harness/garbage.ts'
import type { Peer } from '../harness/peer.ts'

/** Protocols of the calls that read blocks of shards. */
const PROTOCOLS = [EXTENSION_PROTOCOL, PERSISTENT_PREFIX + EXTENSION_PROTOCOL]

/** Size of a peer's IPFS repository after garbage collection. */
export async function repositoryOf(peer: Peer): Promise<{ objects: number; bytes: number }> {
  await discardUnpinned([peer])
  const answer = await peer.callNode('repo/stat')
  const { NumObjects, RepoSize } = (await answer.json()) as { NumObjects: number; RepoSize: number }
  return { objects: NumObjects, bytes: RepoSize }
}

/** Bytes that peers have given to others who read shards. */
export async function givenBytes(peers: readonly Peer[]): Promise<number> {
  const given = await Promise.all(
    peers.map(async ({ rest }) => {
      const traffic = (await (await fetch(`${rest}/health/bandwidth`)).json()) as Record<string, { total_out: number }>
      return PROTOCOLS.reduce((sum, protocol) => sum + (traffic[protocol]?.total_out ?? 0), 0)
    })
  )
  return given.reduce((a, b) => a + b, 0)
}
