/**
 * Each store of an IPFS node in each state that a lost, unmounted, rolled back or swapped disk leaves behind. The first of
 * two peers has the fault. The second one is down until the first has collected garbage, so it cannot hide a loss.
 *
 * These states cannot be detected, so their cells check only that the peer gets its content back:
 *
 * - Every state of Kubo. Its RPC API shows no difference between a new repository and a lost, older or foreign one.
 * - An older bucket that has no object that the node has deleted. It looks like a bucket that has lost objects.
 */
import { execSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '@jest/globals'
import { S3Bucket } from '../../packages/ipfs-node/src/bucket/s3-bucket.ts'
import { pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Garage } from '../harness/s3.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { addBytes, call, identityOf } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'

export const STATES = ['missing', 'empty', 'older', 'foreign', 'back'] as const

type State = (typeof STATES)[number]
type StoreName = 'index' | 'blocks' | 'bucket' | 'kubo'

interface Cell {
  /** Text of the error with which the peer refuses to start. For `back`, at the start without the store. */
  refusal?: string
  /** Files that the node has without the other peer. */
  keeps: ('old' | 'recent')[]
}

const ALL: Cell['keeps'] = ['old', 'recent']

const CELLS: Record<StoreName, Record<State, Cell>> = {
  index: {
    missing: { keeps: ALL },
    empty: { keeps: ALL },
    older: { keeps: ALL },
    foreign: { refusal: 'index belongs to the IPFS node', keeps: ALL },
    back: { keeps: ALL }
  },
  blocks: {
    missing: { refusal: 'blocks is missing or empty', keeps: [] },
    empty: { refusal: 'blocks is missing or empty', keeps: [] },
    older: { keeps: ['old'] },
    foreign: { refusal: 'blocks belongs to the IPFS node', keeps: ALL },
    back: { refusal: 'blocks is missing or empty', keeps: ALL }
  },
  bucket: {
    missing: { refusal: 'but none is configured', keeps: [] },
    empty: { refusal: 'has none of the objects', keeps: [] },
    older: { keeps: ['old'] },
    foreign: { refusal: 'is in use by the node', keeps: ALL },
    back: { refusal: 'has none of the objects', keeps: ALL }
  },
  kubo: {
    missing: { keeps: [] },
    empty: { keeps: [] },
    older: { keeps: ['old'] },
    foreign: { keeps: ALL },
    back: { keeps: ALL }
  }
}

/** A store of the first peer. Its methods, except `sync`, run while that peer is stopped. */
interface Store {
  /** Waits until the store has all content of the running peer. */
  sync?(): Promise<void>
  /** @returns a function that puts the current content back */
  snapshot(): Promise<() => Promise<void>>
  remove(): Promise<void>
  empty(): Promise<void>
  /** Replaces the content by that of the other peer. */
  swap(): Promise<void>
}

interface Bed {
  cluster: TestCluster
  store: Store
}

interface StoredFile {
  cid: string
  bytes: Buffer
}

function directoryStore(path: string, otherPath: string, stack: AsyncDisposableStack): Store {
  const remove = async (): Promise<void> => rmSync(path, { recursive: true, force: true })
  const replace = (source: string): Promise<void> => remove().then(() => cpSync(source, path, { recursive: true }))
  return {
    async snapshot() {
      const copy = stack.use(temporaryDirectory()).path
      cpSync(path, copy, { recursive: true })
      return () => replace(copy)
    },
    remove,
    empty: () => remove().then(() => void mkdirSync(join(path, 'lost+found'), { recursive: true })),
    swap: () => replace(otherPath)
  }
}

async function embeddedBed(name: string, stack: AsyncDisposableStack): Promise<Bed> {
  const cluster = stack.use(new TestCluster())
  const make = async (): Promise<string> =>
    join((await cluster.make(OUR_BINS, { ipfsPort: undefined })).directory, 'peer/ipfs', name)
  return { cluster, store: directoryStore(await make(), await make(), stack) }
}

async function bucketBed(state: State, stack: AsyncDisposableStack): Promise<Bed> {
  const garage = stack.use(await Garage.start())
  const credentials = { AWS_ACCESS_KEY_ID: garage.keyId, AWS_SECRET_ACCESS_KEY: garage.secret }
  const environment = process.env
  process.env = { ...environment, ...credentials }
  stack.defer(() => {
    process.env = environment
  })
  const cluster = stack.use(new TestCluster())
  const make = async (prefix: string): Promise<S3Bucket> => {
    const s3 = {
      ...credentials,
      CLUSTER_IPFSNODE_S3_ENDPOINT: garage.endpoint,
      CLUSTER_IPFSNODE_S3_REGION: 'garage',
      CLUSTER_IPFSNODE_S3_BUCKET: 'blocks',
      CLUSTER_IPFSNODE_S3_PREFIX: prefix
    }
    // Only in the environment, so that a test can remove the settings.
    Object.assign((await cluster.make(OUR_BINS, { ipfsPort: undefined })).env, prefix === '' ? {} : s3)
    const bucket = new S3Bucket({ bucket: 'blocks', prefix, endpoint: garage.endpoint, region: 'garage' }, () => {})
    return stack.adopt(bucket, () => bucket.close())
  }
  const own = await make('own')
  const other = await make(state === 'foreign' ? 'other' : '')
  const read = async (bucket: S3Bucket): Promise<[string, Buffer][]> =>
    Array.fromAsync(bucket.list(), async (name) => [name, (await bucket.get(name, { length: 1 << 24 }))!])
  const replace = async (objects: [string, Buffer][]): Promise<void> => {
    for (const name of await Array.fromAsync(own.list())) await own.delete(name)
    for (const [name, bytes] of objects) await own.put(name, bytes)
  }
  const isUploaded = async ({ ipfsRpc }: Peer): Promise<boolean> =>
    !/"BucketBacklog":[1-9]/.test(String(await call(ipfsRpc, 'repo/stat')))
  const store: Store = {
    sync: async () => {
      for (const peer of cluster.peers) await until(() => isUploaded(peer))
    },
    snapshot: () => read(own).then((objects) => () => replace(objects)),
    async remove() {
      delete cluster.at(0).env['CLUSTER_IPFSNODE_S3_BUCKET']
      delete cluster.at(0).env['CLUSTER_IPFSNODE_S3_PREFIX']
    },
    empty: () => replace([]),
    swap: async () => replace(await read(other))
  }
  return { cluster, store }
}

async function kuboBed(stack: AsyncDisposableStack): Promise<Bed> {
  const { path } = stack.use(temporaryDirectory())
  const namespace = stack.use(await Namespace.open())
  const start = async (name: string) => {
    mkdirSync(join(path, name))
    return stack.adopt(await startKubo(pathOf('kubo'), join(path, name), namespace), (node) => node.stop())
  }
  const kubo = await start('own')
  const other = await start('other')
  const cluster = stack.use(new TestCluster({ namespace }))
  for (const { port } of [kubo, other]) await cluster.make(OUR_BINS, { ipfsPort: port })
  const repo = join(path, 'own/ipfs')
  const files = directoryStore(repo, join(path, 'other/ipfs'), stack)
  /** Keeps the configuration, which has the ports, and initializes the repository as the Kubo image does. */
  const restarting = (change: () => Promise<void>) => async (): Promise<void> => {
    await kubo.stop()
    renameSync(join(repo, 'config'), join(path, 'config'))
    await change()
    execSync(`test -e ipfs/version || ${pathOf('kubo')} init --profile=test`, {
      cwd: join(path, 'own'),
      env: { IPFS_PATH: repo, HOME: path }
    })
    renameSync(join(path, 'config'), join(repo, 'config'))
    await kubo.start()
  }
  const store: Store = {
    async snapshot() {
      await kubo.stop()
      const putBack = await files.snapshot()
      await kubo.start()
      return restarting(putBack)
    },
    remove: restarting(() => files.remove()),
    empty: restarting(() => files.empty()),
    swap: restarting(async () => {
      await other.stop()
      await files.swap()
      await other.start()
    })
  }
  return { cluster, store }
}

/** Adds a file of two leaves to all peers. */
async function add(peer: Peer): Promise<StoredFile> {
  const bytes = randomBytes(300_000)
  const body = new FormData()
  body.append('file', new Blob([bytes]))
  const { cid } = (await (await fetch(`${peer.rest}/add`, { method: 'POST', body })).json()) as { cid: string }
  return { cid, bytes }
}

async function has({ ipfsRpc }: Peer, { cid, bytes }: StoredFile): Promise<boolean> {
  return call(ipfsRpc, `cat?arg=${cid}&offline=true`).then(
    (read) => read.equals(bytes),
    () => false
  )
}

async function untilPinned(peers: readonly Peer[], files: readonly StoredFile[]): Promise<void> {
  for (const peer of peers) {
    for (const file of files) {
      const isPinned = (): Promise<boolean> => call(peer.ipfsRpc, `pin/ls?arg=${file.cid}`).then(Boolean, () => false)
      await until(async () => (await isPinned()) && has(peer, file))
    }
  }
}

/** @returns false if the node has refused or aborted the collection */
async function collectGarbage({ ipfsRpc }: Peer): Promise<boolean> {
  return call(ipfsRpc, 'repo/gc').then(
    () => true,
    () => false
  )
}

/** Starts the peer. After the expected refusal, it does what the error suggests to accept the loss. */
async function startAccepting(peer: Peer, refusal: string | undefined): Promise<void> {
  if (refusal !== undefined) {
    await expect(peer.start()).rejects.toThrow(refusal)
    const { stderr } = peer.daemon
    expect(stderr.match(/^error .*|\tERROR\t.*/gm)).toEqual([expect.stringContaining(refusal)])
    const lease = /take_over to ([\w-]+)/.exec(stderr)?.[1]
    if (lease === undefined) execSync(/, run: (.+)$/m.exec(stderr)![1]!)
    else peer.env['CLUSTER_IPFSNODE_S3_TAKEOVER'] = lease
  }
  await peer.start()
}

/** Puts a store into a state, and checks the bytes in the node after garbage collection. */
export async function checkCell(name: StoreName, state: State): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const beds = { bucket: () => bucketBed(state, stack), kubo: () => kuboBed(stack) }
  const { cluster, store } = await (name === 'bucket' || name === 'kubo' ? beds[name]() : embeddedBed(name, stack))
  const { refusal, keeps } = CELLS[name][state]
  const peer = cluster.at(0)
  const other = cluster.at(1)
  await cluster.joinAll(cluster.peers)
  const old = await add(peer)
  await untilPinned(cluster.peers, [old])
  let rollBack: (() => Promise<void>) | undefined
  if (state === 'older') {
    await store.sync?.()
    await peer.stop()
    rollBack = await store.snapshot()
    await cluster.joinAll([peer])
  }
  const files = { old, recent: await add(peer) }
  await untilPinned(cluster.peers, Object.values(files))
  await store.sync?.()
  // The cluster does not restore this pin, so its blocks show whether a collection runs while pins are unknown.
  const unknown = name === 'index' ? await addOwnPin(peer) : undefined
  // The pinset stays incomplete until this pin is removed.
  const unavailable = rawCid('stored nowhere').toString()
  if (unknown !== undefined) await peer.ctl('pin', 'add', '--no-status', unavailable)
  await Promise.all([peer.stop(), other.stop()])

  if (state === 'missing') await store.remove()
  if (state === 'empty') await store.empty()
  if (state === 'older') await rollBack?.()
  if (state === 'foreign') await store.swap()
  if (state === 'back') {
    const putBack = await store.snapshot()
    await store.empty()
    await startAccepting(peer, refusal)
    // These blocks take a segment ID that the absent store also uses.
    const { cid } = await addOwnPin(peer)
    await collectGarbage(peer)
    await call(peer.ipfsRpc, `pin/rm?arg=${cid}`)
    await peer.stop()
    await putBack()
  }
  await startAccepting(peer, state === 'back' ? undefined : refusal)
  await collectGarbage(peer)
  if (unknown !== undefined) expect(await has(peer, unknown)).toBe(true)
  for (const file of ALL) expect([file, await has(peer, files[file])]).toEqual([file, keeps.includes(file)])

  await cluster.joinAll([other])
  if (unknown !== undefined) await peer.ctl('pin', 'rm', '--no-status', unavailable)
  const [address] = (await identityOf(other.ipfsRpc)).Addresses ?? []
  await call(peer.ipfsRpc, `swarm/connect?arg=${address}`)
  if (name === 'bucket' && state === 'older') await peer.ctl('verify', '--all')
  await untilPinned([peer], Object.values(files))
  await until(() => collectGarbage(peer))
  for (const file of ALL) expect([file, await has(peer, files[file])]).toEqual([file, true])
}

/** Pins a file on the IPFS node alone. */
async function addOwnPin({ ipfsRpc }: Peer): Promise<StoredFile> {
  const bytes = randomBytes(1000)
  return { cid: await addBytes(ipfsRpc, bytes), bytes }
}
