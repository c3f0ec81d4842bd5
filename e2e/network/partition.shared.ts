import { expect } from '@jest/globals'
import type { ClusterOptions } from '../harness/cluster.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { untilPinsetsMatch, ipfsPins, pin, pinMany, pinnedCids, pinset, unpin } from '../harness/pins.ts'
import { rawCid } from '../harness/cids.ts'
import { until } from '../harness/until.ts'

const EAST = '10.77.0.1'
const WEST = '10.77.0.2'

/** Environment of Go peers: what they repin is like a pin that a user puts, and stays. */
const LEAVES_REPAIRS = { CLUSTER_DISABLEREPINNING: 'true' }

/** Two networks with a cable between them, and a cluster over both. */
interface Halves extends AsyncDisposable {
  east: Peer[]
  west: Peer[]
  all: readonly Peer[]
  pull(): void
  /** As {@link Halves.pull}, and what goes on over the cable is broken off on both sides. */
  cut(): void
  plugIn(): void
}

/** Starts a cluster in two namespaces. `east` and `west` have the directory of the programs for each peer. */
export async function makeHalves(
  east: readonly string[],
  west: readonly string[],
  options: ClusterOptions = {}
): Promise<Halves> {
  await using made = new AsyncDisposableStack()
  const eastern = made.use(await Namespace.open())
  const western = made.use(await Namespace.open())
  eastern.connect(western, EAST, WEST)
  const cluster = made.use(new TestCluster(options))
  const halves: { east: Peer[]; west: Peer[] } = { east: [], west: [] }
  const add = async (bins: string, place: { namespace: Namespace; host: string }): Promise<Peer> =>
    cluster.add(bins, { ...place, ...(bins !== OUR_BINS && { env: LEAVES_REPAIRS }) })
  for (const bins of east) halves.east.push(await add(bins, { namespace: eastern, host: EAST }))
  for (const bins of west) halves.west.push(await add(bins, { namespace: western, host: WEST }))
  await cluster.settled()
  const parts = made.move()
  return {
    ...halves,
    all: cluster.peers,
    pull: () => western.setCable('down'),
    cut() {
      western.setCable('down')
      eastern.breakConnections(WEST)
      western.breakConnections(EAST)
    },
    plugIn: () => western.setCable('up'),
    [Symbol.asyncDispose]: async () => parts.disposeAsync()
  }
}

/** Environment of peers that give a pin to another peer as soon as one of its two does not answer. */
export const TWO_REPLICAS: Record<string, string> = {
  CLUSTER_REPAIR_AFTER: '0s',
  CLUSTER_PEERWATCHINTERVAL: '1s',
  CLUSTER_REPLICATIONFACTORMIN: '2',
  CLUSTER_REPLICATIONFACTORMAX: '2'
}

/** @param repaired - pins, of a hundred, that get new replicas in each half before users go on */
export async function keepsChangesOfUsers({ east, west, all, cut, plugIn }: Halves, repaired: number): Promise<void> {
  const cids = Array.from({ length: 100 }, (_, n) => rawCid(`on both sides ${n}`).toString())
  const holders = [...east.entries()].map(([index, peer]) => `${peer.id},${west[index]?.id ?? ''}`)
  await Promise.all(
    cids.map(async (cid, n) => {
      await pin(at(east), cid, { name: 'as it was', 'user-allocations': holders[n % holders.length] ?? '' })
    })
  )
  await untilPinsetsMatch(all, cids, 30_000)

  cut()
  const removed = cids.slice(0, 50)
  const changed = cids.slice(50, 60)
  const userActs = async (part: (of: string[]) => string[]): Promise<void> => {
    for (const cid of part(changed)) await pin(at(west), cid, { name: 'changed' })
    for (const cid of part(removed)) await unpin(at(east), cid)
  }
  // Half of it before the replicas are made, so that these are the later changes.
  await userActs((of) => of.slice(0, of.length / 2))
  await until(async () => (await countWithin(east)) >= repaired / 2 && (await countWithin(west)) >= repaired)
  await userActs((of) => of.slice(of.length / 2))
  plugIn()

  const names = cids.slice(50).map((cid) => `${cid} ${changed.includes(cid) ? 'changed' : 'as it was'}`)
  await settles(names.sort().join('\n'), async () => {
    const seen = await Promise.all(all.map(pinNames))
    return seen.find((one) => one !== seen[0]) ?? seen[0] ?? ''
  })
  // Remaining pins have two replicas, and removed pins have none.
  const twice = cids.slice(50).flatMap((cid) => [cid, cid])
  await settles(twice.sort().join('\n'), async () => {
    const held = await Promise.all(all.map(({ ipfsRpc }) => ipfsPins(ipfsRpc)))
    return held.flat().sort().join('\n')
  })
}

/** The pins of which each peer of a half is to have a copy, as this half sees it. */
async function countWithin(half: readonly Peer[]): Promise<number> {
  return (await pinset(at(half))).filter((line) => {
    const { allocations } = JSON.parse(line) as { allocations: string[] }
    return half.every(({ id }) => allocations.includes(id))
  }).length
}

/** A line for each pin, with its name. */
async function pinNames(peer: Peer): Promise<string> {
  const pins = (await pinset(peer)).map((line) => JSON.parse(line) as { cid: string; name: string })
  return pins
    .map(({ cid, name }) => `${cid} ${name}`)
    .sort()
    .join('\n')
}

/** Waits until a text is as it should be, and shows the difference when it does not become so. */
async function settles(wanted: string, look: () => Promise<string>): Promise<void> {
  let seen = ''
  const hasSettled = async (): Promise<boolean> => {
    seen = await look()
    return seen === wanted
  }
  // A release waits a minute for the replica of a Go peer.
  await until(hasSettled, 150_000).catch(() => expect(seen).toBe(wanted))
}

/** Changes the pinset on both sides of a partition, and expects all peers to converge when it ends. */
export async function livesThroughSplits(halves: Halves): Promise<void> {
  const { east, west, all } = halves
  const first = at(east)
  const last = at(west)
  const cids = await pinMany(first, 'before', 50)
  await untilPinsetsMatch(all, cids, 30_000)

  for (const part of [halves.pull, halves.cut]) {
    part()
    const eastern = await pinMany(first, `east ${part.name}`, 100)
    const western = await pinMany(last, `west ${part.name}`, 100)
    // What both halves change is one thing in the end, whichever it is.
    const shared = rawCid(`shared ${part.name}`)
    await pin(first, shared, { name: 'of the east' })
    await pin(last, shared, { name: 'of the west' })
    // One side unpins a CID that the other side concurrently pins again.
    const contested = cids.pop() ?? ''
    expect((await fetch(`${first.rest}/pins/${contested}`, { method: 'DELETE' })).status).toBe(200)
    await pin(last, contested, { name: 'still wanted' })

    await Promise.all([untilPinsetsMatch(east, eastern, 30_000), untilPinsetsMatch(west, western, 30_000)])
    expect((await pinnedCids(first)).isDisjointFrom(new Set(western))).toBe(true)
    expect((await pinnedCids(last)).isDisjointFrom(new Set(eastern))).toBe(true)
    halves.plugIn()
    cids.push(...eastern, ...western, shared.toString(), contested)
    await untilPinsetsMatch(all, cids, 60_000)
  }
}

function at(peers: readonly Peer[]): Peer {
  const [peer] = peers
  if (peer === undefined) throw new Error('there is no peer')
  return peer
}
