import { cidToText, defaultPinOptions, Time } from '@ipfs-cluster/api'
import { declaredPing, WRITER } from '@ipfs-cluster/testing/core/members'
import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { OTHER_PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it } from '@jest/globals'
import { MAX_PARALLEL_CHANGES } from '../../src/operations/pin/defaults.ts'

let peer: TestPeer

async function start(init: ConstructorParameters<typeof TestPeer>[0] = {}): Promise<TestPeer> {
  peer = new TestPeer(init).emitChanges()
  await peer.start()
  peer.ipfs.up()
  await peer.cluster.ready()
  return peer
}

/** The other peer is up for as long as it is in `consensus.members`. */
async function startWithOtherPeer(): Promise<void> {
  await start({
    metrics: {
      latest: (name) => (name === 'ping' ? peer.consensus.members.map((id) => declaredPing(id, WRITER)) : []),
      names: () => ['ping'],
      alerts: () => []
    }
  })
  peer.consensus.members.push(OTHER_PEER)
}

afterEach(async () => {
  await peer.stop()
})

function inSeconds(seconds: number): Time {
  return new Time(Math.floor(Date.now() / 1000) + seconds)
}

/** Adds a pin as another peer does: at once, and without checks. */
function put(n: number, expireAt: Time): void {
  const pin = peer.consensus.state.put(testPin(testCid(n), { expireAt }))
  peer.events.emit('pin:put', { pin })
}

it('removes a pin in the second in which it expires, long before the next scan', async () => {
  await start()
  const expireAt = inSeconds(2)
  put(1, expireAt)
  put(2, inSeconds(3600))
  await until('the pin is removed', async () => (await peer.cluster.state.count()) === 1)
  expect(Date.now()).toBeGreaterThanOrEqual(expireAt.seconds * 1000)
  expect(peer.lines.some((line) => line.startsWith(`Unpinning ${cidToText(testCid(1))}: pin expired at`))).toBe(true)
})

it('reports its removal by other peers once, and does not leave again', async () => {
  await start({ init: { peerWatchInterval: 5, leaveOnShutdown: true } })
  const removals: unknown[] = []
  peer.events.on('removed', (event) => removals.push(event))
  peer.consensus.isRemovedFromCluster = true
  await until('the event is emitted', () => removals.length > 0)
  await peer.stop()
  expect(removals).toEqual([{ peerId: peer.cluster.peerId }])
  expect(peer.lifecycle.hasLeft).toBe(true)
  expect(peer.lines).not.toContain('attempting to leave the cluster. This may take some seconds')
})

it('removes an expiring pin that was added before the start', async () => {
  peer = new TestPeer()
  peer.consensus.state.put(testPin(testCid(1), { expireAt: inSeconds(2) }))
  await peer.start()
  peer.ipfs.up()
  await peer.cluster.ready()
  await until('the pin is removed', async () => (await peer.cluster.state.count()) === 0)
})

it('removes pins that expire together in parallel', async () => {
  peer = new TestPeer()
  const { consensus } = peer
  const unpin = consensus.logUnpin.bind(consensus)
  const waiting: (() => void)[] = []
  consensus.logUnpin = async (pin) => {
    await new Promise<void>((resolve) => waiting.push(resolve))
    return unpin(pin)
  }
  for (let n = 1; n <= 10; n++) consensus.state.put(testPin(testCid(n), { expireAt: inSeconds(-5) }))
  for (let n = 11; n <= 20; n++) consensus.state.put(testPin(testCid(n), { expireAt: inSeconds(2) }))
  await peer.start()
  peer.ipfs.up()
  await until('all removals have begun', () => waiting.length === 20)
  for (const each of waiting) each()
  await until('all pins are removed', async () => (await peer.cluster.state.count()) === 0)
})

it('keeps a pin whose expiry was extended', async () => {
  await start()
  put(1, inSeconds(1))
  put(1, inSeconds(3600))
  put(2, inSeconds(2))
  await until('the other pin is removed', async () => !(await peer.cluster.state.has(testCid(2))))
  expect(await peer.cluster.state.has(testCid(1))).toBe(true)
})

it('keeps a pin whose expiry is extended while it is being removed', async () => {
  await start()
  const { consensus } = peer
  const unpin = consensus.logUnpin.bind(consensus)
  const isRemoved = Promise.withResolvers<void>()
  consensus.logUnpin = async (pin, options) => {
    consensus.state.put(testPin(testCid(1), { expireAt: inSeconds(3600) }))
    return unpin(pin, options).finally(isRemoved.resolve)
  }
  put(1, inSeconds(2))
  await isRemoved.promise
  expect(await peer.cluster.state.has(testCid(1))).toBe(true)
})

