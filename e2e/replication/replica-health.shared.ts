import { poll } from '@ipfs-cluster/testing/until'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { nodeClient } from '@ipfs-cluster/client/node'
import { create } from 'kubo-rpc-client'
import { parse } from 'yaml'
import { pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ipfsPins, pin, pinset } from '../harness/pins.ts'
import { Prometheus } from '../harness/prometheus.ts'
import { NO_REPAIR } from '../harness/safeguards.ts'
import { SmallDisk } from '../harness/small-disk.ts'

const ALERTS = join(import.meta.dirname, '../../deploy/helm/ipfs-cluster/monitoring/alerts.yml')
const UNPROVIDED = Array.from({ length: 25 }, (_, i) => rawCid(`nobody provides ${i}`).toString())

/** Milliseconds after a change within which every report has to agree with the IPFS nodes. */
const DEADLINE = 90_000
const STEP_TIMEOUT = 300_000

export interface ReplicaHealthOptions {
  /** Programs of the fifth peer. */
  lastBins: string
  pins: number
  intervals: 'quick' | 'default'
}

/** What the IPFS nodes hold, or what a report claims. */
interface Census {
  unavailable: string[]
  underReplicated: string[]
  /** Shards of the erasure-coded pin that no IPFS node holds. */
  lostShards: number
}

/**
 * Declares the scenario: five peers with two replicas of each pin meet a full disk, an emptied repository and a killed
 * peer. After each, all reports are compared with `pin ls` on the IPFS nodes.
 */
