/** Steps for clusters that lose a machine while they have pins whose content nobody provides. */
import { randomBytes } from 'node:crypto'
import { poll } from '@ipfs-cluster/testing/until'
import { isDeepStrictEqual } from 'node:util'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Namespace } from '../harness/namespace.ts'
import { ctl } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

export function clusterWithShortFetches(namespace?: Namespace): TestCluster {
  const env = { ...LONG_GRACE_PERIOD, CLUSTER_IPFSHTTP_PINTIMEOUT: '3s' }
  return new TestCluster({ env, ...(namespace && { namespace }) })
}

export const only = ({ id }: Peer): string => `--replication=1 --allocations=${id}`

export async function pinDeadLink(peer: Peer, flags: string): Promise<string> {
  const cid = rawCid(randomBytes(8).toString('hex')).toString()
  await ctl(peer, `pin add --no-status ${flags} ${cid}`)
  return cid
}

/** Puts a block into the IPFS node of a peer, so that no other node has it and the cluster knows only its CID. */
export async function putBlock({ ipfsRpc }: Peer, content = randomBytes(8).toString('hex')): Promise<string> {
  const body = new FormData()
  body.append('file', new Blob([content]))
  const response = await fetch(`${ipfsRpc}/block/put?cid-codec=raw`, { method: 'POST', body })
  return ((await response.json()) as { Key: string }).Key
}

export async function untilNotFetched(peer: Peer, count: number): Promise<void> {
  await until(async () => (await peer.ctl('overview')).stdout.includes(`${count} not fetched yet`))
}

interface Alarm {
  check: 'ok' | 'warning' | 'critical'
  unavailable: string[]
  /** The pins that were never stored, unless on a removed peer. */
  doubted: string[]
}

/** Waits until the health check, the counts and the listings of each peer show an alarm. */
export async function untilAlarm(peers: readonly Peer[], { check, unavailable, doubted }: Alarm): Promise<void> {
  const expected = {
    check,
    unavailable: unavailable.toSorted(),
    neverStored: doubted.toSorted(),
    doubted: doubted.length
  }
  for (const peer of peers) {
    const get = async (path: string): Promise<string> => (await fetch(peer.rest + path)).text()
    const listed = async (state: string): Promise<string[]> =>
      ((await peer.ctl('pin', 'ls', '--replicas', state)).stdout.match(/^\w+/gm) ?? []).toSorted()
    let found: unknown
    const agrees = async (): Promise<boolean> => {
      const checks = JSON.parse(await get('/health/checks')) as { name: string; state: string }[]
      const { pins } = JSON.parse(await get('/safety')) as { pins: { doubted?: number } }
      const cheap = { check: checks.find(({ name }) => name === 'replicas')?.state, doubted: pins.doubted ?? 0 }
      found = cheap
      if (cheap.check !== check || cheap.doubted !== doubted.length) return false
      found = { ...cheap, unavailable: await listed('unavailable'), neverStored: await listed('never_stored') }
      return isDeepStrictEqual(found, expected)
    }
    await poll(agrees, { timeout: 120_000, describe: () => JSON.stringify({ expected, found }) })
  }
}
