/**
 * Compares the libp2p simulation with real daemons (docs/dev/research/calibration.md). Waits are measurement windows.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { loadPlan, stepsOf } from '@ipfs-cluster/simulator'
import type { Plan, Scenario } from '@ipfs-cluster/simulator'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins, pin } from '../harness/pins.ts'
import { until } from '../harness/until.ts'
import { LONG_BATCH_TIMEOUT, expectToPass, SCENARIOS } from './batches.shared.ts'

const TOLERANCE = 0.25

/** The time to repair depends on the phase of the periodic tasks, so both sides average several failures. */
const FAILURES = 5

/** Milliseconds, by default. */
const PING_INTERVAL = 15_000

/** Bytes of the IPv4 and TCP headers of a packet, with the timestamp option. */
const HEADER_SIZE = 52

/** Traffic is in bytes per second and peer, and times are in seconds. */
interface Figures {
  idleTraffic: number
  pinTraffic: number
  repairTimes: number[]
}

needs('namespaces', 'nftables').describe('the simulator', () => {
  it(
    'matches the traffic and the time to repair of five real peers within 25%',
    async () => {
      const plan = await loadPlan(`${SCENARIOS}/calibration.yaml`)
      const { scenario } = plan.runs.find(({ group }) => group.variant === 'pins')!
      const figures = { real: await measure(scenario), simulated: await simulate(plan) }
      const real = summarize(figures.real, scenario)
      const simulated = summarize(figures.simulated, scenario)
      console.log(figures, { real, simulated })
      expect(Object.keys(real).filter((key) => !(Math.abs(simulated[key]! / real[key]! - 1) <= TOLERANCE))).toEqual([])
    },
    LONG_BATCH_TIMEOUT
  )
})

function summarize(figures: Figures, { duration, peers, pins }: Scenario): Record<string, number> {
  const { idleTraffic, pinTraffic, repairTimes } = figures
  const bytesPerPin = ((pinTraffic - idleTraffic) * (duration / 1000) * peers) / pins
  return { idleTraffic, bytesPerPin, repairTime: mean(repairTimes) }
}

async function simulate(plan: Plan): Promise<Figures> {
  const outcomes = await expectToPass(plan)
  const valuesOf = (variant: string, key: 'traffic' | 'repairMax'): number[] =>
    outcomes.filter(({ run }) => String(run.group.variant).startsWith(variant)).map((each) => each.measurements[key]!)
  return {
    idleTraffic: mean(valuesOf('idle', 'traffic')),
    pinTraffic: mean(valuesOf('pins', 'traffic')),
    repairTimes: valuesOf('repair', 'repairMax')
  }
}

async function measure(scenario: Scenario): Promise<Figures> {
  const { warmup, duration, rmin, rmax, repairAfter } = scenario
  const env = {
    CLUSTER_REPAIR_AFTER: `${repairAfter}ms`,
    CLUSTER_REPLICATIONFACTORMIN: String(rmin),
    CLUSTER_REPLICATIONFACTORMAX: String(rmax)
  }
  await using namespace = await Namespace.open()
  await using cluster = new TestCluster({ namespace, env, intervals: 'default' })
  const { peers } = cluster
  for (let i = 1; i <= scenario.peers; i++) {
    // Peers do not announce the loopback addresses of their IPFS nodes.
    namespace.run('ip', 'address', 'add', `10.0.0.${i}/32`, 'dev', 'lo')
    await cluster.make(OUR_BINS, { host: `10.0.0.${i}`, ipfsPort: undefined })
  }
  await cluster.joinAll(peers)
  const steps = stepsOf(scenario)
  const cids = await Promise.all(steps.map(({ peer }, i) => putBlock(cluster.at(peer), `pin ${i}`)))

  const payload = countPayload(namespace, peers)
  const trafficDuring = async (requests: Promise<void>[]): Promise<number> => {
    const before = payload()
    const start = performance.now()
    await Promise.all([sleep(duration), ...requests])
    return (1000 * (payload() - before)) / (performance.now() - start) / peers.length
  }
  await sleep(warmup)
  const idleTraffic = await trafficDuring([])
  const pinTraffic = await trafficDuring(
    steps.map(({ at, peer }, i) => sleep(at).then(() => pin(cluster.at(peer), cids[i]!, { name: `pin${i}.v0` })))
  )
  const repairTimes: number[] = []
  for (let i = 0; i < FAILURES; i++) {
    await sleep((PING_INTERVAL * i) / FAILURES)
    repairTimes.push(await timeRepair(cluster, cids, rmin))
  }
  return { idleTraffic, pinTraffic, repairTimes }
}

/** Kills the peer with the most pins, waits for the repair and restarts the peer. Returns the seconds of the repair. */
async function timeRepair(cluster: TestCluster, cids: readonly string[], replicas: number): Promise<number> {
  const listPins = (): Promise<string[][]> =>
    Promise.all(cluster.peers.map(async ({ running, ipfsRpc }) => (running ? ipfsPins(ipfsRpc) : [])))
  const isSettled = async (): Promise<boolean> => {
    const lists = await listPins()
    return cids.every((cid) => lists.filter((list) => list.includes(cid)).length === replicas)
  }
  await until(isSettled)
  const counts = (await listPins()).map(({ length }) => length)
  const victim = cluster.at(counts.indexOf(Math.max(...counts)))
  const start = performance.now()
  await victim.killWithNode()
  await until(isSettled)
  const seconds = (performance.now() - start) / 1000
  await cluster.joinAll([victim])
  return seconds
}

/** Returns a function that reads the bytes of TCP payload on the cluster ports. */
function countPayload(namespace: Namespace, peers: readonly Peer[]): () => number {
  const ports = `{ ${peers.map(({ swarmAddress }) => swarmAddress.split('/')[4]).join()} }`
  const rules = ['sport', 'dport'].map((side) => `tcp ${side} ${ports} counter name cluster accept;`).join(' ')
  namespace.run(
    'nft',
    `table ip test { counter cluster {}; chain out { type filter hook output priority 0; ${rules} }; }`
  )
  return () => {
    const [, packets, bytes] = /packets (\d+) bytes (\d+)/.exec(namespace.run('nft', 'list counter ip test cluster'))!
    return Number(bytes) - HEADER_SIZE * Number(packets)
  }
}

async function putBlock({ ipfsRpc }: Peer, text: string): Promise<string> {
  const body = new FormData()
  body.set('file', new Blob([text]))
  const response = await fetch(`${ipfsRpc}/block/put`, { method: 'POST', body })
  return ((await response.json()) as { Key: string }).Key
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
