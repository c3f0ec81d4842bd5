import { TestCluster } from '../../e2e/harness/cluster.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { add, largeFile } from '../lib/add.ts'
import { childrenOf, cpuSeconds, peakMemory } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'

const MIB = 1 << 20
const SIZES = { small: 64 * MIB, full: 1024 * MIB, large: 10 * 1024 * MIB }
const PEERS = 6

interface Cost {
  seconds: number
  /** CPU time of all peers and IPFS nodes. */
  cpu: number
  /** Peak memory in MiB of the peer that the file was sent to. */
  peer: number
  /** Highest peak memory in MiB among the IPFS nodes. With two replicas, four of the six nodes are idle. */
  node: number
}

/** A large file added to one of six peers, in two replicas and in an erasure code of 4 data and 2 parity shards. */
export const codedAdds: Scenario = {
  name: 'coded-adds',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    const size = SIZES[context.scale]
    const plain = await measure(context, size, { 'replication-min': '2', 'replication-max': '2' })
    const coded = await measure(context, size, { redundancy: 'standard' })
    return [
      ...figuresOf('two replicas', plain, size),
      ...figuresOf('coded', coded, size),
      { name: 'speed of coded to that of two replicas', value: plain.seconds / coded.seconds, unit: 'times' }
    ]
  }
}

function figuresOf(how: string, { seconds, cpu, peer, node }: Cost, size: number): Figure[] {
  return [
    { name: `${how}: speed`, value: size / MIB / seconds, unit: 'MiB/s' },
    { name: `${how}: CPU of all processes`, value: (cpu * 1000) / (size / MIB), unit: 'ms/MiB' },
    { name: `${how}: peak memory of the peer`, value: peer, unit: 'MiB' },
    { name: `${how}: peak memory of any IPFS node`, value: node, unit: 'MiB' }
  ]
}

/** On a cluster of its own: memory is compared from a fresh start, and the disk needs space for one of them only. */
async function measure(
  { bins, env }: ScenarioContext,
  size: number,
  query: Readonly<Record<string, string>>
): Promise<Cost> {
  await using cluster = new TestCluster({ intervals: 'default', ...(env && { env }) })
  for (let i = 0; i < PEERS; i++) await cluster.make(bins, { ipfsPort: undefined })
  await cluster.joinAll(cluster.peers)
  const first = cluster.at(0)
  const nodes = cluster.peers.flatMap(({ daemon }) => childrenOf(daemon.pid))
  const processes = [...cluster.peers.map(({ daemon }) => daemon.pid), ...nodes]
  const cpu = (): number => processes.reduce((sum, pid) => sum + cpuSeconds(pid), 0)
  await add(first, largeFile(2 * MIB, 1_000_000), query)
  const before = cpu()
  const seconds = await add(first, largeFile(size, 0), query)
  const node = Math.max(...nodes.map((pid) => peakMemory(pid)))
  const cost = { seconds, cpu: cpu() - before, peer: peakMemory(first.daemon.pid), node }
  // A peer that is killed leaves no profile.
  await Promise.all(cluster.peers.map((peer) => peer.stop()))
  return cost
}
