import { TestCluster } from '../../e2e/harness/cluster.ts'
import type { Replicas } from '../../e2e/harness/replicas.ts'
import { replicasOf, shardPins, TWO_TO_THREE_REPLICAS } from '../../e2e/harness/replicas.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { until } from '../../e2e/harness/until.ts'
import { add, largeFile } from '../lib/add.ts'
import type { Scenario } from '../lib/scenario.ts'

const MIB = 1 << 20
const PEERS = 7
/** Of each file that is added meanwhile. */
const ADD_BYTES = 32 * MIB
/** Adds leave little CPU time for metrics, and a peer that is considered down would be repaired as well. */
const LONG_LIVED_METRICS = {
  CLUSTER_MONITORPINGINTERVAL: '15s',
  CLUSTER_DISK_METRICTTL: '30s',
  CLUSTER_TAGS_METRICTTL: '30s'
}

/** A cluster that rebuilds the shards of a lost peer, while files are added. */
export const repairs: Scenario = {
  name: 'repairs',
  async run({ bins, scale, env }) {
    if (bins !== OUR_BINS) return []
    const size = (scale === 'small' ? 64 : 512) * MIB
    const repair = { ...TWO_TO_THREE_REPLICAS, CLUSTER_REPAIR_AFTER: '0s' }
    await using cluster = new TestCluster({ env: { ...env, ...repair, ...LONG_LIVED_METRICS } })
    for (let i = 0; i < PEERS; i++) await cluster.make(bins, { ipfsPort: undefined })
    await cluster.joinAll(cluster.peers)
    const first = cluster.at(0)
    await add(first, largeFile(size, 0), { redundancy: 'standard' })
    const pins = await shardPins(first)
    const lost = pins.filter(({ allocations }) => allocations.length === 1 && allocations[0] !== first.id)
    const victim = cluster.peers.find(({ id }) => id === lost[0]?.allocations[0])
    if (victim === undefined) throw new Error('no other peer has a shard')
    const shards = lost.filter(({ allocations }) => allocations[0] === victim.id).map(({ cid }) => cid)
    await victim.killWithNode()

    let seed = 1_000_000
    const addOne = async (): Promise<number> => {
      seed += 1000
      return add(first, largeFile(ADD_BYTES, seed), { redundancy: 'standard' })
    }
    const replicasOfShard = (cid: string): Promise<Replicas> => replicasOf(cid, { peers: cluster.peers, asked: first })
    const areHealthy = async (): Promise<boolean> =>
      (await Promise.all(shards.map(replicasOfShard))).every(({ live }) => live > 0)
    await until(async () => (await replicasOfShard(shards[0] ?? '')).allocations.some((peer) => peer !== victim.id))
    const begun = performance.now()
    const during: number[] = []
    while (!(await areHealthy())) during.push(await addOne())
    const seconds = (performance.now() - begun) / 1000
    const after: number[] = []
    for (const _ of during) after.push(await addOne())
    const [speed, usual] = [during, after].map((times) => (times.length * ADD_BYTES) / MIB / sum(times))
    return [
      { name: 'rebuilding what a peer had', value: seconds, unit: 's' },
      { name: 'adds in the meantime', value: speed ?? NaN, unit: 'MiB/s' },
      { name: 'adds afterwards', value: usual ?? NaN, unit: 'MiB/s' },
      {
        name: 'speed of adds in the meantime to that afterwards',
        value: (speed ?? NaN) / (usual ?? NaN),
        unit: 'times'
      }
    ]
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((a, b) => a + b, 0)
}
