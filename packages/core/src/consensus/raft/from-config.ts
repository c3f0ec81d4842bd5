import { resolve } from 'node:path'
import type { Multiaddr } from '@ipfs-cluster/api'
import type { RaftConfig } from '@ipfs-cluster/config'
import type { RaftInit } from './interface.ts'

/** Default folder of log and snapshots. */
const DATA_FOLDER = 'raft'

/**
 * Options of the consensus from the section `consensus.raft` of service.json.
 *
 * @param place - the folder of the peer, and addresses of peers to join
 */
export function raftInitFromConfig(
  raft: Partial<RaftConfig> = {},
  { folder, bootstrap = [] }: { folder: string; bootstrap?: readonly Multiaddr[] }
): RaftInit {
  return {
    ...raft,
    // Unlike other paths, relative to the working directory, as in the Go release.
    dataFolder: raft.dataFolder ? resolve(raft.dataFolder) : resolve(folder, DATA_FOLDER),
    isStaging: bootstrap.length > 0,
    bootstrapPeers: bootstrap.flatMap((address) => /\/p2p\/([^/]+)$/.exec(address)?.[1] ?? [])
  }
}
