import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { collect, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { defaultAddParams, defaultPinOptions, parseCid } from '@ipfs-cluster/api'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import type { IpfsNode } from '@ipfs-cluster/ipfs-node'
import type { CID } from 'multiformats/cid'
import type { AddEntry, Peer } from '../../src/peer/index.ts'
import { createPeer } from '../../src/peer/index.ts'

const ABSENT = parseCid('QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq')

let directory: string
let node: IpfsNode | undefined
let api: string
let peer: Peer

async function startNode(): Promise<void> {
  node = await ipfsNode({ repo: join(directory, 'ipfs'), profile: 'offline', api, gateway: '' })
  // A restarted node has the same address, since the peer uses it.
  api = node.apiMultiaddr
}

async function stopNode(): Promise<void> {
  await node?.stop()
  node = undefined
}

async function startPeer(trashRetention = 0): Promise<void> {
  peer = createPeer({
    peerId: PEER,
    cluster: { peername: 'peer0', trashRetention },
    datastore: { location: join(directory, 'leveldb') },
    ipfsHttp: { nodeMultiaddress: api, connectSwarmsDelay: 0, pinTimeout: 500 },
    informers: { disk: {}, tags: { tags: { group: 'default' } }, pinqueue: {} }
  })
  await peer.start()
}

beforeEach(async () => {
  directory = await temporaryDirectory()
  api = '/ip4/127.0.0.1/tcp/0'
  await startNode()
  await startPeer()
  await peer.cluster.ready()
})

afterEach(async () => {
  await peer.stop()
  await stopNode()
  await removeDirectory(directory)
})

async function statusBecomes(cid: CID, status: string): Promise<void> {
  let last = ''
  await until(`${cid.toString()} is ${status}`, async () => {
    const { peerMap } = await peer.cluster.status(cid)
    last = peerMap[PEER]?.status ?? ''
    return last === status
  }).catch((err: unknown) => {
    throw new Error(`it is ${last}`, { cause: err })
  })
}

async function* file(text: string): AsyncIterable<AddEntry> {
  const bytes = new TextEncoder().encode(text)
  yield {
    path: 'hello.txt',
    kind: 'file',
    content: (async function* () {
      yield bytes
    })()
  }
}

/** Adds content without a pin. */
async function addBlocks(text: string): Promise<CID> {
  const [output] = await collect(peer.cluster.add(file(text), { ...defaultAddParams(), noPin: true }))
  return output!.cid!
}

it('pins, keeps the pins after a restart, and unpins', async () => {
  const cid = await addBlocks('hello\n')
  const direct = await addBlocks('direct\n')
  await peer.cluster.pin(cid, { ...defaultPinOptions(), name: 'hello' })
  await peer.cluster.pin(direct, { ...defaultPinOptions(), mode: 'direct' })
  await statusBecomes(cid, 'pinned')
  await statusBecomes(direct, 'pinned')
  expect((await collect(peer.cluster.statusAll(0))).map(({ peerMap }) => peerMap[PEER]?.status)).toEqual([
    'pinned',
    'pinned'
  ])
  expect(await collect(peer.cluster.recoverAll())).toEqual([])
  expect(await peer.cluster.local.id()).toMatchObject({ ipfs: { id: node?.peerId, error: '' } })

  await peer.stop()
  await startPeer()
  await peer.cluster.ready()
  expect(await peer.cluster.pinGet(cid)).toMatchObject({ name: 'hello' })
  await statusBecomes(cid, 'pinned')

  await peer.cluster.unpin(cid)
  await until('the IPFS node has unpinned it', async () => (await peer.cluster.local.status(cid)).status === 'unpinned')
  expect((await collect(peer.cluster.state.list())).map(({ cid: left }) => left.toString())).toEqual([
    direct.toString()
  ])
  // Garbage collection reports multihashes, not the CIDs that were pinned.
  const keys = (await Array.fromAsync(peer.cluster.local.repoGc())).flatMap((part) => part.keys)
  expect(keys.map(({ key, error }) => [key?.multihash, error])).toEqual([[cid.multihash, '']])
})

it('collects no garbage until the pins that the IPFS node has lost are back', async () => {
  const [output] = await collect(peer.cluster.add(file('hello\n'), defaultAddParams()))
  const cid = output!.cid!
  await statusBecomes(cid, 'pinned')
  // Content that is nowhere must not block the collection.
  await peer.cluster.pin(ABSENT, defaultPinOptions())
  const removed = await fetch(`http://127.0.0.1:${api.split('/')[4]}/api/v0/pin/rm?arg=${cid.toString()}`, {
    method: 'POST'
  })
  expect(removed.ok).toBe(true)

  await expect(collect(peer.cluster.local.repoGc())).rejects.toThrow(
    `garbage collection would delete blocks of ${cid.toString()}`
  )
  await statusBecomes(cid, 'pinned')
  expect((await collect(peer.cluster.local.repoGc())).flatMap(({ keys }) => keys)).toEqual([])
})

it('collects no garbage while the trash has content whose pin the IPFS node has lost', async () => {
  await peer.stop()
  await startPeer(60_000)
  await peer.cluster.ready()
  const cid = (await collect(peer.cluster.add(file('hello\n'), defaultAddParams())))[0]!.cid!
  await statusBecomes(cid, 'pinned')
  await peer.cluster.unpin(cid)
  await until('the unpin has ended', async () => (await peer.cluster.local.status(cid)).status === 'unpinned')
  await collect(peer.cluster.local.repoGc())
  await fetch(`http://127.0.0.1:${api.split('/')[4]}/api/v0/pin/rm?arg=${cid.toString()}`, { method: 'POST' })

  await expect(collect(peer.cluster.local.repoGc())).rejects.toThrow('which is in the trash')
  await peer.cluster.pin(cid, defaultPinOptions())
  await statusBecomes(cid, 'pinned')
  expect((await collect(peer.cluster.local.repoGc())).flatMap(({ keys }) => keys)).toEqual([])
})

it('collects garbage although a pin has lost a leaf', async () => {
  const params = { ...defaultAddParams(), chunker: 'size-8', rawLeaves: true }
  const cid = (await collect(peer.cluster.add(file('one leaftwo leaf'), params))).at(-1)!.cid!
  await statusBecomes(cid, 'pinned')
  const segment = join(directory, 'ipfs/blocks/00000001.car')
  await writeFile(segment, (await readFile(segment, 'latin1')).replace('one leaf', 'bad leaf'), 'latin1')
  const call = async (command: string): Promise<string> =>
    (await fetch(`http://127.0.0.1:${api.split('/')[4]}/api/v0/${command}`, { method: 'POST' })).text()
  await call('pin/verify')
  await until('the node hides the pin', async () => !(await call('pin/ls?type=recursive')).includes(cid.toString()))

  expect(await collect(peer.cluster.local.repoGc())).toMatchObject([{ error: '' }])
})

it('adds content, and unpins it by path', async () => {
  const [output] = await collect(peer.cluster.add(file('hello\n'), defaultAddParams()))
  const cid = output!.cid!
  expect(cid.toString()).toBe('QmZULkCELmmk5XNfCgTnCyFgAVxBRBXyDHGGMVoLFLiXEN')
  await statusBecomes(cid, 'pinned')
  expect((await peer.cluster.unpinPath(`/ipfs/${cid.toString()}`)).cid.toString()).toBe(cid.toString())
  await expect(peer.cluster.pinPath('/ipfs/xyz', defaultPinOptions())).rejects.toThrow(
    'error parsing path: invalid path "/ipfs/xyz": invalid cid: selected encoding not supported'
  )
})

it('reports why it cannot pin, and retries by itself', async () => {
  await peer.cluster.pin(ABSENT, defaultPinOptions())
  await statusBecomes(ABSENT, 'pin_error')
  expect((await peer.cluster.local.status(ABSENT)).error).toContain('block was not found locally')
  await peer.cluster.unpin(ABSENT)

  const cid = await addBlocks('hello\n')
  await peer.cluster.pin(cid, defaultPinOptions())
  await statusBecomes(cid, 'pinned')
  await stopNode()
  const down = await peer.cluster.local.status(cid)
  expect(down).toMatchObject({ status: 'cluster_error' })
  expect(down.error).toMatch(/^Post "http:\/\/127\.0\.0\.1:\d+\/api\/v0\/pin\/ls\?.*connect: connection refused$/)
  await expect(collect(peer.cluster.local.list(0))).rejects.toThrow(/^could not get pinset from IPFS: Post /)
  expect((await collect(peer.cluster.statusAll(0))).map(({ peerMap }) => peerMap[PEER]?.status)).toEqual([
    'cluster_error'
  ])

  await peer.cluster.unpin(cid)
  await statusBecomes(cid, 'unpin_error')
  await peer.cluster.pin(cid, defaultPinOptions())
  await statusBecomes(cid, 'pin_error')
  await startNode()
  await statusBecomes(cid, 'pinned')
})

it('waits until the IPFS node is started', async () => {
  await peer.stop()
  await stopNode()
  await startPeer()
  await expect(peer.cluster.ready({ signal: AbortSignal.timeout(50) })).rejects.toThrow()
  await startNode()
  await peer.cluster.ready()
})
