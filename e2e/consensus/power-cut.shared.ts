import type { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

/** Kills all peers, once those of ours have written down whom they have met. */
export async function losePower(cluster: TestCluster): Promise<void> {
  await cluster.settled()
  const ours = cluster.peers.filter(({ bins }) => bins === OUR_BINS)
  await until(async () => ours.every(({ peerstore }) => peerstore.length === cluster.peers.length - 1))
  await Promise.all(cluster.peers.map((peer) => peer.kill()))
}
