import { join } from 'node:path'
import { FakeIpfsNode } from '@ipfs-cluster/testing/core/peer/fakes'
import { collect, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { defaultAddParams, defaultPinOptions } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import { createIdentity, defaultServiceConfig } from '@ipfs-cluster/config'
import type { AddEntry, Peer, PeerInit } from '../../src/peer/index.ts'
import { createPeer, peerInitFromConfig } from '../../src/peer/index.ts'

const identity = await createIdentity()
const PEER = identity.id

let directory: string
let ipfs: FakeIpfsNode
let peer: Peer
let lines: string[]

/** Creates a peer in the directory of this test. A second one continues with the data of the first. */
function newPeer(fields: Partial<PeerInit['cluster']> = {}): Peer {
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
  config.cluster.listenMultiaddress = ['/ip4/127.0.0.1/tcp/0']
  config.cluster.mdnsInterval = 0
  const init = peerInitFromConfig(config, { identity, location: join(directory, 'leveldb'), directory })
  const log = memoryLogger()
  lines = log.lines
  return createPeer({
    ...init,
    cluster: { ...init.cluster, peername: 'peer0', ...fields },
    logger: log.logger,
    overrides: { ipfs: () => ipfs }
  })
}

async function startReady(next: Peer): Promise<Peer> {
  await next.start()
  await next.cluster.ready()
  return next
}

beforeEach(async () => {
  directory = await temporaryDirectory()
  ipfs = new FakeIpfsNode()
  ipfs.up()
  peer = await startReady(newPeer())
})

afterEach(async () => {
  await peer.stop()
  await removeDirectory(directory)
})

async function statusBecomes(n: number, status: string): Promise<void> {
  await until(`${n} is ${status}`, async () => (await peer.cluster.local.status(testCid(n))).status === status)
}

it('reports power_cut as unknown while the durability of the IPFS node cannot be read', async () => {
  const powerCut = async (): Promise<string | undefined> =>
    (await peer.cluster.members.healthChecks()).find(({ name }) => name === 'power_cut')?.state
  expect(await powerCut()).toBe('ok')
  await peer.stop()
  Object.assign(ipfs, { durability: () => Promise.reject(new Error('no response')) })
  peer = await startReady(newPeer())
  expect(await powerCut()).toBe('unknown')
})

async function* files(content: Record<string, string>): AsyncIterable<AddEntry> {
  for (const [path, text] of Object.entries(content)) {
    const bytes = new TextEncoder().encode(text)
    yield {
      path,
      kind: 'file',
      content: (async function* () {
        yield bytes
      })()
    }
  }
}

async function add(content: Record<string, string>, params: Partial<AddParams>): Promise<AddedOutput[]> {
  return collect(peer.cluster.add(files(content), { ...defaultAddParams(), ...params }))
}

describe('createPeer', () => {
  it('pins, keeps the pin after a restart, and unpins', async () => {
    await peer.cluster.pin(testCid(1), { ...defaultPinOptions(), name: 'one' })
    await statusBecomes(1, 'pinned')
    await peer.stop()
    peer = await startReady(newPeer())
    expect(await peer.cluster.pinGet(testCid(1))).toMatchObject({ name: 'one', allocations: [], origins: [] })
    await statusBecomes(1, 'pinned')
    await peer.cluster.unpin(testCid(1))
    await statusBecomes(1, 'unpinned')
    await until('the IPFS node has unpinned it', () => ipfs.held.size === 0)
    expect(await collect(peer.cluster.state.list())).toEqual([])
  })

  it('resumes unfinished pins after a restart', async () => {
    ipfs.immediate = false
    for (const n of [1, 2, 3]) await peer.cluster.pin(testCid(n), defaultPinOptions())
    await peer.stop()
    expect(ipfs.held.size).toBe(0)
    ipfs.immediate = true
    peer = await startReady(newPeer())
    for (const n of [1, 2, 3]) await statusBecomes(n, 'pinned')
  })

  it('emits events', async () => {
    const names: string[] = []
    peer.cluster.events.on('pin:put', ({ pin }) => names.push(`put ${pin.name}`))
    peer.cluster.events.on('pin:delete', ({ cid }) => names.push(`delete ${cid.equals(testCid(1))}`))
    peer.cluster.events.on('pin:status', ({ status }) => names.push(status))
    await peer.cluster.pin(testCid(1), { ...defaultPinOptions(), name: 'one' })
    await statusBecomes(1, 'pinned')
    await peer.cluster.unpin(testCid(1))
    await until('all events are emitted', () => names.includes('unpinned'))
    expect(names.sort()).toEqual(
      ['put one', 'pin_queued', 'pinning', 'pinned', 'delete true', 'unpin_queued', 'unpinning', 'unpinned'].sort()
    )
  })

  it('adds content, and pins its root on the peers that have it', async () => {
    await until('all metrics have arrived', () => peer.cluster.metrics.names().length === 4)
    const outputs = await add({ 'd/a': 'hello', 'd/b': 'world' }, { replicationFactorMin: 1, replicationFactorMax: 1 })
    expect(outputs.map(({ name }) => name)).toEqual(['d/a', 'd/b', 'd'])
    expect(outputs.every(({ allocations }) => allocations.join() === PEER)).toBe(true)
    const root = outputs[2]!.cid!
    expect(await peer.cluster.pinGet(root)).toMatchObject({ allocations: [PEER], mode: 'recursive' })
    for (const { cid } of outputs) expect(ipfs.blocks.has(cid!.toString())).toBe(true)
  })

  it('adds content to all peers by default, and without a pin with `noPin`', async () => {
    const [output] = await add({ a: 'hello' }, { local: true })
    expect(output?.allocations).toEqual([PEER])
    expect((await peer.cluster.pinGet(output!.cid!)).allocations).toEqual([])
    await add({ a: 'other' }, { noPin: true })
    expect(await peer.cluster.state.count()).toBe(1)
  })

  it('fails to add if no peer stores the blocks', async () => {
    ipfs.down = 'connection refused'
    await expect(add({ a: 'hello' }, {})).rejects.toThrow('failed to put block on all destinations')
    expect(await peer.cluster.state.count()).toBe(0)
  })

  it('deletes its pinset when it leaves', async () => {
    await peer.stop()
    peer = await startReady(newPeer({ leaveOnShutdown: true }))
    await peer.cluster.pin(testCid(1), defaultPinOptions())
    await peer.stop()
    expect(lines).toContain('leaving cluster: crdt consensus component cannot remove peers')
    peer = await startReady(newPeer())
    expect(await peer.cluster.state.count()).toBe(0)
  })

  it('starts without an IPFS node, and stops while it waits for one', async () => {
    await peer.stop()
    ipfs = new FakeIpfsNode()
    peer = newPeer()
    await peer.start()
    await peer.cluster.pin(testCid(1), defaultPinOptions())
    await until('it waits for the IPFS node', () => lines.includes('Waiting for IPFS to be ready...'))
    expect(lines).not.toContain('** IPFS Cluster is READY **')
  })

  it('stops its components if one of them fails to start', async () => {
    const second = newPeer()
    await expect(second.start()).rejects.toMatchObject({ code: 'ERR_DATASTORE_LOCKED' })
    await peer.cluster.pin(testCid(1), defaultPinOptions())
  })
})

it('logs the error of an event listener, and calls the other listeners', async () => {
  let isCalled = false
  peer.cluster.events.on('pin:put', () => {
    throw new Error('broken listener')
  })
  peer.cluster.events.on('pin:put', () => (isCalled = true))
  await peer.cluster.pin(testCid(1), defaultPinOptions())
  await until('the second listener is called', () => isCalled)
  expect(lines).toContain('an event listener failed: broken listener')
})
