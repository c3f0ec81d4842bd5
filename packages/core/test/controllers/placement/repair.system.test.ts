import { SCHEDULING_ACTIONS, Time } from '@ipfs-cluster/api'
import type { PeerId, SchedulingAction } from '@ipfs-cluster/api'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import type { Drains } from '../../../src/controllers/placement/drains.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { isMoving } from '../../../src/state/index.ts'
import { healthyHolders } from '../../peer/holders.ts'
import { PEERS, Simulation } from './simulation.ts'

const [A, B, C, D, E] = PEERS

const ONE_REPLICA = { replicationFactorMin: 1, replicationFactorMax: 1 }
const TWO_REPLICAS = { replicationFactorMin: 2, replicationFactorMax: 2 }
const HOUR = 3_600_000

let cluster: Simulation

afterEach(async () => {
  jest.useRealTimers()
  await cluster.stop()
})

function requestsOf(drains: Drains, peer: PeerId): Record<SchedulingAction, () => Promise<unknown>> {
  return {
    maintenance: () => drains.setMaintenance(peer),
    cordon: () => drains.cordon(peer),
    drain: () => drains.drain(peer)
  }
}

describe('Repair', () => {
  it('restores all replicas after several peers have failed at once', async () => {
    cluster = new Simulation()
    const cids = [...cluster.pin(20, [A, B, C]), ...cluster.pin(20, [B, C, D])]
    await cluster.start()
    await cluster.kill(B, C)
    await until('all pins have three replicas', () => cluster.isSettled(cids, 3))
    expect(cluster.fewestReplicas).toBeGreaterThanOrEqual(1)
  })

  it('detects peers that failed before this one started', async () => {
    cluster = new Simulation()
    const cids = cluster.pin(20, [A, B])
    await cluster.kill(A, E)
    await cluster.start([B, C, D])
    await until('all pins have three replicas', () => cluster.isSettled(cids, 3))
  })

  it('logs the return of a peer only if it was down', async () => {
    cluster = new Simulation()
    const isLogged = (text: string): boolean => cluster.lines.some((line) => line.startsWith(text))
    cluster.pin(1, [A, B, C])
    await cluster.kill(B, C, D, E)
    await cluster.start([A])
    await cluster.scanAll()
    cluster.online.add(B)
    await until('the missing peer is down', () => isLogged(`${C} is down`))
    cluster.online.add(C)
    await until('its return is logged', () => isLogged(`${C} is back online`))
    expect(isLogged(`${B} is back online`)).toBe(false)
  })

  it('waits for the configured time before it reallocates pins', async () => {
    // Far longer than a busy machine takes to start the peer again.
    const after = 1500
    cluster = new Simulation({ repair: { after } })
    const [cid] = cluster.pin(1, [A, B], { replicationFactorMax: 2 })
    await cluster.start()
    await cluster.kill(A)
    await new Promise((resolve) => setTimeout(resolve, 100))
    expect(cluster.writes).toBe(0)
    await cluster.startOne(A)
    await new Promise((resolve) => setTimeout(resolve, after))
    expect(cluster.writes).toBe(0)
    expect(await cluster.allocations(cid!)).toEqual([A, B])
  })

  it('queries the new peer first, and the others only once it has the content', async () => {
    cluster = new Simulation()
    cluster.isFast = false
    const [cid] = cluster.pin(1, [A, B, C], { replicationFactorMin: 3 })
    await cluster.start()
    await cluster.kill(A)
    await until('the new peer is queried', () => cluster.queried.length >= 3)
    expect(new Set(cluster.queried)).toEqual(new Set([D]))
    cluster.addContent(D, cid!)
    await until(
      'the gone peer is removed from the allocations',
      async () => (await cluster.allocations(cid!)).length === 3
    )
    expect(new Set(cluster.queried)).toEqual(new Set([B, C, D]))
  })

  it('reallocates nothing if repinning is disabled', async () => {
    cluster = new Simulation({ disableRepinning: true })
    cluster.pin(5, [A, B])
    await cluster.start()
    await cluster.kill(A, B)
    await until('the peers are gone', () => cluster.of(C).progress().down.length === 2)
    await new Promise((resolve) => setTimeout(resolve, 60))
    expect(cluster.writes).toBe(0)
  })

  it('keeps the last peer with the content allocated, so that others can fetch it later', async () => {
    cluster = new Simulation()
    const [cid] = cluster.pin(1, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.start()
    await cluster.kill(A)
    await until('the pin is allocated to another peer', async () => (await cluster.allocations(cid!)).length === 2)
    expect(await cluster.allocations(cid!)).toEqual([B, A])
    await until('a peer waits for the content', () =>
      [B, C, D, E].some((peer) => cluster.of(peer).progress().waiting === 1)
    )
    await cluster.startOne(A)
    await until('only the existing copy is left', async () => (await cluster.allocations(cid!)).join() === A)
    expect(cluster.holders(cid!)).toEqual([A])
  })

  it('does not reallocate the pin of a peer that has returned and repaired it itself', async () => {
    cluster = new Simulation()
    const [cid] = cluster.pin(1, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    const pin = (await cluster.state.get(cid!))!
    await cluster.start([B, C, D, E])
    for (let round = 0; round < 10; round++) {
      await cluster.kill(A)
      await until('the pin is allocated to another peer', async () => (await cluster.allocations(cid!)).length === 2)
      cluster.online.add(A)
      cluster.state.put(pin)
      const { writes } = cluster
      await until('all peers have detected its return', () =>
        [B, C, D, E].every((peer) => cluster.of(peer).progress().down.length === 0)
      )
      expect([cluster.writes, await cluster.allocations(cid!)]).toEqual([writes, [A]])
    }
  })

  it('removes surplus replicas when peers return, first those without the content', async () => {
    cluster = new Simulation()
    cluster.isFast = false
    const [cid] = cluster.pin(1, [A, B, C])
    await cluster.start()
    await cluster.kill(A, B)
    await until('the pin is allocated to other peers', async () => (await cluster.allocations(cid!)).length === 5)
    await cluster.startOne(A)
    await cluster.startOne(B)
    await until('three allocations are left', async () => (await cluster.allocations(cid!)).length === 3)
    expect((await cluster.allocations(cid!)).sort()).toEqual([A, B, C].sort())
    expect(cluster.holders(cid!).sort()).toEqual([A, B, C].sort())
  })

  it('completes its repairs even if the responsibility passes to a peer that has returned', async () => {
    cluster = new Simulation()
    cluster.isFast = false
    const cids = cluster.pin(20, [A, B], TWO_REPLICAS)
    await cluster.kill(A, D, E)
    await cluster.start([B, C])
    await until('all pins are reallocated', () => cluster.writes === cids.length)
    // After a partition, peers detect the return at different times, so a repair can be newer than the return.
    const timestamp = Time.fromDate(new Date(Date.now() + 60_000))
    for (const cid of cids) cluster.state.put({ ...cluster.state.now(cid)!, timestamp })
    await cluster.startOne(A)
    await until('the surplus allocations are removed', () => cluster.isSettled(cids, 2))
  })

  it('reports its progress and failures', async () => {
    cluster = new Simulation()
    cluster.pin(1, [A, B, C], { replicationFactorMin: 4, replicationFactorMax: 4 })
    await cluster.kill(A, D, E)
    await cluster.start([B, C])
    let peer: string = B
    await until('the failure is reported', () => {
      peer = cluster.of(B).progress().failed > 0 ? B : C
      return cluster.of(peer).progress().reasons[0]?.includes('not enough peers: 2 more needed') === true
    })
    expect(cluster.of(peer).progress()).toMatchObject({ down: [A], placed: 0, waiting: 0, failed: 1 })
    expect(cluster.lines).toContain('reallocated 0 pins; 0 are waiting for their content, 1 are still under-replicated')
  })
})

describe('a peer whose IPFS node is down', () => {
  it('loses its pins like a peer that is down, including those that it is responsible for', async () => {
    cluster = new Simulation()
    const cids = cluster.pin(30, [A, B], TWO_REPLICAS)
    await cluster.start()
    await cluster.scanAll()
    cluster.stopNode(A)
    await until('all pins have two replicas', () => cluster.isSettled(cids, 2))
    for (const cid of cids) expect(await cluster.allocations(cid)).toEqual([B, C])
    const line = `the IPFS node of ${A} is down: reallocating its under-replicated pins`
    await until('it is logged', () => cluster.lines.includes(line))
    cluster.startNode(A)
    await until('its replicas count again', () => cluster.of(B).progress().down.length === 0)
  })

  it.each([
    ['during the grace period', { repair: { after: HOUR } }],
    ['until the node has been down for as long as a ping is valid', { monitorPingInterval: HOUR }],
    ['if repinning is disabled', { disableRepinning: true }]
  ])('keeps its pins %s', async (_, init) => {
    cluster = new Simulation({ monitorPingInterval: 0.1, ...init })
    cluster.pin(10, [A, B], TWO_REPLICAS)
    await cluster.start()
    await cluster.scanAll()
    cluster.stopNode(A)
    await cluster.scanAll()
    expect(cluster.writes).toBe(0)
  })
})

describe('a repair that has failed', () => {
  let cid: CID

  /** No regular scan runs after the first, and only the full disk of A requests one. */
  async function fillDisk(): Promise<void> {
    cluster.reportsFull = true
    cid = cluster.pin(1, [A, B], TWO_REPLICAS)[0]!
    cluster.removeContent(A, cid)
    await cluster.start()
    await cluster.scanAll()
    cluster.full.add(A)
    await until('the failure is reported', () => PEERS.some((peer) => cluster.of(peer).progress().failed > 0))
  }

  it('is retried soon if metrics had expired', async () => {
    cluster = new Simulation({}, HOUR)
    for (const peer of [C, D, E]) cluster.withoutMetrics.add(peer)
    await fillDisk()
    cluster.withoutMetrics.clear()
    await until('the pin has moved', () => cluster.isSettled([cid], 2))
  })

  it('is retried soon if the pinset could not be changed', async () => {
    cluster = new Simulation({}, HOUR)
    cluster.isWritable = false
    await fillDisk()
    cluster.isWritable = true
    await until('the pin has moved', () => cluster.isSettled([cid], 2))
  })

  it('is retried soon if a full peer was not known to be full during the scan', async () => {
    cluster = new Simulation({}, HOUR)
    cluster.reportsFull = true
    cid = cluster.pin(1, [A, B], TWO_REPLICAS)[0]!
    cluster.removeContent(A, cid)
    cluster.full.add(A)
    const { holdings } = cluster.componentsOf(B)
    let isKnown = false
    for (const peer of [A, C, D, E]) cluster.goPeers.add(peer)
    await cluster.startOne(B, { holdings: { ...holdings, fullPeers: () => (isKnown ? holdings.fullPeers() : []) } })
    await cluster.scanAll()
    isKnown = true
    await until('the pin has a new peer', async () => (await cluster.allocations(cid)).includes(C))
  })
})

describe('a full peer', () => {
  it('keeps the pins that it holds, and gives up those that it lacks', async () => {
    cluster = new Simulation({ disableRepinning: true }, HOUR)
    cluster.reportsFull = true
    const held = cluster.pin(5, [A, B], TWO_REPLICAS)
    const lacked = cluster.pin(5, [A, B], TWO_REPLICAS)
    for (const cid of lacked) cluster.removeContent(A, cid)
    await cluster.start()
    await cluster.scanAll()
    expect(cluster.writes).toBe(0)
    cluster.full.add(A)
    await until('the missing pins have moved', () => cluster.isSettled(lacked, 2))
    await cluster.scanAll()
    for (const cid of lacked) expect(await cluster.allocations(cid)).toEqual([B, C])
    for (const cid of held) expect(await cluster.allocations(cid)).toEqual([A, B])
  })

  it('keeps the pins that it lacks until another peer has disk space', async () => {
    cluster = new Simulation({}, HOUR)
    cluster.reportsFull = true
    const [cid] = cluster.pin(1, [A, B], TWO_REPLICAS)
    cluster.removeContent(A, cid!)
    for (const peer of [A, C, D, E]) cluster.full.add(peer)
    await cluster.start()
    await until('the failure is reported', () => PEERS.some((peer) => cluster.of(peer).progress().failed > 0))
    expect(await cluster.allocations(cid!)).toEqual([A, B])
    cluster.full.delete(D)
    await until('the pin has moved', () => cluster.isSettled([cid!], 2))
    expect(await cluster.allocations(cid!)).toEqual([B, D])
  })
})

it('moves the pins that a failing IPFS node lacks after the grace period, and no others', async () => {
  cluster = new Simulation({}, HOUR)
  const [held] = cluster.pin(1, [A, B], TWO_REPLICAS)
  const [lacked] = cluster.pin(1, [A, B], TWO_REPLICAS)
  cluster.removeContent(A, lacked!)
  cluster.failingFor.set(A, 1000)
  await cluster.start()
  await cluster.scanAll()
  expect(cluster.writes).toBe(0)
  cluster.failingFor.set(A, 2 * HOUR)
  await until('the missing pin has moved', () => cluster.isSettled([lacked!], 2))
  expect([await cluster.allocations(held!), await cluster.allocations(lacked!)]).toEqual([
    [A, B],
    [B, C]
  ])
})

describe('a peer that retains content', () => {
  it('is preferred as the new peer of the pin, whose only replica it may have', async () => {
    cluster = new Simulation()
    const [retained, other] = cluster.pin(2, [A], ONE_REPLICA)
    cluster.retain(E, retained!)
    await cluster.start()
    await cluster.kill(A)
    await until('the retained pin is repaired', () => cluster.isSettled([retained!], 1))
    expect(await cluster.allocations(retained!)).toEqual([E])
    await until('the other pin is reallocated', async () => (await cluster.allocations(other!)).length === 2)
    expect(await cluster.allocations(other!)).toEqual([B, A])
  })
})

describe('maintenance', () => {
  it('keeps the pins of an offline peer until it ends', async () => {
    cluster = new Simulation()
    const cids = cluster.pin(5, [A, B], { replicationFactorMax: 2 })
    await cluster.start()
    await cluster.of(C).drains.setMaintenance(A)
    await cluster.kill(A)
    await new Promise((resolve) => setTimeout(resolve, 80))
    expect(cluster.writes).toBe(0)
    expect(cluster.of(D).drains.schedulingStates()).toMatchObject([{ peer: A, kind: 'maintenance' }])
    await expect(cluster.of(D).drains.uncordon(A, { kind: 'drain' })).rejects.toMatchObject({
      code: 'ERR_SCHEDULING_CONFLICT'
    })
    await cluster.of(D).drains.uncordon(A, { kind: 'maintenance' })
    await until('the pins are reallocated', () => cluster.isSettled(cids, 2))
  })

  it('requires a valid peer ID', async () => {
    cluster = new Simulation()
    await cluster.start([A])
    await expect(cluster.of(A).drains.setMaintenance('x')).rejects.toMatchObject({ code: 'ERR_BAD_PEER_ID' })
    await expect(cluster.of(A).drains.drain('x')).rejects.toMatchObject({ code: 'ERR_BAD_PEER_ID' })
  })
})

describe('a drain', () => {
  it.each(SCHEDULING_ACTIONS)('is reported as inactive once the %s of an empty peer has ended', async (kind) => {
    cluster = new Simulation()
    cluster.pin(1, [], { replicationFactorMin: -1, replicationFactorMax: -1 })
    await cluster.start()
    const { drains } = cluster.of(B)
    const inactive = { left: 0, isInactive: true }
    await requestsOf(drains, A)[kind]()
    expect(await drains.progress(A)).toMatchObject({ isInactive: kind !== 'drain' })
    await drains.uncordon(A, { kind })
    expect(await drains.progress(A)).toMatchObject(inactive)
    await cluster.kill(A)
    expect(await drains.progress(A)).toMatchObject(inactive)
  })

  it('moves all pins of a peer, which never have fewer replicas', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const cids = [...cluster.pin(10, [A, B]), ...cluster.pin(10, [A, C, D])]
    const [everywhere] = cluster.pin(1, [], { replicationFactorMin: -1, replicationFactorMax: -1 })
    for (const entry of healthyHolders(PEERS).peers) cluster.holderStates.set(...entry)
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await until('no pins are left', async () => (await cluster.of(C).drains.progress(A)).left === 0)
    expect(await cluster.of(B).drains.progress(A)).toEqual({
      isInactive: false,
      peer: A,
      total: 20,
      left: 0,
      moving: 0,
      everywhere: 1,
      reasons: [],
      blocking: [],
      neverHeld: []
    })
    expect(await cluster.isSettled(cids.slice(0, 10), 2)).toBe(true)
    expect(await cluster.isSettled(cids.slice(10), 3)).toBe(true)
    expect(cluster.fewestReplicas).toBe(2)
    expect(await cluster.allocations(everywhere!)).toEqual([])
  })

  it('includes pins that are added after the scan', async () => {
    cluster = new Simulation({ disableRepinning: true }, 3_600_000)
    const early = cluster.pin(5, [A, B])
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await until('the first pins have moved', () => cluster.isSettled(early, 2))
    const late = cluster.pin(5, [A, B])
    await until('the later pins have moved', () => cluster.isSettled(late, 2))
  })

  it('keeps the replica on the peer until another one has the content', async () => {
    cluster = new Simulation()
    cluster.isFast = false
    const [cid] = cluster.pin(1, [A, B])
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await until('the pin is allocated to another peer', async () => (await cluster.allocations(cid!)).length === 3)
    await new Promise((resolve) => setTimeout(resolve, 50))
    expect((await cluster.allocations(cid!)).at(-1)).toBe(A)
    cluster.addContent((await cluster.allocations(cid!))[1]!, cid!)
    await until('the peer is removed from the allocations', () => cluster.isSettled([cid!], 2))
    expect(cluster.fewestReplicas).toBe(2)
  })

  it('waits if there are too few other peers, unless the minimum of replicas is sufficient', async () => {
    cluster = new Simulation()
    const cids = cluster.pin(3, [A, B, C])
    await cluster.kill(D, E)
    await cluster.start([A, B, C])
    await cluster.of(B).drains.drain(A)
    await until('the failure is reported', () => [A, B, C].some((peer) => cluster.of(peer).progress().failed > 0))
    expect(await cluster.of(B).drains.progress(A)).toMatchObject({ left: 3 })
    expect(cluster.fewestReplicas).toBe(Infinity)
    await cluster.of(B).drains.drain(A, { toMinimum: true })
    await until('the minimum of replicas is left', () => cluster.isSettled(cids, 2))
  })

  it('tries again before the next regular scan if metrics had expired', async () => {
    cluster = new Simulation({}, HOUR)
    const cids = cluster.pin(1, [A, B, C])
    await cluster.start()
    for (const peer of [D, E]) cluster.withoutMetrics.add(peer)
    await cluster.of(B).drains.drain(A)
    await until('the failure is reported', () => PEERS.some((peer) => cluster.of(peer).progress().failed > 0))
    cluster.withoutMetrics.clear()
    await until('the pin has moved', async () => !(await cluster.allocations(cids[0]!)).includes(A))
  })

  it('ends once the peer was stopped and no pins are left', async () => {
    cluster = new Simulation({ removedAfter: 50 })
    const cids = cluster.pin(3, [A, B])
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await until('no pins are left', () => cluster.isSettled(cids, 2))
    await new Promise((resolve) => setTimeout(resolve, 100))
    expect(cluster.of(B).drains.schedulingStates()).toMatchObject([{ peer: A, kind: 'drain', pins: 3 }])
    await cluster.kill(A)
    await until('the peer is removed from the allocations', () => cluster.of(B).drains.schedulingStates().length === 0)
    expect(cluster.lines).toContain(`${A} has been removed`)
    await cluster.startOne(A)
    expect(cluster.of(B).drains.schedulingStates()).toEqual([])
  })

  it('continues while pins are allocated to an offline peer', async () => {
    cluster = new Simulation({ removedAfter: 20 })
    cluster.isFast = false
    const [cid] = cluster.pin(1, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await cluster.kill(A)
    await new Promise((resolve) => setTimeout(resolve, 150))
    expect(await cluster.allocations(cid!)).toContain(A)
    expect(cluster.of(B).drains.schedulingStates()).toMatchObject([{ peer: A, kind: 'drain' }])
  })

  it('reports a peer that holds it up because it does not trust others, and continues once it does', async () => {
    cluster = new Simulation({ disableRepinning: true })
    cluster.refusing.add(B)
    const cids = cluster.pin(5, [A, B])
    await cluster.kill(D, E)
    await cluster.start([A, B, C])
    await cluster.of(C).drains.drain(A)
    const reason = expect.stringMatching(
      `^${B} does not trust .*${C}.* on that peer run "ipfs-cluster-ctl peers set --trust .*${C}`
    )
    // Every peer reports it, even if it is not responsible for any of the pins.
    for (const peer of [A, C]) {
      expect(await cluster.of(peer).drains.progress(A)).toMatchObject({ left: 5, reasons: [reason] })
    }
    cluster.refusing.clear()
    await until('no pins are left', async () => (await cluster.of(C).drains.progress(A)).left === 0)
    expect(await cluster.isSettled(cids, 2)).toBe(true)
    expect(cluster.fewestReplicas).toBe(2)
  })

  it('names the pins that are left, with the error of their new peer', async () => {
    cluster = new Simulation()
    cluster.full.add(C)
    const [cid] = cluster.pin(1, [A, B], TWO_REPLICAS)
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await until('the pin is allocated to another peer', async () => (await cluster.allocations(cid!)).length === 3)
    const { blocking } = await cluster.of(D).drains.progress(A)
    expect(blocking).toEqual([{ cid, reason: expect.stringMatching(`^${C}: .*space`) }])
  })

  it('can be stopped', async () => {
    cluster = new Simulation()
    cluster.isFast = false
    const [cid] = cluster.pin(1, [A, B])
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await until('the pin is allocated to another peer', async () => (await cluster.allocations(cid!)).length === 3)
    expect(isMoving(cluster.state.now(cid!)!)).toBe(true)
    await cluster.of(B).drains.uncordon(A)
    // A check that began during the drain would complete the move if the content arrived meanwhile.
    await until('the move has ended', () => !isMoving(cluster.state.now(cid!)!))
    cluster.addContent((await cluster.allocations(cid!))[1]!, cid!)
    await until('the new replica is complete', () => cluster.isSettled([cid!], 3))
    await new Promise((resolve) => setTimeout(resolve, 50))
    expect(await cluster.isSettled([cid!], 3)).toBe(true)
  })
})

describe('a cordon', () => {
  it('excludes a peer from new allocations only, and does not prevent repair once it is down', async () => {
    cluster = new Simulation()
    const cids = cluster.pin(3, [A, B, C], { replicationFactorMin: 3 })
    await cluster.start()
    await cluster.of(C).drains.cordon(A)
    await cluster.kill(B)
    await until('the replicas of B are replaced', () => cluster.isSettled(cids, 3))
    for (const cid of cids) expect(await cluster.allocations(cid)).toContain(A)
    const late = cluster.pin(3, [B, C])
    await until('new pins have moved to other peers', () => cluster.isSettled(late, 3))
    for (const cid of late) expect(await cluster.allocations(cid)).not.toContain(A)
    await cluster.kill(A)
    await until('its pins are reallocated', () => cluster.isSettled(cids, 3))
  })
})

describe('an imported pinset', () => {
  const OLD = [D, E]

  it('is reallocated to each peer that joins, also if repinning is disabled', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const cids = cluster.pin(20, OLD, TWO_REPLICAS)
    await cluster.kill(...PEERS)
    await cluster.markLost(...OLD)
    await cluster.startOne(A)
    await until('all pins are allocated to the first peer', async () => (await first(cids)).every((peer) => peer === A))
    for (const cid of cids) cluster.addContent(A, cid)
    expect(await cluster.allocations(cids[0]!)).toEqual([A, ...OLD])
    await cluster.startOne(B)
    await until('all pins are allocated to both peers, and no others', () => cluster.isSettled(cids, 2))
    expect(cluster.lines.filter((line) => line.startsWith('restoring an imported pinset'))).toHaveLength(2)
  })

  it('is not reallocated if its peers start soon after', async () => {
    cluster = new Simulation({ disableRepinning: true, monitorPingInterval: 200 })
    cluster.pin(5, OLD, TWO_REPLICAS)
    await cluster.kill(...PEERS)
    await cluster.markLost(...OLD)
    await cluster.startOne(A)
    await cluster.start(OLD)
    await until('the marks are cleared', () => cluster.of(A).drains.schedulingStates().length === 0)
    await cluster.kill(...OLD)
    await until('the peers are gone', () => cluster.of(A).progress().down.length === 2)
    await new Promise((resolve) => setTimeout(resolve, 60))
    expect(cluster.writes).toBe(0)
  })

  it('does not affect members that are offline for other reasons', async () => {
    cluster = new Simulation({ disableRepinning: true })
    cluster.pin(5, OLD, TWO_REPLICAS)
    await cluster.kill(E)
    await cluster.start([A, D])
    const miss = (count: number) => (): boolean =>
      [A, D].every((peer) => cluster.of(peer).progress().down.length === count)
    await until('one peer is gone', miss(1))
    await cluster.startOne(E)
    await until('the others have detected its return', miss(0))
    await cluster.kill(E)
    await until('it is gone again', miss(1))
    await cluster.markLost(...OLD)
    await until('the marks are cleared', () => cluster.of(A).drains.schedulingStates().length === 0)
    await new Promise((resolve) => setTimeout(resolve, 60))
    expect(cluster.writes).toBe(0)
  })

  it('is reallocated as a whole even if no peer has the content', async () => {
    cluster = new Simulation({ disableRepinning: true, repair: { concurrency: 2 } })
    cluster.isFast = false
    const cids = cluster.pin(60, OLD, TWO_REPLICAS)
    await cluster.kill(...PEERS)
    await cluster.markLost(...OLD)
    await cluster.start([A, B])
    await until('all pins are reallocated', async () => {
      const lists = await Promise.all(cids.map(async (cid) => cluster.allocations(cid)))
      return lists.every((peers) => peers.includes(A) && peers.includes(B))
    })
  })

  it.each(SCHEDULING_ACTIONS)('is reallocated even if an operator requests the %s of its peer', async (action) => {
    cluster = new Simulation({ disableRepinning: true })
    const cids = cluster.pin(5, [D], ONE_REPLICA)
    cluster.isFast = false
    await cluster.kill(...PEERS)
    await cluster.markLost(D)
    await cluster.startOne(A)
    const { drains } = cluster.of(A)
    const requests = requestsOf(drains, D)
    const request = requests[action]()
    await (action === 'drain' ? request : expect(request).rejects.toThrow(`peers drain --cancel ${D}`))
    await until('the new peer is allocated', async () => (await first(cids)).every((peer) => peer === A))
    await drains.uncordon(D, { kind: 'drain' })
    await expect(requests[action]()).resolves.toMatchObject({ kind: action })
  })

  it('names the pins that cannot leave its peer', async () => {
    cluster = new Simulation({ disableRepinning: true })
    cluster.isFast = false
    const [cid] = cluster.pin(1, [D], ONE_REPLICA)
    await cluster.kill(...PEERS)
    await cluster.markLost(D)
    await cluster.startOne(A)
    expect(await cluster.of(A).drains.progress(D)).toMatchObject({ left: 1, blocking: [{ cid }] })
  })

  async function first(cids: readonly CID[]): Promise<(string | undefined)[]> {
    return Promise.all(cids.map(async (cid) => (await cluster.allocations(cid))[0]))
  }
})

describe('a drain of an offline peer', () => {
  it('is incomplete while the pinset may lack its changes', async () => {
    cluster = new Simulation()
    await cluster.kill(A)
    await cluster.startOne(B)
    const { drains } = cluster.of(B)
    await drains.drain(A)
    cluster.whyOutdated = 'no other member was reached'
    expect(await drains.progress(A)).toMatchObject({ left: 1, reasons: [expect.stringContaining('rm --revoke')] })
    expect(await drains.removeDrained(A, {})).toBe(false)
    cluster.whyOutdated = undefined
    expect(await drains.removeDrained(A, {})).toBe(true)
    expect(await drains.progress(A)).toMatchObject({ left: 0, isInactive: false })
  })

  it('reallocates its pins, also if repinning is disabled', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const cids = cluster.pin(5, [A, B])
    await cluster.start()
    await cluster.kill(A)
    await cluster.of(B).drains.drain(A)
    await until('the pins are reallocated', () => cluster.isSettled(cids, 2))
    expect(await cluster.of(B).drains.progress(A)).toMatchObject({ left: 0 })
  })

  it('does not wait for the grace period', async () => {
    cluster = new Simulation({ repair: { after: HOUR } })
    const cids = cluster.pin(5, [A, B], { replicationFactorMax: 2 })
    await cluster.start()
    await cluster.scanAll()
    await cluster.kill(A)
    await cluster.scanAll()
    expect(cluster.writes).toBe(0)
    await cluster.of(B).drains.drain(A)
    await until('the pins are reallocated', () => cluster.isSettled(cids, 2))
  })

  it('does not end while the peer retains content, or that is unknown', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const [cid] = cluster.pin(1, [B], ONE_REPLICA)
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await cluster.scanAll()
    const none = new Set<string>()
    const up = {
      node: 'up',
      isFull: false,
      missing: none,
      unverified: none,
      unlisted: 0,
      unlistedRetained: 0,
      lag: 0
    } as const
    cluster.holderStates.set(A, { ...up, retained: new Set([pinKey(cid!)]) })
    expect(await cluster.of(B).drains.progress(A)).toMatchObject({ left: 1, blocking: [{ cid }] })
    cluster.holderStates.set(A, { node: 'unknown' })
    expect(await cluster.of(B).drains.progress(A)).toMatchObject({
      left: 1,
      reasons: [expect.stringContaining('not reported')]
    })
    cluster.holderStates.set(A, { ...up, retained: none })
    expect(await cluster.of(B).drains.progress(A)).toMatchObject({ left: 0 })
  })

  it.each([
    { report: 'lists the pin as retained', retains: true, blocked: 1 },
    { report: 'is unknown', retains: undefined, blocked: 2 },
    { report: 'lists no retained pin', retains: false, blocked: 0 }
  ])('waits for $blocked unconfirmed pins if its last report $report', async ({ retains, blocked }) => {
    cluster = new Simulation({ disableRepinning: true })
    const unconfirmed = cluster.pin(3, [B], ONE_REPLICA).slice(0, 2).map(pinKey)
    const holding = healthyHolders([B]).peers.get(B)!
    const lacking = { ...holding, missing: new Set(unconfirmed) }
    const retained = retains === undefined ? undefined : new Set(unconfirmed.slice(0, Number(retains)))
    cluster.holderStates.set(B, lacking)
    cluster.lastReports.set(A, { missing: new Set(), retained })
    await cluster.start()
    await cluster.of(B).drains.drain(A)
    await cluster.kill(A)
    const { left, blocking } = await cluster.of(B).drains.progress(A)
    expect(left).toBe(blocked)
    expect(blocking.map(({ cid }) => pinKey(cid)).sort()).toEqual(unconfirmed.slice(0, blocked).sort())
    cluster.holderStates.set(B, holding)
    expect(await cluster.of(B).drains.progress(A)).toMatchObject({ left: 0, reasons: [] })
  })

  it('waits until a remaining peer has a pin that is for every peer', async () => {
    cluster = new Simulation()
    const cid = cluster.pin(1, [], { replicationFactorMin: -1, replicationFactorMax: -1 })[0]!
    const holding = healthyHolders([A]).peers.get(A)!
    const lacking = { ...holding, missing: new Set([pinKey(cid)]) }
    cluster.holderStates.set(A, holding).set(B, holding).set(C, lacking)
    await cluster.start()
    for (const peer of [A, B]) await cluster.of(C).drains.drain(peer)
    const blocked = { left: 1, everywhere: 0, blocking: [{ cid }] }
    expect(await cluster.of(C).drains.progress(A)).toMatchObject(blocked)
    await cluster.kill(A)
    cluster.holderStates.delete(A)
    expect(await cluster.of(C).drains.progress(A)).toMatchObject(blocked)
    cluster.holderStates.set(C, holding)
    expect(await cluster.of(C).drains.progress(A)).toMatchObject({ left: 0, everywhere: 1 })
  })

  it('moves and lists pins that no peer has held, and names a pin that only this peer holds', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const [neverHeld, onlyThere] = cluster.pin(2, [A], ONE_REPLICA)
    const [heldElsewhere] = cluster.pin(1, [A, C], TWO_REPLICAS)
    for (const cid of [neverHeld!, heldElsewhere!]) cluster.removeContent(A, cid)
    await cluster.start()
    await cluster.kill(A)
    await cluster.of(B).drains.drain(A)
    await until('one pin is left', async () => {
      const { left, moving } = await cluster.of(C).drains.progress(A)
      return left === 1 && moving === 1
    })
    await cluster.scanAll()
    expect(await cluster.allocations(neverHeld!)).toEqual([B])
    expect(await cluster.allocations(onlyThere!)).toEqual([B, A])
    const reason = `the drained peer is down and may have the only replica; ${B}: pinning`
    expect(await cluster.of(C).drains.progress(A)).toMatchObject({
      total: 3,
      left: 1,
      neverHeld: [neverHeld],
      blocking: [{ cid: onlyThere, reason }]
    })
  })
})

