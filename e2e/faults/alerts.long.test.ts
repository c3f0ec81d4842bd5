import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from '@jest/globals'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { needs } from '../../scripts/jest/needs.ts'
import { readAlertRules } from '../../scripts/lib/metrics-page.ts'
import { rawCid } from '../harness/cids.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, pinMany, PinStream } from '../harness/pins.ts'
import { freePorts } from '../harness/ports.ts'
import { Program } from '../harness/process.ts'
import { Prometheus } from '../harness/prometheus.ts'
import { until } from '../harness/until.ts'
import { useMonitoredCluster } from '../cluster/metrics.shared.ts'

/** More heights than a peer may be behind before the alert. */
const CHANGES = 110

/** More pins than may be queued before the alert. */
const QUEUED = 1100

needs('prometheus', 'strace', 'prlimit').describe('the alerts', () => {
  const { cluster, nodes } = useMonitoredCluster()

  it('trigger on real faults and resolve afterward', async () => {
    const [first, second, third] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    const alerts = new Map(readAlertRules().map(({ alert, expr }) => [alert, faster(expr, alert)]))
    expect(alerts.size).toBe(15)
    await using prometheus = await Prometheus.start({ first, second, third })
    const seen = new Set<string>()
    const isTrue = async (alert: string): Promise<boolean> =>
      (await prometheus.query(alerts.get(alert) ?? '')).length > 0
    const untilTrue = async (...names: readonly string[]): Promise<void> => {
      await Promise.all(
        names.map(async (name) => {
          await until(() => isTrue(`IpfsCluster${name}`)).catch((cause: unknown) => {
            throw new Error(`${name} did not become true`, { cause })
          })
          seen.add(`IpfsCluster${name}`)
        })
      )
    }

    // StorageFullSoon compares the free space with samples from before the disk fills up.
    await until(async () => (await prometheus.query('ipfscluster_informer_disk > 0')).length === nodes.length)

    // Each change has a height of its own.
    const replicas = { 'replication-min': '3', 'replication-max': '3' }
    for (let n = 0; n < CHANGES; n++) await pin(first, rawCid(`change ${n}`), replicas)
    await pin(first, rawCid('one copy'), oneReplicaOn(third))

    await third.kill()
    const lost = untilTrue('PeerDown', 'PinsUnavailable', 'PinsUnderReplicated', 'RepairStuck')

    const wanted = Array.from({ length: QUEUED }, (_, n) => rawCid(`wanted ${n}`).toString())
    nodes[1]?.lack(wanted)
    await pinMany(first, 'wanted', QUEUED, oneReplicaOn(second))
    const stuck = untilTrue('QueueGrows', 'PinErrors', 'PinsFailing', 'PinStuck')

    const node = nodes[0]
    if (node !== undefined) node.repoSize = 1e9
    limitFiles(first, 1.1)
    const full = untilTrue('StorageFullSoon', 'FewFileDescriptors')
    const slowDisk = new Program('strace', [
      ...['-f', '-p', String(first.daemon.pid), '-e', 'trace=fdatasync,fsync'],
      ...['-e', 'inject=fdatasync,fsync:delay_enter=700000', '-o', '/dev/null']
    ])
    const writes = new PinStream([first], 'slow')
    await untilTrue('SlowDisk')
    await slowDisk.stop('SIGINT')
    await writes.stop()
    await Promise.all([lost, stuck, full])

    const pauses = pause(second)
    await untilTrue('EventLoopBlocked')
    await pauses.stop()

    // Alone, without its IPFS node, and without the older changes.
    const { env } = third
    const [closed = 0] = await freePorts(1)
    await loseOldChanges(third)
    Object.assign(env, {
      CLUSTER_SECRET: '0'.repeat(64),
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: `/ip4/127.0.0.1/tcp/${closed}`
    })
    await third.start('rest')
    await untilTrue('PeerBehind', 'NotReady')
    Object.assign(env, {
      CLUSTER_SECRET: cluster.secret,
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: `/ip4/127.0.0.1/tcp/${nodes[2]?.port}`
    })
    const restarted = untilTrue('PeerRestarts')
    while (!seen.has('IpfsClusterPeerRestarts')) {
      await third.kill()
      await third.start()
      await until(async () => (await prometheus.query('up{instance="third"} == 1')).length > 0)
    }
    await restarted

    nodes[1]?.provide()
    if (node !== undefined) node.repoSize = 0
    limitFiles(first, 10)
    await second.ctl('recover')
    expect([...seen].sort()).toEqual([...alerts.keys()].sort())
    await Promise.all([...alerts.keys()].map(async (alert) => until(async () => !(await isTrue(alert)))))
  }, 300_000)
})

/** Divides the times in an expression by 60, and the six hours of a pin that is stuck by 3600. */
function faster(expression: string, alert: string): string {
  const divisor = alert === 'IpfsClusterPinStuck' ? 3600 : 60
  return expression
    .replace(/\[(\d+)([mh])\]/g, (_, count, unit) => `[${(Number(count) * (unit === 'h' ? 3600 : 60)) / divisor}s]`)
    .replace(/(\d+) \* (86400|3600)/g, (_, count, seconds) => String((Number(count) * Number(seconds)) / divisor))
}

function oneReplicaOn({ id }: Peer): Record<string, string> {
  return { 'replication-min': '1', 'replication-max': '1', 'user-allocations': id }
}

/** Limits the file descriptors of a peer to a multiple of those that are open. */
function limitFiles({ daemon: { pid } }: Peer, multiple: number): void {
  const limit = Math.ceil(readdirSync(`/proc/${pid}/fd`).length * multiple)
  spawnSync('prlimit', ['--pid', String(pid), `--nofile=${limit}:`])
}

/** Stops a process again and again for most of a second, like an overcommitted machine. */
function pause({ daemon: { child } }: Peer): { stop(): Promise<void> } {
  let isPausing = true
  const pausing = (async () => {
    while (isPausing) {
      child.kill('SIGSTOP')
      await sleep(900)
      child.kill('SIGCONT')
      await sleep(500)
    }
  })()
  return {
    stop: async () => {
      isPausing = false
      await pausing
    }
  }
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
