/** The last replica of a directory loses one block. Whatever follows, its other blocks stay, and health shows the loss. */
import { hash, randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DeleteObjectCommand, GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3'
import * as dagPb from '@ipld/dag-pb'
import { expect, it } from '@jest/globals'
import { base32upper } from 'multiformats/bases/base32'
import { CID } from 'multiformats/cid'
import { pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { Garage } from '../harness/s3.ts'
import { LONG_GRACE_PERIOD, LONG_TRASH_RETENTION } from '../harness/safeguards.ts'
import { linksOf, storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'

export const STORES = ['embedded', 'kubo', 'bucket'] as const
export type Store = (typeof STORES)[number]

/** The path of link indices from the root to the block. The embedded node drops a corrupt block, which is then lost. */
export const DAMAGES = {
  'a lost leaf': { path: [0, 0], isLost: true },
  'a corrupt leaf': { path: [0, 0], isLost: false },
  'a lost block with links': { path: [0], isLost: true },
  'a lost root': { path: [], isLost: true }
} as const

export interface Cell {
  readonly store: Store
  readonly damage: keyof typeof DAMAGES
}

const FILES = ['a', 'b', 'c']
/** The nightly job of the README. */
const JOB =
  'add --archive --encrypt --alias photos --keep-daily 30 --keep-monthly 12 --keep-yearly 10 --quieter --wait --wait-timeout 1m'

const BUCKET = { Bucket: 'blocks' }

/** Milliseconds for one cell. */
export const TIMEOUT = 240_000

/** A cluster, and a directory of three files that have three leaves each. */
export class DamageBed implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack()
  readonly directory: string = this.#stack.use(temporaryDirectory()).path
  readonly source: string = join(this.directory, 'files')
  readonly #flatfs = new Map<Peer, string>()
  readonly #buckets = new Map<Peer, Garage>()
  #namespace: Namespace | undefined
  #cluster!: TestCluster

  /**
   * @param store - Kubo needs a namespace, from which a bucket is out of reach
   * @param settings - further environment variables of the peers
   */
  static async open(store: Store, settings: Readonly<Record<string, string>> = {}): Promise<DamageBed> {
    const bed = new DamageBed()
    const namespace = store === 'kubo' ? bed.#stack.use(await Namespace.open()) : undefined
    bed.#namespace = namespace
    const env = { ...LONG_TRASH_RETENTION, ...settings }
    bed.#cluster = bed.#stack.use(new TestCluster({ ...(namespace && { namespace }), env }))
    mkdirSync(bed.source)
    for (const name of FILES) writeFileSync(join(bed.source, name), randomBytes(3000))
    return bed
  }

  /** Resolves when the first peer can allocate pins to the new one. */
  async addPeer(store: Store): Promise<Peer> {
    const peer = await this.#startPeer(store)
    await until(async () => (await this.#cluster.at(0).ctl('health', 'metrics', 'freespace')).stdout.includes(peer.id))
    return peer
  }

  async #startPeer(store: Store): Promise<Peer> {
    if (store === 'embedded') return this.#cluster.add(OUR_BINS, { ipfsPort: undefined })
    if (store === 'bucket') {
      const garage = this.#stack.use(await Garage.start())
      const peer = await this.#cluster.add(OUR_BINS, { ipfsPort: undefined, env: bucketEnv(garage) })
      this.#buckets.set(peer, garage)
      return peer
    }
    const { path } = this.#stack.use(temporaryDirectory())
    const kubo = this.#stack.adopt(await startKubo(pathOf('kubo'), path, this.#namespace), (each) => each.kill())
    const peer = await this.#cluster.add(OUR_BINS, { ipfsPort: kubo.port })
    this.#flatfs.set(peer, join(path, 'ipfs/blocks'))
    return peer
  }

  /** @param flags - by default, those for one replica */
  async upload(peer: Peer, flags: readonly string[] = ['--rmin=1', '--rmax=1']): Promise<CID> {
    const layout = ['--raw-leaves', '--chunker=size-1000']
    return CID.parse((await run(peer, 'add', '-r', '--quieter', '--wait', ...layout, ...flags, this.source)).trim())
  }

  /** Stores a block of the next upload in an object of its own, so that a bucket can lose it alone. */
  async isolate(peer: Peer, path: readonly number[]): Promise<void> {
    if (!this.#buckets.has(peer)) return
    await using cluster = new TestCluster()
    const scratch = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    const body = new FormData()
    body.append('file', new Blob([await read(scratch, await blockAt(scratch, await this.upload(scratch), path))]))
    expect((await peer.callNode('block/put', { body })).ok).toBe(true)
    await restart(peer)
  }

  async damage(peer: Peer, cid: CID, isLost = false): Promise<void> {
    const garage = this.#buckets.get(peer)
    if (garage !== undefined) return damageBucket(peer, garage, await read(peer, cid), isLost)
    return damageOnDisk(peer, cid, isLost, this.#flatfs.get(peer))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync()
  }
}

/** @param flatfs - the directory with the blocks of a Kubo; absent for an embedded node */
export async function damageOnDisk(peer: Peer, cid: CID, isLost = false, flatfs?: string): Promise<void> {
  const data = await read(peer, cid)
  const key = base32upper.baseEncode(cid.multihash.bytes)
  const directory = flatfs === undefined ? join(peer.directory, 'peer/ipfs/blocks') : join(flatfs, key.slice(-3, -1))
  const hasBlock = (name: string): boolean =>
    name === `${key}.data` || (name.endsWith('.car') && readFileSync(join(directory, name)).includes(data))
  const file = join(directory, readdirSync(directory).find(hasBlock)!)
  if (isLost && flatfs !== undefined) rmSync(file)
  else writeFileSync(file, spoil(readFileSync(file), data, isLost), { flag: 'r+' })
}

export async function blockAt(peer: Peer, root: CID, path: readonly number[]): Promise<CID> {
  let cid = root
  for (const index of path) cid = linksOf(cid, await read(peer, cid))[index]!
  return cid
}

/** Runs `peers upgrade` until it succeeds, because a peer refuses it in the first seconds after its start. */
export async function upgrade(peer: Peer): Promise<void> {
  await until(async () => (await peer.ctl('peers', 'upgrade')).code === 0)
}

export async function unavailable(peer: Peer): Promise<number> {
  return (JSON.parse((await peer.ctl('--enc=json', 'safety')).stdout) as { unavailable: number }).unavailable
}

/** Defines a test whose title starts with its cell. */
export function testCell(cell: Cell, title: string, test: (cell: Cell) => Promise<void>): void {
  it(`${cell.damage} on ${cell.store} ${title}`, () => test(cell), TIMEOUT)
}

/** Runs every operation that could discard a damaged replica, and finally adds its source again. */
export async function survive(cell: Cell): Promise<void> {
  await using bed = await DamageBed.open(cell.store)
  const { old, root, reachable } = await damageLastReplica(bed, cell)
  const text = String(root)
  const expectKept = async (): Promise<void> => {
    for (const cid of reachable) expect(await storesIntact(old, cid)).toBe(true)
    await until(async () => (await unavailable(old)) === 1)
    expect((await old.ctl('health', 'checks')).code).not.toBe(0)
  }
  await expectKept()

  const collection = await old.ctl('ipfs', 'gc')
  if (cell.damage.endsWith('leaf')) expect(collection).toMatchObject({ code: 0 })
  else await untilHealth(old, new RegExp(`garbage collection on peer0 fails, because the pin ${text} has lost`))
  await expectKept()

  expect(await old.ctl('pin', 'rm', '--wait', text)).toMatchObject({ code: 0 })
  await (await old.callNode('repo/gc')).text().catch(() => {})
  expect(await old.ctl('trash', 'restore', text)).toMatchObject({ code: 0 })
  await expectKept()

  await restart(old)
  await expectKept()

  const target = await bed.addPeer('embedded')
  await run(old, 'peers', 'set', '--tag', 'site=new', target.id)
  await run(old, 'policy', 'set', 'last', '--require', 'site=new')
  await until(async () => (await old.ctl('rebalance', '--dry-run')).stdout.includes(text.slice(-6)))
  expect((await old.ctl('rebalance', '--wait', '--wait-timeout=3s')).code).not.toBe(0)
  await expectKept()
  await run(old, 'rebalance', '--cancel')
  await run(old, 'policy', 'set', 'last', '--require', '')

  expect((await old.ctl('peers', 'drain', '--wait', '--wait-timeout=5s', old.id)).code).not.toBe(0)
  expect((await old.ctl('safety', '--without', old.id)).code).not.toBe(0)
  await expectKept()
  await run(old, 'peers', 'drain', '--cancel', old.id)

  // The next snapshot shares the damaged block, unless that is the root.
  if (cell.damage !== 'a lost root') writeFileSync(join(bed.source, 'd'), 'new')
  const next = await bed.upload(old, ['--rmin=2', '--rmax=2'])
  for (const peer of [old, target]) expect(await storesIntact(peer, next)).toBe(true)
  expect(await storesIntact(old, root)).toBe(true)
  await until(async () => (await unavailable(old)) === 0)
  await until(async () => (await old.ctl('verify', '--all')).code === 0)
}

/** Accepts the loss during a drain, which then moves the pin. It is whole again once its source returns. */
export async function acceptLoss(cell: Cell): Promise<void> {
  // A slow restart of the new holder would otherwise start a repair, which allocates the pin to the old one again.
  await using bed = await DamageBed.open(cell.store, LONG_GRACE_PERIOD)
  const { old, root, reachable, block } = await damageLastReplica(bed, cell)
  const text = String(root)
  const target = await bed.addPeer('embedded')
  expect((await old.ctl('peers', 'drain', '--wait', '--wait-timeout=3s', old.id)).code).not.toBe(0)

  await target.stop()
  expect(await old.ctl('verify', '--accept-loss', '--dry-run', text)).toMatchObject({ code: 2 })
  await target.start()
  await until(async () => (await old.ctl('verify', '--accept-loss', '--dry-run', text)).stdout.includes(String(block)))
  const refused = await old.ctl('verify', '--accept-loss', text)
  expect([refused.code, refused.stdout + refused.stderr]).toEqual([2, expect.stringContaining('peers upgrade')])
  expect(await unavailable(old)).toBe(1)
  await upgrade(old)
  await run(old, 'verify', '--accept-loss', text)

  if (cell.store === 'kubo' && DAMAGES[cell.damage].isLost) {
    // Kubo cannot prove that a block is lost, so the operator has to remove the peer.
    await until(async () => /unmounted disk.*remove this peer/.test(await run(old, 'status', '--why', text)))
    expect(await run(old, 'peers', 'drain', '--status', old.id)).toContain(`status --why ${text}`)
    await old.ctl('ipfs', 'gc')
    for (const cid of reachable) expect(await storesIntact(old, cid)).toBe(true)
    await old.stop()
    await run(target, 'peers', 'rm', '--revoke', old.id)
  } else {
    await run(old, 'peers', 'drain', '--wait', '--wait-timeout=90s', old.id).catch(async (cause: unknown) => {
      const { stdout } = await old.ctl('status', '--why', text)
      throw new Error([stdout, old.daemon.stderr, target.daemon.stderr].join('\n'), { cause })
    })
    await run(old, 'ipfs', 'gc')
    for (const cid of reachable) expect(await storesIntact(old, cid)).toBe(false)
    await run(old, 'peers', 'drain', '--cancel', old.id)
  }
  for (const cid of reachable) expect(await storesIntact(target, cid)).toBe(true)
  await restart(target)
  await until(async () => (await target.ctl('health', 'checks')).code === 0)
  for (const cid of reachable) expect(await storesIntact(target, cid)).toBe(true)
  expect(await run(target, 'status', text)).toMatch(/PIN_ERROR.*the loss of 1 block is accepted/)
  expect(await run(target, 'verify', text)).toContain('1 lost block (accepted)')
  if (reachable.length > 0) {
    const restored = join(bed.directory, 'restored')
    expect(await target.ctl('get', '--output', restored, text)).toMatchObject({ code: 5 })
    for (const name of FILES.slice(1))
      expect(readFileSync(join(restored, name))).toEqual(readFileSync(join(bed.source, name)))
  }

  await bed.upload(target)
  await until(async () => `${old.daemon.stderr}${target.daemon.stderr}`.includes('its loss is no longer accepted'))
  await until(async () => /PINNED \|/.test(await run(target, 'status', text)))
  await until(async () => (await target.ctl('verify', text)).stderr.includes('no damage'))
}

/**
 * Runs the nightly job with its cache after its snapshot is damaged, first before and then after the loss is accepted.
 */
export async function keepSnapshots({ store, damage }: Cell): Promise<void> {
  await using bed = await DamageBed.open(store)
  const { path, isLost } = DAMAGES[damage]
  const peer = await bed.addPeer(store)
  await run(peer, 'key', 'add')
  await upgrade(peer)
  // Each file fills encrypted pieces that have several leaves.
  for (const name of FILES) writeFileSync(join(bed.source, name), randomBytes(3 << 20))
  const job = async (hasChange = true): Promise<CID> => {
    if (hasChange) writeFileSync(join(bed.source, 'note'), randomBytes(100))
    return CID.parse((await run(peer, ...JOB.split(' '), bed.source)).trim())
  }

  for (const isAccepted of [false, true]) {
    const first = await job()
    const root = await job()
    const blocks = await largestBranch(peer, root)
    const block = path.length === 0 ? root : blocks.at(path.length - 3)!
    if (block !== root) expect((await largestBranch(peer, first)).map(String)).toContain(String(block))
    // An encrypted block cannot be isolated, and a bucket that has lost an object of many blocks fails as a whole.
    await bed.damage(peer, block, isLost && store !== 'bucket')
    await until(async () => (await peer.ctl('verify', String(root))).stdout.includes(String(block)))
    if (isAccepted) await run(peer, 'verify', '--accept-loss', String(root))

    // Only an unchanged directory would reuse the root.
    const newest = await job(block !== root)
    expect(await storesIntact(peer, newest)).toBe(true)
    const restored = join(bed.directory, String(newest))
    await run(peer, 'get', '--output', restored, '@photos')
    expect(describeFiles(restored)).toEqual(describeFiles(bed.source))
  }
}

/** @returns also the damaged block, and the roots of the intact DAGs that are reachable without it */
export async function damageLastReplica(
  bed: DamageBed,
  { store, damage }: Cell
): Promise<{ old: Peer; root: CID; block: CID; reachable: CID[] }> {
  const { path, isLost } = DAMAGES[damage]
  const old = await bed.addPeer(store)
  if (isLost) await bed.isolate(old, path)
  await run(old, 'policy', 'add', 'last', '--rmin=1', '--rmax=1')
  const root = await bed.upload(old, ['--policy=last'])
  const siblings = path.flatMap((_, depth) => [1, 2].map((index) => [...path.slice(0, depth), index]))
  const reachable = await Promise.all(siblings.map((each) => blockAt(old, root, each)))
  const block = await blockAt(old, root, path)
  await bed.damage(old, block, isLost)
  expect(await old.ctl('verify', String(root))).toMatchObject({ code: 2 })
  const isListed = async (): Promise<boolean> => (await old.callNode(`pin/ls?arg=${String(root)}&type=recursive`)).ok
  if (store === 'embedded') await until(async () => !(await isListed()))
  return { old, root, block, reachable }
}

/** Runs a command that must succeed. @returns its output */
export async function run(peer: Peer, ...args: string[]): Promise<string> {
  const outcome = await peer.ctl(...args)
  if (outcome.code !== 0)
    throw new Error(`${args.join(' ')} exited with ${outcome.code}: ${outcome.stdout}${outcome.stderr}`)
  return outcome.stdout
}

export async function untilHealth(peer: Peer, pattern: RegExp): Promise<void> {
  await until(async () => pattern.test(await (await fetch(`${peer.rest}/health/checks`)).text()))
}

async function restart(peer: Peer): Promise<void> {
  await peer.stop()
  await peer.start()
}

async function read(peer: Peer, cid: CID): Promise<Buffer<ArrayBuffer>> {
  return Buffer.from(await (await peer.callNode(`block/get?arg=${String(cid)}&offline=true`)).arrayBuffer())
}

/** Returns the blocks from a root to a leaf, along the links with the most content. */
async function largestBranch(peer: Peer, cid: CID): Promise<CID[]> {
  const links = cid.code === dagPb.code ? dagPb.decode(await read(peer, cid)).Links : []
  const [largest] = links.toSorted((a, b) => b.Tsize! - a.Tsize!)
  return [cid, ...(largest === undefined ? [] : await largestBranch(peer, largest.Hash))]
}

function describeFiles(directory: string): string[] {
  return readdirSync(directory)
    .sort()
    .map((name) => {
      const { mode, mtimeMs } = statSync(join(directory, name))
      return `${name} ${mode} ${Math.round(mtimeMs / 1000)} ${hash('sha256', readFileSync(join(directory, name)))}`
    })
}

/** Returns the bytes of a file in which a block is zeroed, as by a lost sector, or has one wrong bit. */
function spoil(file: Buffer, block: Buffer, isLost: boolean): Buffer {
  const start = file.indexOf(block)
  const last = start + block.length - 1
  return isLost ? file.fill(0, start, last + 1) : file.fill(file[last]! ^ 1, last, last + 1)
}

/** A graceful shutdown uploads all blocks. */
async function damageBucket(peer: Peer, { client }: Garage, block: Buffer, isLost: boolean): Promise<void> {
  await peer.stop()
  const { Contents = [] } = await client.send(new ListObjectsV2Command(BUCKET))
  for (const { Key } of Contents.filter((object) => object.Key?.endsWith('.car'))) {
    const { Body } = await client.send(new GetObjectCommand({ ...BUCKET, Key }))
    const bytes = Buffer.from(await Body!.transformToByteArray())
    if (!bytes.includes(block)) continue
    if (isLost) await client.send(new DeleteObjectCommand({ ...BUCKET, Key }))
    else await client.send(new PutObjectCommand({ ...BUCKET, Key, Body: spoil(bytes, block, false) }))
  }
  rmSync(join(peer.directory, 'peer/ipfs/object-cache'), { recursive: true, force: true })
  await peer.start()
}

function bucketEnv({ endpoint, region, keyId, secret }: Garage): Record<string, string> {
  return {
    CLUSTER_LIMITS_STORAGE: '1TB',
    CLUSTER_IPFSNODE_S3_ENDPOINT: endpoint,
    CLUSTER_IPFSNODE_S3_REGION: region,
    CLUSTER_IPFSNODE_S3_BUCKET: BUCKET.Bucket,
    CLUSTER_IPFSNODE_S3_PREFIX: 'node',
    AWS_ACCESS_KEY_ID: keyId,
    AWS_SECRET_ACCESS_KEY: secret,
    AWS_EC2_METADATA_DISABLED: 'true'
  }
}
