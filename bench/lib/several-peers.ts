import { TestCluster } from '../../e2e/harness/cluster.ts'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import type { Program } from '../../e2e/harness/process.ts'
import type { Figure, ScenarioContext } from './scenario.ts'

/** A running cluster. */
export interface MeasuredPeers {
  readonly first: Peer
  /** All of them. */
  readonly peers: readonly Peer[]
  /** Their processes. */
  readonly daemons: readonly Program[]
  /** Their IPFS nodes. */
  readonly nodes: readonly MockIpfs[]
}

/**
 * Measures a cluster of that many running peers whose IPFS nodes cost nothing.
 *
 * @param init - arguments of `ipfs-cluster-service init`
 */
export async function withPeers(
  size: number,
  context: ScenarioContext,
  measure: (cluster: MeasuredPeers, context: ScenarioContext) => Promise<Figure[]>,
  init: readonly string[] = []
): Promise<Figure[]> {
  // The intervals that a user has who changes nothing.
  await using cluster = new TestCluster({ intervals: 'default', ...(context.env && { env: context.env }) })
  const nodes: MockIpfs[] = []
  try {
    for (let i = 0; i < size; i++) {
      const node = await startMockIpfs()
      nodes.push(node)
      await cluster.add(context.bins, { ipfsPort: node.port, init })
    }
    await cluster.settled()
    const { peers } = cluster
    const [first] = peers
    if (first === undefined) throw new RangeError('the cluster has no peers')
    const figures = await measure({ first, peers, daemons: peers.map(({ daemon }) => daemon), nodes }, context)
    // A peer that is killed leaves no profile.
    await Promise.all(peers.map((peer) => peer.stop()))
    return figures
  } finally {
    await Promise.all(nodes.map((node) => node.stop()))
  }
}
