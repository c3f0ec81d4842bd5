import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { pin, pinnedCids, pinset, unpin } from '../harness/pins.ts'
import { makeRaftPeers } from '../harness/raft.ts'
import { until } from '../harness/until.ts'

const REMOVALS = Number(process.env.IPFS_CLUSTER_TEST_RUNS ?? 3)

needs('go-release', 'kubo').describe('a Raft cluster of one of our peers and two Go peers', () => {
  const go = pathOf('go-release')

  describe.each([
    ['our peer', 0],
    ['a Go peer', 1]
  ])('led by %s', (_, leader) => {
    const isGoLeader = leader !== 0
    const directory = temporaryDirectory()
    let kubo: Kubo
    let namespace: Namespace
    let cluster: TestCluster

    beforeAll(async () => {
      namespace = await Namespace.open()
      cluster = new TestCluster({ namespace, env: { CLUSTER_DISK_METRICTTL: '20s', CLUSTER_TAGS_METRICTTL: '20s' } })
      // Only the pinsets are compared, so the peers can share a node.
      kubo = await startKubo(pathOf('kubo'), directory.path, namespace)
      await makeRaftPeers(cluster, [OUR_BINS, go, go], { leader, ipfsPorts: [kubo.port, kubo.port, kubo.port] })
      await cluster.settled()
    })
    afterAll(async () => {
      await cluster[Symbol.asyncDispose]()
      await kubo.stop()
      directory[Symbol.dispose]()
      await namespace[Symbol.asyncDispose]()
    })

    it('reads its own writes on our peer', async () => {
      for (let n = 0; n < 10; n++) {
        const cid = rawCid(`own ${n}`).toString()
        await pin(cluster.at(0), cid)
        expect(await pinnedCids(cluster.at(0))).toContain(cid)
        await unpin(cluster.at(0), cid)
        expect(await pinnedCids(cluster.at(0))).not.toContain(cid)
      }
    })

    // docs/upstream/README.md
    it(`${isGoLeader ? 'shows' : 'avoids'} fields that Go peers inherit from the previous pin`, async () => {
      const cid = rawCid('direct').toString()
      await pin(cluster.at(0), rawCid('recursive'), { name: 'first', 'meta-a': '1' })
      await pin(cluster.at(0), cid, { mode: 'direct', 'meta-b': '2' })
      await untilApplied('direct')
      const requested = { name: '', mode: 'direct', metadata: { b: '2' } }
      const inherited = { name: 'first', mode: 'recursive', metadata: { a: '1', b: '2' } }
      for (const peer of cluster.peers) {
        const response = await fetch(`${peer.rest}/allocations/${cid}`)
        const { name, mode, metadata } = (await response.json()) as Record<string, unknown>
        expect({ name, mode, metadata }).toEqual(isGoLeader && peer.bins === go ? inherited : requested)
      }
    })

    it.each([0, 1, 2])('accepts a sharded add on peer %i', async (index) => {
      const body = new FormData()
      body.append('file', new Blob([randomBytes(1_500_000)]), 'file')
      const query = 'shard=true&shard-size=600000&replication-min=1&replication-max=2&stream-channels=false'
      const response = await fetch(`${cluster.at(index).rest}/add?${query}`, { method: 'POST', body })
      expect([response.status, await response.text()]).toEqual([200, expect.stringContaining('"cid"')])
      await untilApplied(`shards ${index}`)
      const read = (peer: Peer): Promise<unknown> => (isGoLeader ? pinnedCids(peer) : pinset(peer))
      for (const peer of cluster.peers) expect(await read(peer)).toEqual(await read(cluster.at(0)))
    })

    it(
      `shuts down a Go peer that our peer removes, ${REMOVALS} times`,
      async () => {
        const peer = cluster.at(2)
        for (let n = 0; n < REMOVALS; n++) {
          expect(await cluster.at(0).ctl('peers', 'rm', peer.id)).toMatchObject({ code: 0 })
          await until(async () => !peer.running, 60_000).catch((cause: unknown) => {
            throw new Error(`still running after removal ${n + 1}:\n${peer.daemon.stderr.slice(-2000)}`, { cause })
          })
          expect(peer.daemon.stderr).toContain('peer no longer in peerset')
          // One address only: a Go peer tries the others after it is ready, which would undo the next removal.
          await peer.start('ready', ['--bootstrap', cluster.at(0).swarmAddress])
        }
      },
      240_000 + REMOVALS * 30_000
    )

    /** Waits until all peers have applied the changes so far. */
    async function untilApplied(label: string): Promise<void> {
      const cid = rawCid(`after ${label}`).toString()
      await pin(cluster.at(0), cid)
      for (const peer of cluster.peers) await until(async () => (await pinnedCids(peer)).has(cid))
    }
  })
})
