import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from '@jest/globals'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { rawCid } from '../harness/cids.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, pinMany, PinStream } from '../harness/pins.ts'
import { freePorts } from '../harness/ports.ts'
import type { Outcome } from '../harness/process.ts'
import { Program } from '../harness/process.ts'
import type { Prometheus } from '../harness/prometheus.ts'
import { until } from '../harness/until.ts'
import type { AlertTestbed } from './alert-testbed.shared.ts'

const MIB = 1024 * 1024

/** Number of pinset changes that exceeds the threshold of PeerBehind. */
const CHANGES = 110

/** Number of pins that exceeds the threshold of QueueGrows, even though one pin times out every second. */
const QUEUED = 1300

export interface Fault {
  inject(prometheus: Prometheus): Promise<unknown> | void
  clear(): Promise<unknown> | void
}

export interface AlertScenario {
  readonly fault: string
  /** Alerts that the fault must trigger, without the prefix `IpfsCluster`. */
  readonly alerts: readonly string[]
  /** Starts a healthy cluster. */
  setUp(testbed: AlertTestbed): Promise<Fault>
}

/** `alerts.long.test.ts` runs these scenarios, and `alert-scenarios.test.ts` checks that every alert has a test. */
export const ALERT_SCENARIOS: readonly AlertScenario[] = [
  {
    fault: 'a killed peer',
    alerts: ['PeerDown', 'PinsUnavailable', 'PinsUnderReplicated', 'RepairStuck'],
    setUp: killedPeer
  },
  { fault: 'an outage of all peers', alerts: ['Down'], setUp: totalOutage },
  { fault: 'a crash loop', alerts: ['PeerRestarts'], setUp: crashLoop },
  {
    fault: 'stored content that a peer cannot fetch',
    alerts: ['QueueGrows', 'PinErrors', 'PinsFailing', 'PinStuck'],
    setUp: unreachableProvider
  },
  { fault: 'an unresponsive IPFS node', alerts: ['PinsUncertain'], setUp: unresponsiveNode },
  { fault: 'a move that cannot finish', alerts: ['PinsRetained'], setUp: stuckMove },
  { fault: 'a policy that excludes a holder', alerts: ['PolicyViolated'], setUp: violatedPolicy },
  { fault: 'one lost shard', alerts: ['ErasurePinsAtRisk'], setUp: (testbed) => lostShards(testbed, 1) },
  { fault: 'three lost shards', alerts: ['ErasurePinsLost'], setUp: (testbed) => lostShards(testbed, 3) },
  { fault: 'a growing IPFS repository', alerts: ['StorageFullSoon'], setUp: growingRepository },
  { fault: 'a full disk', alerts: ['StorageFull', 'DatastoreDiskLow'], setUp: fullDisk },
  { fault: 'deleted records', alerts: ['RecordsIncomplete'], setUp: deletedRecords },
  { fault: 'a damaged history base', alerts: ['HistoryUnavailable'], setUp: damagedBase },
  { fault: 'a slow disk', alerts: ['SlowDisk'], setUp: slowDisk },
  { fault: 'a low file descriptor limit', alerts: ['FewFileDescriptors'], setUp: lowFileLimit },
  { fault: 'CPU starvation', alerts: ['EventLoopBlocked'], setUp: cpuStarvation },
  { fault: 'an isolated peer with a damaged datastore', alerts: ['PeerBehind', 'NotReady'], setUp: isolatedPeer }
]

async function killedPeer(testbed: AlertTestbed): Promise<Fault> {
  const env = { CLUSTER_REPAIR_AFTER: '5s' }
  const { peer: survivor } = await testbed.addPeer(env)
  const { peer, node } = await testbed.addPeer(env)
  await pin(survivor, rawCid('two replicas'), replicasOn(survivor, peer))
  await pin(survivor, rawCid('one replica'), replicasOn(peer))
  await until(async () => node.pinned === 2)
  return { inject: () => peer.kill(), clear: () => testbed.cluster.join(peer) }
}

async function totalOutage(testbed: AlertTestbed): Promise<Fault> {
  const { peer } = await testbed.addPeer()
  return { inject: () => peer.kill(), clear: () => peer.start() }
}

async function deletedRecords(testbed: AlertTestbed): Promise<Fault> {
  const { peer } = await testbed.addPeer()
  await fetch(`${peer.rest}/users`, { method: 'POST', body: JSON.stringify({ name: 'alice' }) })
  return {
    inject: async () => {
      await peer.kill()
      rmSync(join(peer.directory, 'peer/records'), { recursive: true })
      await peer.start()
    },
    clear: () => fetch(`${peer.rest}/sync/missing`, { method: 'DELETE' })
  }
}

