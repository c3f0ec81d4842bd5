import { resolve } from 'node:path'
import type { Multiaddr } from '@ipfs-cluster/api'
import type { RaftConfig } from '@ipfs-cluster/config'
import type { RaftInit } from './interface.ts'

/** Default directory of log and snapshots. */
const DATA_DIRECTORY = 'raft'

/**
 * Options of the consensus from the section `consensus.raft` of service.json.
 *
 * @param place - the directory of the peer, and addresses of peers to join
 */
export function raftInitFromConfig(
  raft: Partial<RaftConfig> = {},
  { directory, bootstrap = [] }: { directory: string; bootstrap?: readonly Multiaddr[] }
): RaftInit {
  return {
    ...raft,
    // Unlike other paths, this path is relative to the working directory, as in the Go release.
    dataFolder: raft.dataFolder ? resolve(raft.dataFolder) : resolve(directory, DATA_DIRECTORY),
    isStaging: bootstrap.length > 0,
    bootstrapPeers: bootstrap.flatMap((address) => /\/p2p\/([^/]+)$/.exec(address)?.[1] ?? [])
  }
}
