/** The last replica of a directory loses one block. Whatever follows, its other blocks stay, and health shows the loss. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { base32upper } from 'multiformats/bases/base32'
import { CID } from 'multiformats/cid'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { LONG_TRASH_RETENTION } from '../harness/safeguards.ts'
import { linksOf, storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'

const NODES = ['embedded', 'kubo'] as const

/** The path of link indices from the root to the damaged block. The embedded node drops a corrupt block, which is then lost. */
const DAMAGES = [
  { node: 'embedded', block: 'a leaf', path: [0, 0], isDeleted: false },
  { node: 'embedded', block: 'a block with links', path: [0], isDeleted: false },
  { node: 'kubo', block: 'a corrupt leaf', path: [0, 0], isDeleted: false },
  { node: 'kubo', block: 'a lost block with links', path: [0], isDeleted: true }
] as const

needs('kubo', 'namespaces').describe('a damaged replica', () => {
  let stack: AsyncDisposableStack
  let namespace: Namespace
  let cluster: TestCluster
  let source: string
  /** The block directories of the peers that use Kubo. */
  const flatfs = new Map<Peer, string>()

  beforeEach(async () => {
    stack = new AsyncDisposableStack()
    namespace = stack.use(await Namespace.open())
    cluster = stack.use(new TestCluster({ namespace, env: LONG_TRASH_RETENTION }))
    source = join(stack.use(temporaryDirectory()).path, 'files')
    mkdirSync(source)
    for (const name of ['a', 'b', 'c']) writeFileSync(join(source, name), randomBytes(3000))
  })
  afterEach(() => stack.disposeAsync())

  async function addPeer(node: (typeof NODES)[number]): Promise<Peer> {
    if (node === 'embedded') return cluster.add(OUR_BINS, { ipfsPort: undefined })
    const { path } = stack.use(temporaryDirectory())
    const kubo = stack.adopt(await startKubo(pathOf('kubo'), path, namespace), (each) => each.kill())
    const peer = await cluster.add(OUR_BINS, { ipfsPort: kubo.port })
    flatfs.set(peer, join(path, 'ipfs/blocks'))
    return peer
  }

  async function upload(peer: Peer, replicas = '1'): Promise<CID> {
    const flags = [
      '-r',
      '--quieter',
      '--wait',
      '--raw-leaves',
      '--chunker=size-1000',
      '--rmin',
      replicas,
      '--rmax',
      replicas
    ]
    const outcome = await peer.ctl('add', ...flags, source)
    expect(outcome).toMatchObject({ code: 0 })
    return CID.parse(outcome.stdout.trim())
  }

  async function read(peer: Peer, cid: CID): Promise<Buffer> {
    return Buffer.from(await (await peer.callNode(`block/get?arg=${String(cid)}&offline=true`)).arrayBuffer())
  }

  async function blockAt(peer: Peer, root: CID, path: readonly number[]): Promise<CID> {
    let cid = root
    for (const index of path) cid = linksOf(cid, await read(peer, cid))[index]!
    return cid
  }

  async function damage(peer: Peer, cid: CID, isDeleted = false): Promise<void> {
    const data = await read(peer, cid)
    const key = base32upper.baseEncode(cid.multihash.bytes)
    const directory = flatfs.has(peer)
      ? join(flatfs.get(peer)!, key.slice(-3, -1))
      : join(peer.directory, 'peer/ipfs/blocks')
    const name = readdirSync(directory).find((each) => each === `${key}.data` || each.endsWith('.car'))!
    const file = join(directory, name)
    if (isDeleted) return rmSync(file)
    const bytes = readFileSync(file)
    const position = bytes.indexOf(data) + data.length - 1
    writeFileSync(file, bytes.with(position, bytes[position]! ^ 1), { flag: 'r+' })
  }

  const unavailable = async (peer: Peer): Promise<number> =>
    (JSON.parse((await peer.ctl('--enc=json', 'safety')).stdout) as { unavailable: number }).unavailable

  it.each(DAMAGES)('on $node with $block survives a removal, a collection, a restart and a drain', async (cell) => {
    const old = await addPeer(cell.node)
    const root = await upload(old)
    const intact = await Promise.all([1, 2].map((index) => blockAt(old, root, [index])))
    const expectKept = async (): Promise<void> => {
      for (const file of intact) expect(await storesIntact(old, file)).toBe(true)
      await until(async () => (await unavailable(old)) === 1)
    }
    await damage(old, await blockAt(old, root, cell.path), cell.isDeleted)
    expect(await old.ctl('verify', String(root))).toMatchObject({ code: 2 })
    const isListed = async (): Promise<boolean> => (await old.callNode(`pin/ls?arg=${String(root)}&type=recursive`)).ok
    if (cell.node === 'embedded') await until(async () => !(await isListed()))
    await expectKept()

    expect(await old.ctl('pin', 'rm', '--wait', String(root))).toMatchObject({ code: 0 })
    await (await old.callNode('repo/gc')).text().catch(() => {})
    expect(await old.ctl('trash', 'restore', String(root))).toMatchObject({ code: 0 })
    await expectKept()

    await old.stop()
    await old.start()
    await expectKept()

    await addPeer('embedded')
    const drain = await old.ctl('peers', 'drain', '--wait', '--wait-timeout=5s', old.id)
    expect(drain.code).not.toBe(0)
    expect(await old.ctl('safety', '--without', old.id)).toMatchObject({ stdout: expect.stringContaining('Not safe') })
    await expectKept()
  })

  describe.each(NODES)('on %s', (node) => {
    it('heals, with every pin that shares the block, when the source is added again', async () => {
      const peer = await addPeer(node)
      const first = await upload(peer)
      await damage(peer, await blockAt(peer, first, [0, 0]))
      expect(await peer.ctl('verify', String(first))).toMatchObject({ code: 2 })
      writeFileSync(join(source, 'd'), 'new')
      const second = await upload(peer)
      for (const root of [first, second]) expect(await storesIntact(peer, root)).toBe(true)
      await until(async () => (await unavailable(peer)) === 0)
    })

    it('is found in another pin that links the block, even if the first pin is removed', async () => {
      const peer = await addPeer(node)
      const first = await upload(peer)
      writeFileSync(join(source, 'd'), 'new')
      const second = await upload(peer)
      await damage(peer, await blockAt(peer, first, [0, 0]))
      expect(await peer.ctl('verify', String(first))).toMatchObject({ code: 2 })
      await peer.ctl('pin', 'rm', '--wait', String(first))
      await until(async () => (await unavailable(peer)) === 1)
      expect((await peer.ctl('status', String(second))).stdout).not.toContain('PINNED')
    })

    it('becomes whole from a replica with other damage', async () => {
      const peers = [await addPeer(node), await addPeer(node)] as const
      await until(async () => (await peers[0].ctl('health', 'metrics', 'freespace')).stdout.includes(peers[1].id))
      const root = await upload(peers[0], '2')
      for (const [i, peer] of peers.entries()) await damage(peer, await blockAt(peer, root, [i, 0]))
      await peers[0].ctl('verify', String(root))
      for (const peer of peers) await until(() => storesIntact(peer, root))
      await until(async () => (await peers[0].ctl('verify', String(root))).code === 0)
    })
  })
})