describe('reallocateLost', () => {
  it('reallocates a pin at once, whatever the settings are', async () => {
    cluster = new Simulation({ disableRepinning: true, repair: { after: 3_600_000 } })
    const [cid] = cluster.pin(1, [A], { ...ONE_REPLICA, type: 'shard-pin' })
    await cluster.start()
    await cluster.kill(A)
    await until(
      'the peer is offline',
      async () => (await cluster.of(B).reallocateLost(cid!, { isDryRun: true })).length > 0
    )
    expect(await cluster.of(B).reallocateLost(cid!, { isDryRun: true, avoid: [B] })).toEqual([C])
    expect(cluster.writes).toBe(0)
    expect(await cluster.of(E).reallocateLost(cid!, {})).toEqual([B])
    expect(await cluster.allocations(cid!)).toEqual([B, A])
    cluster.addContent(B, cid!)
    await until('only the new peer is left', async () => (await cluster.allocations(cid!)).join() === B)
  })

  it('reallocates a pin as soon as the IPFS node of its peer is down', async () => {
    cluster = new Simulation({ disableRepinning: true, monitorPingInterval: HOUR })
    const [cid] = cluster.pin(1, [A], ONE_REPLICA)
    await cluster.start()
    await cluster.scanAll()
    cluster.stopNode(A)
    expect(await cluster.of(B).reallocateLost(cid!, {})).toEqual([B])
  })

  it('keeps a pin whose peer is online or under maintenance', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const [cid] = cluster.pin(1, [A], ONE_REPLICA)
    await cluster.start()
    expect(await cluster.of(B).reallocateLost(cid!, {})).toEqual([])
    await cluster.of(B).drains.setMaintenance(A)
    await cluster.kill(A)
    await new Promise((resolve) => setTimeout(resolve, 60))
    expect(await cluster.of(B).reallocateLost(cid!, {})).toEqual([])
    expect(cluster.writes).toBe(0)
  })
})

