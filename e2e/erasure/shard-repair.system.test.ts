import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { everyPin, TWO_TO_THREE_REPLICAS } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { SmallDisk } from '../harness/small-disk.ts'
import { until } from '../harness/until.ts'

const ENV = { ...TWO_TO_THREE_REPLICAS, CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s' }
const CONTENT = randomBytes(6 * 1024 * 1024)
const SHARDS = 5

/** Bytes that are left on a full disk: enough for the peer, too few for a shard. The embedded node wants 64 MiB of them. */
const ROOM = 65 * 1024 * 1024

/** Three shards are enough to read the file. */
needs('root').describe('the shards of a file on five peers', () => {
  const directory = temporaryDirectory()
  // Without a grace period, only maintenance delays a rebuild.
  const cluster = new TestCluster({ env: { ...ENV, CLUSTER_REPAIR_AFTER: '0s' } })
  let disk: SmallDisk | undefined
  let root: string
  let shards: string[]

  beforeAll(async () => {
    for (let i = 0; i < SHARDS; i++) await make()
    await Promise.all(cluster.peers.map(async (peer) => cluster.join(peer)))
    await cluster.settled()
    const path = join(directory.path, 'file')
    writeFileSync(path, CONTENT)
    const { stdout } = await at(0).ctl('add', '--quieter', '--redundancy=standard', path)
    root = stdout.trim()
    shards = [...(await holders()).keys()]
    expect(shards).toHaveLength(SHARDS)
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    disk?.[Symbol.dispose]()
    directory[Symbol.dispose]()
  })

  it('stay on a peer that is down until its maintenance ends', async () => {
    const away = at(4)
    expect(await at(0).ctl('peers', 'maintenance', '--for=1h', away.id)).toMatchObject({ code: 0 })
    await away.killWithNode()
    await until(async () => (await (await fetch(`${at(0).rest}/health/alerts`)).text()).includes(away.id))
    expect([...(await holders()).values()].flat()).toContain(away.id)

    expect(await at(0).ctl('peers', 'maintenance', '--cancel', away.id)).toMatchObject({ code: 0 })
    await everyPin(shards, view(), ({ allocations, live }) => allocations.length === 1 && live === 1)
  })

  it('spread to distinct new peers, skipping a peer with a full disk', async () => {
    expect(new Set([...(await holders()).values()].flat()).size).toBe(SHARDS - 1)
    const full = join(directory.path, 'full')
    disk = new SmallDisk(full, 200)
    const peer = await make(full)
    disk.fill(ROOM)
    await cluster.join(peer)
    await cluster.settled()
    await cluster.join(await make())
    await until(async () => new Set([...(await holders()).values()].flat()).size === SHARDS)
    await everyPin(shards, view(), ({ allocations, live }) => allocations.length === 1 && live === 1)

    await discardUnpinned(cluster.peers)
    const copy = join(directory.path, 'copy')
    expect(await at(0).ctl('get', root, '-o', copy)).toMatchObject({ code: 0 })
    expect(CONTENT.equals(readFileSync(copy))).toBe(true)
  })

  function at(index: number): Peer {
    return cluster.at(index)
  }

  async function make(path?: string): Promise<Peer> {
    return await cluster.make(OUR_BINS, { ipfsPort: undefined, ...(path !== undefined && { directory: path }) })
  }

  function view(): { peers: Peer[]; asked: Peer } {
    return { peers: cluster.peers, asked: at(0) }
  }

  /** The peers of each data and parity shard, by its CID. */
  async function holders(): Promise<Map<string, string[]>> {
    const lines = (await (await fetch(`${at(0).rest}/allocations?filter=shard-pin`)).text()).split('\n')
    const pins = lines
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line) as { cid: string; allocations: string[]; replication_factor_max: number })
    return new Map(
      pins
        .filter(({ replication_factor_max: replicas }) => replicas === 1)
        .map(({ cid, allocations }) => [cid, allocations])
    )
  }
})
