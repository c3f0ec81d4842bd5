import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Replicas } from '../harness/replicas.ts'
import { replicasOf, everyPin } from '../harness/replicas.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { untilPinsetsMatch, pin } from '../harness/pins.ts'
import { until } from '../harness/until.ts'
import { ENV, REPAIR_TIMEOUT, isComplete } from './replication.shared.ts'

needs('go-release').describe('pins with two to three replicas on three TypeScript peers and two Go peers', () => {
  const goBins = pathOf('go-release')
  const PINS = 24
  let namespace: Namespace
  let cluster: TestCluster
  let cids: string[]

  beforeAll(async () => {
    namespace = await Namespace.open()
    cluster = new TestCluster({ namespace, env: ENV })
    for (const bins of [OUR_BINS, goBins, OUR_BINS, OUR_BINS, goBins]) await cluster.add(bins)
    await cluster.settled()
    cids = await pinMost('first')
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await namespace[Symbol.asyncDispose]()
  })

  it('return to two replicas after one peer of each kind is killed', async () => {
    await lose(at(3), at(4))
    await repaired()
  }, 300_000)

  it('have exactly three replicas after the peers restart', async () => {
    for (const peer of cluster.peers.slice(3)) await cluster.join(peer)
    // The Go peer that returns may keep a surplus replica (docs/upstream/README.md).
    const others = cluster.peers.slice(0, 4)
    const hasThree = ({ allocations, live }: Replicas): boolean => allocations.length === 3 && live === 3
    for (const asked of cluster.peers) {
      await everyPin(cids, { peers: cluster.peers, asked }, hasThree, REPAIR_TIMEOUT)
      await everyPin(cids, { peers: others, asked }, ({ held, live }) => held === live, REPAIR_TIMEOUT)
    }
    await untilPinsetsMatch(cluster.peers, cids, 60_000)
  }, 300_000)

  it('return to two replicas even if the surviving Go peer missed the failure', async () => {
    await cluster.settled()
    cids = await pinMost('later')
    // Without a ping of theirs since its start it raises no alert for them, and does nothing about its share.
    await lose(at(1), at(3), at(4))
    await cluster.join(at(1))
    await repaired()
  }, 300_000)

  function at(index: number): Peer {
    return cluster.at(index)
  }

  /** Makes pins that lose two of their replicas, most of them, when the last two peers go. */
  async function pinMost(name: string): Promise<string[]> {
    const lastTwo: Record<string, string> = { 'user-allocations': `${at(3).id},${at(4).id}` }
    const made = Array.from({ length: PINS }, (_, n) => rawCid(`${name} ${n}`).toString())
    for (const [n, cid] of made.entries()) await pin(at(n % 5), cid, n % 4 === 3 ? {} : lastTwo)
    await untilPinsetsMatch(cluster.peers, made, 60_000)
    await everyPin(made, { peers: cluster.peers, asked: at(0) }, isComplete)
    return made
  }

  async function lose(...dead: Peer[]): Promise<void> {
    await Promise.all(dead.map(async (peer) => peer.kill()))
    const view = { peers: cluster.peers, asked: at(0) }
    const lost = (await Promise.all(cids.map(async (cid) => replicasOf(cid, view)))).filter(({ live }) => live < 2)
    expect(lost.length).toBeGreaterThanOrEqual(PINS / 2)
  }

  /** Resolves when all that are left say of each pin, and all alike, that it is on two or more of them. */
  async function repaired(): Promise<void> {
    const living = cluster.peers.slice(0, 3)
    const dead = cluster.peers.slice(3)
    const deadIds = dead.map(({ id }) => id)
    for (const asked of living) {
      await everyPin(
        cids,
        { peers: living, asked },
        ({ allocations, live }) => live >= 2 && allocations.filter((id) => !deadIds.includes(id)).length >= 2,
        REPAIR_TIMEOUT
      )
    }
    await untilPinsetsMatch(living, cids, 60_000)
    for (const cid of cids) {
      await until(async () => {
        const [first = [], ...others] = await Promise.all(living.map(async (peer) => pinnedOn(peer, cid)))
        return first.length >= 2 && others.every((other) => other.join() === first.join())
      })
    }
  }
})

/** The peers on which a pin is pinned, by the status that a peer gives. */
async function pinnedOn(peer: Peer, cid: string): Promise<string[]> {
  const answer = await fetch(`${peer.rest}/pins/${cid}`)
  const { peer_map: entries } = (await answer.json()) as { peer_map: Record<string, { status: string }> }
  return Object.keys(entries)
    .filter((id) => entries[id]?.status === 'pinned')
    .sort()
}
