import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { everyPin, shardPins } from '../harness/replicas.ts'
import type { ShardPin } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { digestOf } from '../harness/outsider.ts'
import type { Peer } from '../harness/peer.ts'
import { digestOfFile, FILE_MIB, writeLargeFile } from './large-file.ts'
import { givenBytes, repositoryOf } from './measures.ts'
import { PeersWithNodes } from './peers-with-nodes.ts'

const SIZE = FILE_MIB * 1024 * 1024
const DATA_SHARDS = 4
const PEERS = [0, 1, 2, 3, 4, 5]
const PAIRS = PEERS.flatMap((first) => PEERS.slice(first + 1).map((second) => [first, second] as const))

/** What an IPFS node may write for itself, such as the log of its datastore. */
const OWN_BYTES = 256 * 1024

/** What readers hear when too many peers are lost. */
const LOST = 'restart one of these peers: '

/** `limit`: what a file may take on all peers, as a multiple of its size. */
const KINDS = [
  { nodes: 'embedded', name: 'embedded IPFS nodes', limit: 1.52 },
  // Each block of 256 KiB may add a directory, which counts as 4 KiB.
  { nodes: 'kubo', name: 'Kubos', limit: 1.55 }
] as const

for (const { nodes, name, limit } of KINDS) {
  needs('kubo').describe(`an erasure-coded file on six peers with ${name}`, () => {
    const directory = temporaryDirectory()
    const source = join(directory.path, 'source')
    const copy = join(directory.path, 'copy')
    let peers: PeersWithNodes
    let digest: string
    let root: string

    beforeAll(async () => {
      digest = writeLargeFile(source)
      peers = await PeersWithNodes.open()
      await peers.add(nodes, PEERS.length)
    }, 300_000)
    afterAll(async () => {
      await peers[Symbol.asyncDispose]()
      directory[Symbol.dispose]()
    })

    it(`uses at most ${limit} times its size in total, and 0.3 times per peer`, async () => {
      const { peers: all } = peers.cluster
      const atFirst = await Promise.all(all.map(repositoryOf))
      const { code, stdout, stderr } = await at(0).ctl('add', '--quieter', '--redundancy=standard', source)
      expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining('4 data and 2 parity shards') })
      root = stdout.trim()
      await allWhole()
      const now = await Promise.all(all.map(repositoryOf))
      const used = now.map(({ bytes }, i) => (bytes - (atFirst[i]?.bytes ?? 0)) / SIZE)
      const sum = used.reduce((a, b) => a + b)
      report(`stored ${sum.toFixed(3)} times the size, ${Math.max(...used).toFixed(3)} on the fullest peer`)
      expect(sum).toBeLessThanOrEqual(limit)
      expect(Math.max(...used)).toBeLessThanOrEqual(0.3)
    }, 600_000)

    it('is readable by a Kubo node outside the cluster', async () => {
      expect(await peers.readOutside(root)).toBe(digest)
    }, 600_000)

    describe('without repair', () => {
      beforeAll(async () => {
        for (const { id } of peers.cluster.peers) await command('peers', 'maintenance', id)
      })
      afterAll(async () => {
        for (const { id } of peers.cluster.peers) await command('peers', 'maintenance', '--cancel', id)
      })

      it.each(PAIRS)(
        'is read without peers %d and %d',
        async (...lost) => {
          await without(lost, async (reader) => {
            await discardUnpinned(peers.running)
            const ways: (readonly [string, () => Promise<string>])[] = [
              ['ctl get', () => readByCtl(reader)],
              ['proxy', () => readByProxy(reader)]
            ]
            // Kubos answer with what they have, and cannot rebuild the rest.
            await using outsider = nodes === 'embedded' ? await peers.outsider() : undefined
            if (outsider !== undefined) ways.push(['Kubo', () => outsider.digestOf(root)])
            for (const [name, read] of ways) {
              const begun = performance.now()
              expect({ name, digest: await read() }).toEqual({ name, digest })
              report(`${name} without ${lost.join(' and ')}: ${speedSince(begun)} MiB/s`)
            }
          })
        },
        600_000
      )

      it('fails reads and names the peers to restart after three peers are lost', async () => {
        await without([1, 2, 3], async (reader) => {
          const begun = performance.now()
          const { code, stdout, stderr } = await reader.ctl('get', root, '-o', copy)
          expect([code === 0, stdout + stderr]).toEqual([false, expect.stringContaining(LOST)])
          await expect(readByProxy(reader)).rejects.toThrow(LOST)
          report(`both reads failed in ${Math.round(performance.now() - begun)} ms`)
        })
      }, 300_000)
    })

    it('is repaired after a permanent peer loss, reading four bytes per rebuilt byte', async () => {
      await peers.add(nodes)
      const gone = at(5)
      const before = await shardPins(at(0))
      const lost = before.filter(({ allocations }) => allocations.length === 1 && allocations[0] === gone.id)
      expect(lost).not.toEqual([])
      const shardBytes = (await repositoryOf(gone)).bytes
      const left = peers.running.filter((peer) => peer !== gone)
      const atFirst = await Promise.all(left.map(repositoryOf))
      const given = await givenBytes(left)
      await peers.kill([gone])
      const begun = performance.now()
      await allWhole()
      const read = (await givenBytes(left)) - given
      report(
        `rebuilt in ${Math.round((performance.now() - begun) / 1000)} s, ${(read / shardBytes).toFixed(2)} bytes read for each`
      )
      // The rebuilding peer stores at most one of the shards that it needs.
      expect(read / shardBytes).toBeGreaterThan((DATA_SHARDS - 1) * 0.95)
      expect(read / shardBytes).toBeLessThan(DATA_SHARDS * 1.02)

      const moved = new Set(newAllocations(before, await shardPins(at(0))))
      for (const [i, peer] of left.entries()) {
        if (moved.has(peer.id)) continue
        const { objects, bytes } = await repositoryOf(peer)
        expect(objects).toBe(atFirst[i]?.objects)
        expect(Math.abs(bytes - (atFirst[i]?.bytes ?? 0))).toBeLessThan(OWN_BYTES)
      }
    }, 600_000)

    it('is repaired after a second loss and stays readable by ordinary IPFS nodes', async () => {
      await peers.kill([at(4)])
      await allWhole()
      await discardUnpinned(peers.running)
      expect(await readByCtl(at(0))).toBe(digest)
      expect(await peers.readOutside(root)).toBe(digest)
    }, 900_000)

    function at(index: number): Peer {
      return peers.cluster.at(index)
    }

    async function command(...args: string[]): Promise<void> {
      // With most peers under maintenance, the command warns that new pins are refused.
      const stderr = expect.stringMatching(/^(Warning: without these peers, .*\n)*$/)
      expect(await at(0).ctl(...args)).toMatchObject({ code: 0, stderr })
    }

    /** Kills peers for as long as something is done by way of another one. */
    async function without(indices: readonly number[], action: (reader: Peer) => Promise<void>): Promise<void> {
      const lost = indices.map(at)
      await peers.kill(lost)
      try {
        await action(peers.running[0] ?? at(0))
      } finally {
        await peers.restart(lost)
      }
    }

    async function readByCtl(peer: Peer): Promise<string> {
      try {
        expect(await peer.ctl('get', root, '-o', copy)).toMatchObject({ code: 0, stderr: '' })
        return await digestOfFile(copy)
      } finally {
        // The next `get` would keep an identical file instead of downloading it.
        rmSync(copy, { force: true })
      }
    }

    async function readByProxy(peer: Peer): Promise<string> {
      return digestOf(await fetch(`${peer.ipfsProxy}/cat?arg=${root}`, { method: 'POST' }))
    }

    /** Resolves when each shard is on as many peers that run as it is to be. */
    async function allWhole(): Promise<void> {
      const pins = await shardPins(at(0))
      const view = { peers: peers.cluster.peers, asked: at(0) }
      for (const { cid, replication_factor_max: count } of pins) {
        await everyPin([cid], view, ({ allocations, live }) => live === count && allocations.length === count, 600_000)
      }
    }
  })
}

/** Peers that have been given shards in the meantime. */
function newAllocations(before: readonly ShardPin[], after: readonly ShardPin[]): string[] {
  return after.flatMap(({ cid, allocations }) => {
    const old = before.find((pin) => pin.cid === cid)?.allocations ?? []
    return allocations.filter((peer) => !old.includes(peer))
  })
}

function speedSince(begun: number): number {
  return Math.round(FILE_MIB / ((performance.now() - begun) / 1000))
}

function report(line: string): void {
  process.stdout.write(`${line}\n`)
}