it('leaves the removal of a pin to the peer that is closest to its CID', async () => {
  await startWithOtherPeer()
  for (let n = 1; n <= 20; n++) put(n, inSeconds(2))
  await until('the pins closest to this peer are removed', async () => (await peer.cluster.state.count()) < 20)
  await new Promise((resolve) => setTimeout(resolve, 50))
  expect(await peer.cluster.state.count()).toBeGreaterThan(0)
})

it('removes expired pins before the next scan if the responsible peer has failed to', async () => {
  await startWithOtherPeer()
  for (let n = 1; n <= 20; n++) put(n, inSeconds(1))
  await until('the pins closest to this peer are removed', async () => (await peer.cluster.state.count()) < 20)
  peer.consensus.members = [peer.cluster.peerId]
  await until('the others are removed', async () => (await peer.cluster.state.count()) === 0)
})

it('removes the expired pins of a responsible peer that cannot merge changes', async () => {
  await startWithOtherPeer()
  peer.useCases.holdings.mergeFailedAt = (id) => (id === OTHER_PEER ? Date.now() : undefined)
  for (let n = 1; n <= 20; n++) put(n, inSeconds(1))
  await until('all pins are removed', async () => (await peer.cluster.state.count()) === 0)
})

it('allocates no new pins to a peer that is drained or in maintenance; only draining moves the old ones', async () => {
  await start()
  await until('all metrics have arrived', () => peer.cluster.metrics.names().length === 4)
  const own = peer.cluster.peerId
  const once = { ...defaultPinOptions(), replicationFactorMin: 1, replicationFactorMax: 1 }
  const refusal = { code: 'ERR_NOT_ENOUGH_PEERS' }
  await peer.cluster.pin(testCid(1), once)
  await peer.cluster.repair.setMaintenance(own)
  expect((await peer.cluster.pin(testCid(1), { ...once, name: 'again' })).allocations).toEqual([own])
  peer.consensus.state.put(testPin(testCid(3), { ...once, allocations: [OTHER_PEER] }))
  await peer.cluster.repair.setMaintenance(OTHER_PEER)
  expect((await peer.cluster.pin(testCid(3), { ...once, name: 'away' })).allocations).toEqual([OTHER_PEER])
  await expect(peer.cluster.pin(testCid(2), once)).rejects.toMatchObject(refusal)
  await peer.cluster.repair.drain(own)
  await expect(peer.cluster.pin(testCid(1), once)).rejects.toMatchObject(refusal)
  await peer.cluster.repair.uncordon(own)
  expect((await peer.cluster.pin(testCid(2), once)).allocations).toEqual([own])
})

it('respects pins that are removed or changed while they are reallocated', async () => {
  await start({ init: { disableRepinning: false } })
  await until('all metrics have arrived', () => peer.cluster.metrics.names().length === 4)
  const { consensus } = peer
  const { state } = consensus
  const log = consensus.logPin.bind(consensus)
  const isReleased = Promise.withResolvers<void>()
  const waiting: string[] = []
  consensus.logPin = async (pin) => {
    waiting.push(pin.cid.toString())
    await isReleased.promise
    await log(pin)
  }
  const once = { replicationFactorMin: 1, replicationFactorMax: 1 }
  const cids = Array.from({ length: MAX_PARALLEL_CHANGES + 10 }, (_, n) => testCid(n))
  for (const cid of cids) state.put(testPin(cid, { ...once, allocations: [OTHER_PEER] }))
  const removal = peer.cluster.members.remove(OTHER_PEER)
  await until('the maximum number of reallocations has begun', () => waiting.length === MAX_PARALLEL_CHANGES)
  const later = cids.filter((cid) => !waiting.includes(cid.toString()))
  const [down, renamed] = later
  if (down === undefined || renamed === undefined) throw new Error('all reallocations have begun')
  state.delete(down)
  state.put(testPin(renamed, { ...once, allocations: [OTHER_PEER], name: 'new' }))
  isReleased.resolve()
  await removal
  expect(await state.has(down)).toBe(false)
  expect(await state.get(renamed)).toMatchObject({ name: 'new', allocations: [peer.cluster.peerId] })
  expect(waiting).toHaveLength(cids.length - 1)
})