async function damagedBase(testbed: AlertTestbed): Promise<Fault> {
  const { peer } = await testbed.addPeer({ CLUSTER_CRDT_HISTORY: '1h' })
  await pin(peer, rawCid('compacted'))
  return {
    inject: async () => {
      await peer.stop()
      await peer.service(['state', 'compact', '--force'])
      await peer.service(['state', 'crdt', 'mark-dirty'])
      const datastore = levelDatastore({ location: join(peer.directory, 'peer/leveldb') })
      await datastore.open()
      await datastore.deleteRange({ prefix: '/ts/crdt/c/base/0/r/h/' })
      await datastore.close()
      await peer.start('rest')
    },
    clear: async () => {
      // The peer skips only the changes that it has failed to fetch.
      await peer.daemon.waitFor(/changes are missing and no connected peer has them/, 180_000)
      await fetch(`${peer.rest}/sync/missing`, { method: 'DELETE' })
    }
  }
}

async function violatedPolicy(testbed: AlertTestbed): Promise<Fault> {
  const { peer } = await testbed.addPeer()
  const requireGroup = async (group: string): Promise<void> => {
    await peer.ctl('policy', 'set', 'local', `--require=group=${group}`)
  }
  await peer.ctl('policy', 'add', 'local', '--rmin=1', '--require=group=default')
  await peer.ctl('pin', 'add', '--policy=local', rawCid('placed').toString())
  return { inject: () => requireGroup('other'), clear: () => requireGroup('default') }
}

async function crashLoop(testbed: AlertTestbed): Promise<Fault> {
  const { peer } = await testbed.addPeer()
  return {
    inject: async (prometheus) => {
      for (let restarts = 1; restarts <= 3; restarts++) {
        await peer.kill()
        await peer.start()
        const scraped = `changes(process_start_time_seconds[1h]) >= ${restarts}`
        await until(async () => (await prometheus.query(scraped)).length > 0)
      }
    },
    // The peer only has to stay up.
    clear: () => {}
  }
}

async function unreachableProvider(testbed: AlertTestbed): Promise<Fault> {
  // Pins that no peer has ever stored cause no alert.
  await testbed.addPeer()
  const { peer, node } = await testbed.addPeer({
    CLUSTER_IPFSHTTP_PINTIMEOUT: '1s',
    CLUSTER_STATELESS_CONCURRENTPINS: '1'
  })
  return {
    inject: async () => {
      node.lack(Array.from({ length: QUEUED }, (_, n) => rawCid(`wanted ${n}`).toString()))
      await pinMany(peer, 'wanted', QUEUED)
    },
    clear: async () => {
      node.provide()
      await peer.ctl('recover')
    }
  }
}

async function unresponsiveNode(testbed: AlertTestbed): Promise<Fault> {
  // The alert fires only if all peers are uncertain, including those with a healthy IPFS node.
  await testbed.addPeer()
  const { peer, node } = await testbed.addPeer()
  await pin(peer, rawCid('one replica'), replicasOn(peer))
  await until(async () => node.pinned === 1)
  return { inject: () => node.hang(), clear: () => node.resume() }
}

/** A lower replication factor leaves the pin allocated only to a peer that cannot fetch the content. */
async function stuckMove(testbed: AlertTestbed): Promise<Fault> {
  const source = await testbed.addPeer()
  const target = await testbed.addPeer()
  const cid = rawCid('moved').toString()
  await pin(source.peer, cid, replicasOn(target.peer))
  await pin(source.peer, cid, replicasOn(target.peer, source.peer))
  await until(async () => source.node.pinned === 1 && target.node.pinned === 1)
  return {
    inject: async () => {
      // Only now, because the allocator does not keep a peer that is known to lack the content.
      target.node.hang()
      await pin(source.peer, cid, replicasOn(target.peer))
    },
    clear: async () => {
      expect(source.node.pinned).toBe(1)
      target.node.resume()
    }
  }
}

/** Each of five peers stores one shard of a file, and any three shards are enough to read it. */
async function lostShards(testbed: AlertTestbed, count: number): Promise<Fault> {
  const { cluster } = testbed
  for (let i = 0; i < 5; i++) await testbed.makePeer({ ipfsPort: undefined })
  await cluster.joinAll(cluster.peers)
  expect(await addFile(testbed, cluster.at(0), '--redundancy=standard')).toMatchObject({ code: 0 })
  const lost = cluster.peers.slice(-count)
  return {
    inject: async (prometheus) => {
      const healthy = 'ipfscluster_erasure_pins{state="healthy"} == 1'
      await until(async () => (await prometheus.query(healthy)).length === cluster.peers.length)
      await Promise.all(lost.map((peer) => peer.killWithNode()))
    },
    clear: () => cluster.joinAll(lost)
  }
}