describe('rebalancing', () => {
  const pinsOf = async (peer: string, cids: readonly CID[]): Promise<CID[]> => {
    const allocations = await Promise.all(cids.map((cid) => cluster.allocations(cid)))
    return cids.filter((_, i) => allocations[i]?.includes(peer))
  }

  it('moves pins to a new peer, with one additional replica meanwhile', async () => {
    cluster = new Simulation({ disableRepinning: true })
    cluster.pin(12, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.kill(C, D, E)
    await cluster.start([A, B])
    const plan = await cluster.of(A).planRebalance()
    expect(plan.moves).toHaveLength(6)
    expect(cluster.writes).toBe(0)
    cluster.of(A).startRebalance(plan)
    expect(() => cluster.of(A).startRebalance(plan)).toThrow(
      'rebalancing is already in progress: 0 of 6 moves are done'
    )
    await until('all moves are done', () => cluster.of(A).rebalanceProgress().state === 'idle')
    expect(cluster.of(A).rebalanceProgress()).toMatchObject({ total: 6, done: 6, moving: 0, failed: 0 })
    expect(cluster.fewestReplicas).toBe(1)
    expect((await cluster.of(A).planRebalance()).moves).toEqual([])
  })

  it('is partial if a peer does not report its storage, or the plan is full', async () => {
    cluster = new Simulation({ disableRepinning: true })
    cluster.pin(2, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.kill(C, D, E)
    await cluster.start([A, B])
    const run = async (changes: { isComplete?: boolean } = {}): Promise<unknown> => {
      cluster.of(A).startRebalance({ ...(await cluster.of(A).planRebalance()), ...changes })
      await until('the rebalancing has ended', () => cluster.of(A).rebalanceProgress().state === 'idle')
      return cluster.of(A).rebalanceProgress()
    }
    cluster.withoutStorage.add(B).add(C)
    expect(await run()).toMatchObject({ total: 0, isPartial: true, reasons: [expect.stringContaining(`out ${B},`)] })
    cluster.stopNode(B)
    await until('B counts as down', () => cluster.of(A).progress().down.includes(B))
    expect(await run()).toMatchObject({ total: 0, isPartial: true })
    cluster.startNode(B)
    await until('B has returned', () => !cluster.of(A).progress().down.includes(B))
    cluster.withoutStorage.delete(B)
    const isFull = { isPartial: true, reasons: [expect.stringContaining('size limit')] }
    expect(await run({ isComplete: false })).toMatchObject({ done: 1, ...isFull })
    expect(await run()).toMatchObject({ total: 0, isPartial: false, reasons: [] })
  })

  it('repeats the last step of a move if the pin changes concurrently', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const cids = cluster.pin(2, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.kill(C, D, E)
    await cluster.start([A, B])
    cluster.beforeWrite = (pin) => {
      if (pin.allocations?.length === 1 && pin.name !== 'renamed')
        cluster.put({ ...cluster.state.now(pin.cid)!, name: 'renamed' })
    }
    cluster.of(A).startRebalance(await cluster.of(A).planRebalance())
    await until('all moves are done', () => cluster.of(A).rebalanceProgress().state === 'idle')
    expect(cluster.of(A).rebalanceProgress()).toMatchObject({ done: 1, failed: 0 })
    expect([await pinsOf(A, cids), await pinsOf(B, cids)].map(({ length }) => length)).toEqual([1, 1])
  })

  it.each([
    [1, { policy: 'local' }, { done: 1, failed: 0 }],
    [Infinity, { policy: 'local' }, { done: 0, failed: 1 }],
    [1, {}, { done: 0, failed: 1 }]
  ])(
    'restarts the move of a policy once: %d removals of its new peer, metadata %j',
    async (times, metadata, expected) => {
      cluster = new Simulation({ disableRepinning: true })
      cluster.pin(2, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
      await cluster.kill(C, D, E)
      await cluster.start([A, B])
      let undone = 0
      cluster.beforeWrite = (pin) => {
        if (pin.allocations?.length === 1 && undone < times)
          cluster.state.put({ ...pin, name: `undone ${++undone}`, metadata, allocations: [A] })
      }
      const plan = await cluster.of(A).planRebalance()
      cluster.of(A).startRebalance({ ...plan, moves: plan.moves.map((move) => ({ ...move, policy: 'local' })) })
      await until('the rebalancing has ended', () => cluster.of(A).rebalanceProgress().state === 'idle')
      expect(cluster.of(A).rebalanceProgress()).toMatchObject(expected)
    }
  )

  it('fails a move whose previous replica must stay', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const [cid] = cluster.pin(1, [A, B], TWO_REPLICAS) as [CID]
    await cluster.start([A, B, C])
    cluster.beforeWrite = (pin) => {
      if (pin.allocations?.length === 2) cluster.put({ ...cluster.state.now(pin.cid)!, allocations: [A, C] })
    }
    cluster.of(A).startRebalance({ ...(await cluster.of(A).planRebalance()), moves: [{ cid, from: A, to: C }] })
    await until('the rebalancing has ended', () => cluster.of(A).rebalanceProgress().state === 'idle')
    expect(cluster.of(A).rebalanceProgress()).toMatchObject({ done: 0, failed: 1 })
    expect(await cluster.allocations(cid)).toEqual([A, C])
  })

  it('moves several replicas of a pin in one plan', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const cids = cluster.pin(2, [A, B], TWO_REPLICAS)
    await cluster.kill(E)
    await cluster.start([A, B, C, D])
    cluster.of(A).startRebalance(await cluster.of(A).planRebalance())
    await until('all moves are done', () => cluster.of(A).rebalanceProgress().state === 'idle')
    expect(cluster.of(A).rebalanceProgress()).toMatchObject({ done: 2, failed: 0 })
    expect(await cluster.isSettled(cids, 2)).toBe(true)
    expect(await pinsOf(C, cids)).toEqual(await pinsOf(D, cids))
  })

  it('is not reverted by the repair, which removes surplus replicas of peers that have returned', async () => {
    cluster = new Simulation()
    cluster.isFast = false
    const cids = cluster.pin(4, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.kill(C, D, E)
    await cluster.start([A, B])
    cluster.of(A).startRebalance(await cluster.of(A).planRebalance())
    await until('two pins are allocated to the new peer', async () => (await pinsOf(B, cids)).length === 2)
    await cluster.scanAll()
    for (const cid of await pinsOf(B, cids)) cluster.addContent(B, cid)
    await until('all moves are done', () => cluster.of(A).rebalanceProgress().state === 'idle')
    expect(cluster.of(A).rebalanceProgress()).toMatchObject({ done: 2, failed: 0 })
  })

  it('ends moves at once whose pins are changed in the meantime', async () => {
    cluster = new Simulation({ disableRepinning: true })
    cluster.isFast = false
    const cids = cluster.pin(4, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.kill(C, D, E)
    await cluster.start([A, B])
    cluster.of(A).startRebalance(await cluster.of(A).planRebalance())
    await until('two pins are allocated to the new peer', async () => (await pinsOf(B, cids)).length === 2)
    for (const cid of cids) cluster.state.put({ ...(await cluster.state.get(cid))!, allocations: [A] })
    await until('the rebalancing has ended', () => cluster.of(A).rebalanceProgress().state === 'idle')
    expect(cluster.of(A).rebalanceProgress()).toMatchObject({ done: 0, failed: 2 })
  })

  it('reverts moves in progress when it is stopped', async () => {
    cluster = new Simulation({ disableRepinning: true })
    cluster.isFast = false
    const cids = cluster.pin(4, [A], { replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.kill(C, D, E)
    await cluster.start([A, B])
    cluster.of(A).startRebalance(await cluster.of(A).planRebalance())
    await until('two moves are in progress', () => cluster.of(A).rebalanceProgress().moving === 2)
    await cluster.of(A).stopRebalance()
    expect(cluster.of(A).rebalanceProgress()).toMatchObject({ state: 'idle', done: 0, failed: 2 })
    expect(await cluster.isSettled(cids, 1)).toBe(true)
  })
})

describe('with untrusted peers that rank first', () => {
  async function start(trusted: readonly string[]): Promise<void> {
    cluster.tags = Object.fromEntries(PEERS.map((peer) => [peer, '']))
    for (const peer of PEERS) if (!trusted.includes(peer)) cluster.untrusted.add(peer)
    await cluster.start(trusted)
  }

  it('moves the last trusted replica of a drained peer to another trusted peer', async () => {
    cluster = new Simulation()
    const [cid] = cluster.pin(1, [D, A], TWO_REPLICAS)
    await start([D, E])
    await cluster.of(E).drains.drain(D)
    await until('it has moved', async () => !(await cluster.allocations(cid!)).includes(D))
    expect(await cluster.allocations(cid!)).toEqual([A, E])
  })

  it('does not drain the only trusted peer', async () => {
    cluster = new Simulation()
    const [cid] = cluster.pin(1, [E, A], { replicationFactorMin: 1, replicationFactorMax: 2 })
    await start([E])
    await cluster.of(E).drains.drain(E, { toMinimum: true })
    await until('the repair has failed', () => cluster.of(E).progress().failed + cluster.of(E).progress().waiting > 0)
    await cluster.scanAll()
    expect(await cluster.allocations(cid!)).toEqual([E, A])
  })

  it('replaces a lost trusted replica although untrusted peers claim the minimum', async () => {
    cluster = new Simulation()
    const [cid] = cluster.pin(1, [D, A], { replicationFactorMin: 1, replicationFactorMax: 2 })
    await start([D, E])
    await cluster.kill(D)
    await until('it is replaced', async () => (await cluster.allocations(cid!)).join() === [A, E].join())
  })

  it('rebuilds shards on trusted peers only', async () => {
    cluster = new Simulation({ repair: { rebuildShardsAfter: 0 } })
    const [cid] = cluster.shards(C, D, E)
    await start([C, D, E])
    await cluster.kill(C)
    await until('it is rebuilt', async () => !(await cluster.allocations(cid!)).includes(C))
    expect([D, E]).toEqual(expect.arrayContaining(await cluster.allocations(cid!)))
  })

  it('does not rebalance onto them', async () => {
    cluster = new Simulation()
    cluster.pin(20, [D], ONE_REPLICA)
    await start([D, E])
    const { moves } = await cluster.of(D).planRebalance()
    expect(new Set(moves.map(({ to }) => to))).toEqual(new Set([E]))
  })

  it('does not report a plan as partial if they stay silent', async () => {
    cluster = new Simulation()
    await start([D, E])
    cluster.withoutStorage.add(A).add(E)
    expect((await cluster.of(D).planRebalance()).excluded).toEqual([E])
  })
})
