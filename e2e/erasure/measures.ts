import type { Peer } from '../harness/peer.ts'

/** Protocol of the calls that peers of the Go release do not know; one of them reads blocks of shards. */
const EXTENSIONS = '/ipfscluster-ts/rpc/1.0.0'

/** Size of a peer's IPFS repository after garbage collection. */
export async function repositoryOf({ ipfsRpc }: Peer): Promise<{ objects: number; bytes: number }> {
  await (await fetch(`${ipfsRpc}/repo/gc?quiet=true`, { method: 'POST' })).text()
  const answer = await fetch(`${ipfsRpc}/repo/stat`, { method: 'POST' })
  const { NumObjects, RepoSize } = (await answer.json()) as { NumObjects: number; RepoSize: number }
  return { objects: NumObjects, bytes: RepoSize }
}

/** Bytes that peers have given to others who read shards. */
export async function givenBytes(peers: readonly Peer[]): Promise<number> {
  const given = await Promise.all(
    peers.map(async ({ rest }) => {
      const traffic = (await (await fetch(`${rest}/health/bandwidth`)).json()) as Record<string, { total_out: number }>
      return traffic[EXTENSIONS]?.total_out ?? 0
    })
  )
  return given.reduce((a, b) => a + b, 0)
}