export function replicaHealthScenario({ lastBins, pins, intervals }: ReplicaHealthOptions): void {
  const directory = temporaryDirectory()
  const kubos = new Map<Peer, Kubo>()
  let namespace: Namespace
  let cluster: TestCluster
  let disk: SmallDisk
  let prometheus: Prometheus
  let client: ClusterClient
  let asked: Peer
  let full: Peer
  let emptied: Peer
  let killed: Peer
  /** Unprovided pins that count as stored, because a Go peer or a killed peer may have fetched them. */
  const doubted = new Set<string>()

  beforeAll(async () => {
    namespace = await Namespace.open()
    const factors = { CLUSTER_REPLICATIONFACTORMIN: '2', CLUSTER_REPLICATIONFACTORMAX: '2' }
    // Health must report replicas that stay lost.
    const env = { ...factors, ...NO_REPAIR, ...(intervals === 'default' && { CLUSTER_STATELESS_AUDITINTERVAL: '10s' }) }
    // Room for the unprovided pins and others: a Go peer does not start a pin while all its slots wait.
    cluster = new TestCluster({ namespace, intervals, env: { ...env, CLUSTER_STATELESS_CONCURRENTPINS: '20' } })
    disk = new SmallDisk(join(directory.path, 'disk'), 200)
    const [metricsPort = 0] = namespace.ports(1)
    const endpoint = (port: number): Record<string, string> => ({
      CLUSTER_METRICS_ENABLESTATS: 'true',
      CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}`
    })
    asked = await cluster.make(OUR_BINS, { ipfsPort: undefined, env: endpoint(metricsPort) })
    full = await cluster.make(OUR_BINS, {
      ipfsPort: undefined,
      env: { CLUSTER_IPFSNODE_REPO: join(disk.path, 'ipfs') }
    })
    emptied = await makeWithKubo(OUR_BINS)
    killed = await cluster.make(OUR_BINS, { ipfsPort: undefined })
    await makeWithKubo(lastBins)
    for (const peer of cluster.peers) await cluster.join(peer)
    await cluster.settled()
    await connectNodes()
    client = nodeClient({ hosts: [`/ip4/127.0.0.1/tcp/${new URL(asked.rest).port}`] })
    prometheus = await Prometheus.start({ asked: { env: endpoint(await namespace.reach(metricsPort)) } })
  }, STEP_TIMEOUT)

  afterAll(async () => {
    await prometheus[Symbol.asyncDispose]()
    await client.close()
    await cluster[Symbol.asyncDispose]()
    await Promise.all([...kubos.values()].map(async (kubo) => kubo.kill()))
    await namespace[Symbol.asyncDispose]()
    disk[Symbol.dispose]()
    directory[Symbol.dispose]()
  })

  it(
    'reports CIDs without a provider as never stored, unless a Go peer may have fetched them',
    async () => {
      await Array.fromAsync(
        client.add([{ type: 'file', name: 'coded', content: randomBytes(2 << 20) }], { redundancy: 'standard' })
      )
      const numbers = Array.from({ length: pins }, (_, i) => i)
      const addNext = async (): Promise<void> => {
        for (let i = numbers.pop(); i !== undefined; i = numbers.pop()) {
          const file = { type: 'file', name: `${i}`, content: Buffer.from(`content ${i}`) } as const
          await Array.fromAsync(client.add([file], { userAllocations: pairOf(i) }))
        }
      }
      await Promise.all(Array.from({ length: 8 }, addNext))
      for (const [i, cid] of UNPROVIDED.entries()) await pin(asked, cid, { 'user-allocations': pairOf(i).join() })
      await untilReportsAgree({ unavailable: UNPROVIDED.toSorted(), underReplicated: [], lostShards: 0 })
      expect(await asked.ctl('safety')).toMatchObject({ code: doubted.size > 0 ? 2 : 0 })
      expect(await asked.ctl('safety', '--without', killed.id)).toMatchObject({ code: 0 })
    },
    STEP_TIMEOUT
  )

  it(
    'moves failed pins off a full disk and stops allocating to that peer',
    async () => {
      disk.fill()
      const provider = create({ url: asked.ipfsRpc })
      for (let i = 0; i < 20; i++) {
        const cid = await provider.block.put(randomBytes(100_000))
        await pin(asked, cid.toString(), { 'user-allocations': [full.id, emptied.id].join() })
      }
      await untilReportsAgree({ unavailable: UNPROVIDED.toSorted(), underReplicated: [], lostShards: 0 })
      expect((await client.healthChecks()).find(({ name }) => name === 'capacity')).toMatchObject({
        state: 'warning',
        peers: [full.id]
      })
      const next = await client.pin(await provider.block.put(randomBytes(100)), { userAllocations: [full.id] })
      expect(next.allocations).not.toContain(full.id)
    },
    STEP_TIMEOUT
  )

  it(
    'detects an emptied repository and restores its pins',
    async () => {
      const node = create({ url: emptied.ipfsRpc })
      const held = await ipfsPins(emptied.ipfsRpc)
      for (let i = 0; i < held.length; i += 100) {
        const query = held
          .slice(i, i + 100)
          .map((cid) => `arg=${cid}`)
          .join('&')
        await (await fetch(`${emptied.ipfsRpc}/pin/rm?${query}`, { method: 'POST' })).text()
      }
      await Array.fromAsync(node.repo.gc())
      await untilReportsAgree({ unavailable: UNPROVIDED.toSorted(), underReplicated: [], lostShards: 0 })
    },
    STEP_TIMEOUT
  )

  it(
    'counts no replica of a killed peer',
    async () => {
      const held = new Set(await ipfsPins(killed.ipfsRpc))
      const underReplicated = (await dataPins()).filter((cid) => held.has(cid)).sort()
      await killed.killWithNode()
      await untilReportsAgree({ unavailable: UNPROVIDED.toSorted(), underReplicated, lostShards: 1 })
      const gate = await asked.ctl('safety', '--without', emptied.id)
      expect(gate).toMatchObject({ code: 2, stdout: expect.stringContaining('would become unavailable') })
      expect(gate.stdout).toContain(`Already unavailable: ${doubted.size} pins.`)
    },
    STEP_TIMEOUT
  )

  it(
    'drains the dead peer to disks with space, and lists the pins that no peer ever held',
    async () => {
      const before = await ipfsPins(full.ipfsRpc)
      const neverHeld = (await pinsOf()).filter(
        ({ cid, allocations }) => UNPROVIDED.includes(cid) && allocations.includes(killed.id)
      )
      await client.peerDrain(killed.id)
      let progress = await client.peerDrainProgress(killed.id)
      const isDrainComplete = async (): Promise<boolean> => {
        progress = await client.peerDrainProgress(killed.id)
        return progress.left === 0
      }
      await poll(isDrainComplete, {
        timeout: STEP_TIMEOUT - DEADLINE,
        describe: () => JSON.stringify({ ...progress, blocking: progress.blocking.slice(0, 5) })
      })
      expect(neverHeld.length).toBeGreaterThan(0)
      expect(progress.neverHeld.map(cidToText).sort()).toEqual(neverHeld.map(({ cid }) => cid).sort())
      await untilReportsAgree({ unavailable: UNPROVIDED.toSorted(), underReplicated: [], lostShards: 0 }, 'crowded')
      expect((await ipfsPins(full.ipfsRpc)).sort()).toEqual(before.sort())
    },
    STEP_TIMEOUT
  )

  async function makeWithKubo(bins: string): Promise<Peer> {
    const path = join(directory.path, `kubo${kubos.size}`)
    mkdirSync(path)
    const kubo = await startKubo(pathOf('kubo'), path, namespace)
    const peer = await cluster.make(bins, { ipfsPort: kubo.port })
    kubos.set(peer, kubo)
    return peer
  }

  async function connectNodes(): Promise<void> {
    const nodes = cluster.peers.map(({ ipfsRpc }) => create({ url: ipfsRpc }))
    for (const [i, node] of nodes.entries()) {
      const [address] = (await node.id()).addresses
      for (const other of nodes.slice(0, i)) if (address !== undefined) await other.swarm.connect(address)
    }
  }

  /** Each pair of peers in turn. */
  function pairOf(i: number): string[] {
    return [cluster.at(i % 5).id, cluster.at((i + 1 + (Math.floor(i / 5) % 4)) % 5).id]
  }

  async function pinsOf(): Promise<{ cid: string; type: string; allocations: string[]; reference: string | null }[]> {
    return (await pinset(asked)).map((line) => JSON.parse(line) as Awaited<ReturnType<typeof pinsOf>>[number])
  }

  async function dataPins(): Promise<string[]> {
    return (await pinsOf()).filter(({ type }) => type === 'pin').map(({ cid }) => cid)
  }

  async function census(): Promise<Census> {
    const running = cluster.peers.filter((peer) => peer.running)
    const nodes = await Promise.all(running.map(async ({ ipfsRpc }) => new Set(await ipfsPins(ipfsRpc))))
    const replicasOf = (cid: string): number => nodes.filter((held) => held.has(cid)).length
    const cids = (await dataPins()).sort()
    const silent = cluster.peers.filter((peer) => !peer.running || peer.bins !== OUR_BINS)
    for (const { cid, allocations } of await pinsOf()) {
      if (UNPROVIDED.includes(cid) && silent.some(({ id }) => allocations.includes(id))) doubted.add(cid)
    }
    const shards = (await pinsOf()).filter(({ type }) => type === 'shard-pin')
    return {
      unavailable: cids.filter((cid) => replicasOf(cid) === 0),
      underReplicated: cids.filter((cid) => replicasOf(cid) === 1),
      lostShards: shards.filter(({ cid }) => replicasOf(cid) === 0).length
    }
  }

  /** What each surface has to report for a census. */
  function reportsFor({ underReplicated, lostShards, ...nodes }: Census, intact: string): Record<string, unknown> {
    const unavailable = nodes.unavailable.filter((cid) => doubted.has(cid))
    const counts = { unavailable: unavailable.length, underReplicated: underReplicated.length, uncertain: 0 }
    const codedState = lostShards === 0 ? intact : 'endangered'
    const isAtRisk = codedState !== 'healthy'
    return {
      overview: counts,
      safety: counts,
      metrics: counts,
      listed: { unavailable, underReplicated },
      checks: { replicas: unavailable.length > 0 ? 'critical' : 'ok', shards: isAtRisk ? 'warning' : 'ok' },
      coded: [codedState],
      alerts: [
        ...(isAtRisk ? ['IpfsClusterErasurePinsAtRisk'] : []),
        ...(unavailable.length > 0 ? ['IpfsClusterPinsUnavailable'] : []),
        ...(underReplicated.length > 0 ? ['IpfsClusterPinsUnderReplicated'] : [])
      ]
    }
  }

  async function reports(): Promise<Record<string, unknown>> {
    const countsOf = ({
      unavailable,
      underReplicated,
      uncertain
    }: Record<'unavailable' | 'underReplicated' | 'uncertain', number>): unknown => ({
      unavailable,
      underReplicated,
      uncertain
    })
    const gauge = async (name: string): Promise<number> =>
      Number((await prometheus.query(`ipfscluster_pins_${name}`))[0]?.value[1])
    const listed = async (state: string): Promise<string[]> => {
      const { stdout } = await asked.ctl('pin', 'ls', '--replicas', state)
      return (stdout.match(/^\w+/gm) ?? []).toSorted()
    }
    const checks = new Map((await client.healthChecks()).map(({ name, state }) => [name, state]))
    return {
      overview: countsOf((await client.overview()).pins),
      safety: countsOf((await client.safety()).pins),
      metrics: {
        unavailable: await gauge('unavailable'),
        underReplicated: await gauge('under_replicated'),
        uncertain: await gauge('uncertain')
      },
      listed: { unavailable: await listed('unavailable'), underReplicated: await listed('under_replicated') },
      checks: { replicas: checks.get('replicas'), shards: checks.get('shards') },
      coded: await Array.fromAsync(client.codedPins(), ({ state }) => state),
      alerts: await firingAlerts()
    }
  }

  async function firingAlerts(): Promise<string[]> {
    const { groups } = parse(readFileSync(ALERTS, 'utf8')) as { groups: { rules: { alert: string; expr: string }[] }[] }
    const rules = groups.flatMap((group) => group.rules).filter(({ alert }) => /Pins(Un|Retained)|Erasure/.test(alert))
    const firing: string[] = []
    for (const { alert, expr } of rules) if ((await prometheus.query(expr)).length > 0) firing.push(alert)
    return firing.sort()
  }

  /** @param intact - state of the erasure-coded pin while none of its shards is lost */
  async function untilReportsAgree(expected: Census, intact = 'healthy'): Promise<void> {
    const wanted = (): unknown => ({ nodes: expected, ...reportsFor(expected, intact) })
    let found: Record<string, unknown> & { nodes?: Census } = {}
    const agree = async (): Promise<boolean> => {
      found = { nodes: await census() }
      if (JSON.stringify(found.nodes) === JSON.stringify(expected)) found = { ...found, ...(await reports()) }
      return JSON.stringify(found) === JSON.stringify(wanted())
    }
    await poll(agree, { timeout: DEADLINE, describe: () => '' }).catch(() => {})
    const unrepaired = found.nodes?.underReplicated.find((cid) => !expected.underReplicated.includes(cid))
    if (unrepaired !== undefined) found = { ...found, why: await explain(unrepaired) }
    expect(found).toEqual(wanted())
  }

  /** What the peers report and have logged about a pin. */
  async function explain(cid: string): Promise<string[]> {
    const logs = cluster.peers.flatMap(({ daemon }, i) =>
      daemon.stderr
        .split('\n')
        .filter((line) => line.includes(cid) || line.includes('\trepair\t'))
        .map((line) => `peer${i} ${line}`)
    )
    return [...(await asked.ctl('status', '--why', cid)).stdout.split('\n'), ...logs]
  }
}
