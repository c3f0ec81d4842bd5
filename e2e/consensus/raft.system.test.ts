import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { untilPinsetsMatch, pin, pinnedCids } from '../harness/pins.ts'
import { makeRaftPeers } from '../harness/raft.ts'
import { Registers } from '../harness/registers.ts'
import { until } from '../harness/until.ts'

/** More of them: `IPFS_CLUSTER_TEST_KILLS=20 npm run test:system -- consensus/raft.system`. */
const KILLS = Number(process.env.IPFS_CLUSTER_TEST_KILLS ?? 3)

describe('three Raft peers', () => {
  const cluster = new TestCluster()
  let peers: Peer[]

  beforeAll(async () => {
    peers = await makeRaftPeers(cluster, [OUR_BINS, OUR_BINS, OUR_BINS])
  })
  afterAll(async () => cluster[Symbol.asyncDispose]())

  it(
    `keep every acknowledged pin across ${KILLS} kills of any member`,
    async () => {
      const acknowledged = new Set<string>()
      let next = 0
      let isOver = false
      const pinAll = async (peer: Peer): Promise<void> => {
        while (!isOver) {
          const cid = rawCid(`pin ${next++}`).toString()
          const answer = await fetch(`${peer.rest}/pins/${cid}`, { method: 'POST' }).catch(() => undefined)
          if (answer?.status === 200) acknowledged.add(cid)
          else await new Promise((resolve) => setTimeout(resolve, 50))
        }
      }
      await using registers = new Registers(peers)
      const clients = peers.flatMap((peer) => [pinAll(peer), pinAll(peer)])
      try {
        for (let round = 0; round < KILLS; round++) {
          const peer = peers[round % peers.length]
          await new Promise((resolve) => setTimeout(resolve, Math.random() * 300))
          await peer?.kill()
          const before = acknowledged.size
          await peer?.start()
          await until(async () => acknowledged.size > before)
        }
        // A slow machine takes longer for a history that says something.
        await until(async () => registers.size > 100)
      } finally {
        isOver = true
      }
      await Promise.all([...clients, registers.stop()])
      await untilPinsetsMatch(peers, [...acknowledged], 60_000)
      await registers.check()
    },
    120_000 + KILLS * 60_000
  )

  it('accept writes soon after the leader is killed', async () => {
    const leader = peers.find(({ daemon }) => /this peer is the leader/.test(lastRole(daemon.stderr)))
    const [other] = peers.filter((peer) => peer !== leader)
    await leader?.kill()
    const cid = rawCid('after the leader').toString()
    if (other === undefined) throw new Error('there is no other peer')
    await pin(other, cid)
    expect(await pinnedCids(other)).toContain(cid)
  })
})

/** The last line that says who leads. */
function lastRole(log: string): string {
  return log.split('\n').findLast((line) => / is the leader in term /.test(line)) ?? ''
}