async function growingRepository(testbed: AlertTestbed): Promise<Fault> {
  const { node } = await testbed.addPeer()
  return {
    inject: () => {
      node.repoSize = 1e9
    },
    clear: () => {
      node.repoSize = 0
    }
  }
}

async function fullDisk(testbed: AlertTestbed): Promise<Fault> {
  // The empty disk must be above the threshold of DatastoreDiskLow.
  const disk = testbed.mountDisk(1070)
  const peer = await testbed.makePeer({ ipfsPort: undefined, directory: disk.path })
  await testbed.cluster.joinAll([peer])
  return {
    inject: async () => {
      disk.fill(MIB)
      expect(await addFile(testbed, peer, '--size-hint=0')).not.toMatchObject({ code: 0 })
    },
    clear: () => disk.free()
  }
}

async function slowDisk(testbed: AlertTestbed): Promise<Fault> {
  const { peer } = await testbed.addPeer()
  const writes = new PinStream([peer], 'slow')
  testbed.defer(() => writes.stop())
  let strace: Program | undefined
  return {
    inject: () => {
      strace = new Program('strace', [
        ...['-f', '-p', String(peer.daemon.pid), '-e', 'trace=fdatasync,fsync'],
        ...['-e', 'inject=fdatasync,fsync:delay_enter=700000', '-o', '/dev/null']
      ])
    },
    clear: () => strace?.stop('SIGINT')
  }
}

async function lowFileLimit(testbed: AlertTestbed): Promise<Fault> {
  const { pid } = (await testbed.addPeer()).peer.daemon
  const limitTo = (multipleOfOpen: number): void => {
    const limit = Math.ceil(readdirSync(`/proc/${pid}/fd`).length * multipleOfOpen)
    execFileSync('prlimit', ['--pid', String(pid), `--nofile=${limit}:`])
  }
  return { inject: () => limitTo(1.1), clear: () => limitTo(10) }
}

/** Suspends the peer repeatedly, as an overcommitted machine does. */
async function cpuStarvation(testbed: AlertTestbed): Promise<Fault> {
  const { peer } = await testbed.addPeer()
  let isCleared = false
  const suspend = async (): Promise<void> => {
    while (!isCleared && peer.running) {
      peer.daemon.child.kill('SIGSTOP')
      await sleep(900)
      peer.daemon.child.kill('SIGCONT')
      await sleep(500)
    }
  }
  return {
    inject: () => void suspend(),
    clear: () => {
      isCleared = true
    }
  }
}

/** The peer restarts without its older pinset changes, and can reach neither the other peer nor its IPFS node. */
async function isolatedPeer(testbed: AlertTestbed): Promise<Fault> {
  const other = await testbed.addPeer()
  const { peer, node } = await testbed.addPeer()
  // Sequential pins are not batched, so each pin increases the height.
  for (let n = 0; n < CHANGES; n++) await pin(other.peer, rawCid(`change ${n}`))
  await until(async () => node.pinned === CHANGES)
  const healthyEnv = { ...peer.env }
  return {
    inject: async () => {
      await peer.kill()
      await loseOldChanges(peer)
      const [closed = 0] = await freePorts(1)
      Object.assign(peer.env, {
        CLUSTER_SECRET: '0'.repeat(64),
        CLUSTER_IPFSHTTP_NODEMULTIADDRESS: `/ip4/127.0.0.1/tcp/${closed}`
      })
      await peer.start('rest')
    },
    clear: async () => {
      await peer.kill()
      Object.assign(peer.env, healthyEnv)
      await testbed.cluster.join(peer)
    }
  }
}

function replicasOn(...peers: readonly Peer[]): Record<string, string> {
  const count = String(peers.length)
  return { 'replication-min': count, 'replication-max': count, 'user-allocations': peers.map(({ id }) => id).join() }
}

async function addFile({ directory }: AlertTestbed, peer: Peer, ...flags: string[]): Promise<Outcome> {
  const path = join(directory, 'file')
  writeFileSync(path, randomBytes(6 * MIB))
  return peer.ctl('add', ...flags, path)
}

/** Deletes all changes but the newest from the datastore of a stopped peer, as a damaged disk might. */
async function loseOldChanges({ directory }: Peer): Promise<void> {
  const datastore = levelDatastore({ location: join(directory, 'peer/leveldb') })
  await datastore.open()
  const heads = (await Array.fromAsync(datastore.keys({ prefix: '/c/h/' }))).flat().map((key) => key.split('/').at(-1))
  for await (const keys of datastore.keys({ prefix: '/c/b/' })) {
    const lost = keys.filter((key) => !heads.includes(key.split('/').at(-1)))
    await datastore.batch(lost.map((key) => ({ type: 'del', key })))
  }
  await datastore.put('/c/d', new Uint8Array(1))
  await datastore.close()
}
