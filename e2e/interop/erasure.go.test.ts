import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { everyPin, TWO_TO_THREE_REPLICAS } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ipfsPins, pinnedCids, unpin } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

const ENV = {
  ...TWO_TO_THREE_REPLICAS,
  CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s',
  // Nobody has a lost shard, so a Go peer that is given one may as well give up soon.
  CLUSTER_IPFSHTTP_PINTIMEOUT: '5s'
}
const FILES = 4

needs('go-release').describe('erasure-coded files on three TypeScript peers and three Go peers', () => {
  const goBins = pathOf('go-release')
  needs('kubo').describe('with Kubo nodes', () => {
    const kuboBin = pathOf('kubo')
    const directory = temporaryDirectory()
    const kubos: Kubo[] = []
    const contents = Array.from({ length: FILES }, () => randomBytes(1_500_000))
    let namespace: Namespace
    let cluster: TestCluster
    let roots: string[]
    let shards: string[]

    beforeAll(async () => {
      namespace = await Namespace.open()
      cluster = new TestCluster({ namespace, env: ENV })
      for (const isOurs of [true, true, true, false, false]) await (isOurs ? makeOurs() : makeGo())
      for (const peer of cluster.peers) await cluster.join(peer)
      await cluster.settled()
      roots = []
      for (const content of contents) roots.push(await add(content))
      shards = [...(await pinnedCids(at(0)))].filter((cid) => !roots.includes(cid))
      // It has no shard yet, so it is the first choice for every one that is lost.
      await cluster.join(await makeGo())
      await cluster.settled()
    })
    afterAll(async () => {
      await cluster[Symbol.asyncDispose]()
      await Promise.all(kubos.map(async (kubo) => kubo.stop()))
      await namespace[Symbol.asyncDispose]()
      directory[Symbol.dispose]()
    })

    it('are repaired after a peer is killed, with one shard per surviving peer', async () => {
      const dead = at(2)
      await dead.killWithNode()
      const view = { peers: cluster.peers, asked: at(0) }
      const isWhole = (allocations: readonly string[], live: number): boolean =>
        live === allocations.length && !allocations.includes(dead.id)
      await until(async () => {
        await everyPin(await shardPins(), view, ({ allocations, live }) => isWhole(allocations, live), 180_000)
        return await areApart()
      }, 240_000)
      await discardUnpinned(cluster.peers)
      for (const [i, root] of roots.entries()) {
        const copy = join(directory.path, `copy ${i}`)
        expect(await at(1).ctl('get', root, '-o', copy)).toMatchObject({ code: 0 })
        expect(contents[i]?.equals(readFileSync(copy))).toBe(true)
      }
    }, 300_000)

    it('are fully removed when a Go peer unpins them', async () => {
      for (const root of roots) await unpin(at(3), root)
      const running = cluster.peers.filter((peer) => peer.running)
      await until(async () => (await Promise.all(running.map(pinnedCids))).every(({ size }) => size === 0))
      await until(async () => {
        const held = (await Promise.all(running.map(async ({ ipfsRpc }) => ipfsPins(ipfsRpc)))).flat()
        return !held.some((cid) => shards.includes(cid))
      })
    })

    function at(index: number): Peer {
      return cluster.at(index)
    }

    async function makeOurs(): Promise<Peer> {
      return await cluster.make(OUR_BINS, { ipfsPort: undefined })
    }

    async function makeGo(): Promise<Peer> {
      const home = join(directory.path, `kubo${kubos.length}`)
      mkdirSync(home)
      const kubo = await startKubo(kuboBin, home, namespace)
      kubos.push(kubo)
      return await cluster.make(goBins, { ipfsPort: kubo.port })
    }

    async function add(content: Buffer): Promise<string> {
      const path = join(directory.path, 'file')
      writeFileSync(path, content)
      const { code, stdout, stderr } = await at(0).ctl('add', '--quieter', '--redundancy=standard', path)
      expect({ code, stderr }).toEqual({
        code: 0,
        stderr: expect.stringContaining('tolerates the loss of any 2 peers')
      })
      return stdout.trim()
    }

    /** Data, parity and index shards; the pins of what lists them are on every peer. */
    async function shardPins(): Promise<string[]> {
      return (await allocated()).map(({ cid }) => cid)
    }

    /** Whether no peer has two shards of a file. */
    async function areApart(): Promise<boolean> {
      const groups = Map.groupBy(
        (await allocated()).filter(({ reference }) => reference !== undefined && reference !== null),
        ({ reference }) => JSON.stringify(reference)
      )
      return [...groups.values()].every(
        (group) => new Set(group.flatMap(({ allocations }) => allocations)).size === group.length
      )
    }

    async function allocated(): Promise<{ cid: string; allocations: string[]; reference?: unknown }[]> {
      const lines = (await (await fetch(`${at(0).rest}/allocations?filter=shard-pin`)).text()).split('\n')
      return lines
        .filter((line) => line !== '')
        .map((line) => JSON.parse(line) as { cid: string; allocations: string[]; reference?: unknown })
    }
  })
})
