import type { TestCluster } from './cluster.ts'
import type { Peer } from './peer.ts'
import { OUR_BINS } from './peer.ts'

/** Environment variables of a peer with Raft consensus. */
export const RAFT_ENV: Readonly<Record<string, string>> = {
  // Longer than the defaults, so that a busy machine does not cause elections.
  CLUSTER_RAFT_HEARTBEATTIMEOUT: '2s',
  CLUSTER_RAFT_ELECTIONTIMEOUT: '2s',
  CLUSTER_RAFT_LEADERLEASETIMEOUT: '2s',
  // A removed peer notices its removal at this interval.
  CLUSTER_PEERWATCHINTERVAL: '1s'
}

const STEADY_LEADER = {
  CLUSTER_RAFT_HEARTBEATTIMEOUT: '4s',
  CLUSTER_RAFT_ELECTIONTIMEOUT: '4s',
  CLUSTER_RAFT_LEADERLEASETIMEOUT: '4s',
  CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '2m'
}
const STEADY_FOLLOWER = { ...STEADY_LEADER, CLUSTER_RAFT_HEARTBEATTIMEOUT: '1h', CLUSTER_RAFT_ELECTIONTIMEOUT: '1h' }

export interface RaftPeersOptions {
  /** Index of the only peer that starts elections. Default: all do. */
  leader?: number
  /** RPC port of the IPFS node of each peer. Default: mock nodes. */
  ipfsPorts?: readonly number[]
}

/**
 * Creates and starts peers with Raft consensus.
 *
 * @param cluster - a cluster without peers
 * @param bins - directory of the programs of each peer
 */
export async function makeRaftPeers(
  cluster: TestCluster,
  bins: readonly string[],
  { leader, ipfsPorts = [] }: RaftPeersOptions = {}
): Promise<Peer[]> {
  const peers: Peer[] = []
  for (const [n, each] of bins.entries()) {
    const ipfsPort = ipfsPorts[n]
    peers.push(
      await cluster.make(each, {
        init: ['--consensus', 'raft'],
        env: RAFT_ENV,
        ...(ipfsPort !== undefined && { ipfsPort })
      })
    )
  }
  await startAsRaftPeerset(peers, leader)
  return peers
}

/** Starts new Raft peers as one cluster. @param leader - see {@link RaftPeersOptions.leader} */
export async function startAsRaftPeerset(peers: readonly Peer[], leader?: number): Promise<void> {
  for (const peer of peers) {
    const others = peers.filter((other) => other !== peer)
    if (leader !== undefined) Object.assign(peer.env, peer === peers[leader] ? STEADY_LEADER : STEADY_FOLLOWER)
    peer.env.CLUSTER_RAFT_INITPEERSET = others.map(({ id }) => id).join()
    peer.env.CLUSTER_PEERADDRESSES = others.map(({ swarmAddress }) => swarmAddress).join()
  }
  await Promise.all(peers.map(async (peer) => peer.start()))
}

/** The leader according to the logs of our peers; undefined if they know none. */
export function raftLeader(peers: readonly Peer[]): Peer | undefined {
  const roles = peers
    .filter(({ bins, running }) => bins === OUR_BINS && running)
    .map((peer) => {
      const line = [...peer.daemon.stderr.matchAll(/(\w+)\)? (?:is the leader|no leader) in term (\d+)/g)].at(-1)
      return { id: line?.[1] === 'peer' ? peer.id : line?.[1], term: Number(line?.[2] ?? 0) }
    })
  const newest = roles.toSorted((a, b) => b.term - a.term)[0]
  return peers.find(({ id, running }) => running && id === newest?.id)
}
