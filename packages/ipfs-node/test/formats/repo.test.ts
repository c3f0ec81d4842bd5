import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { VERSION } from '@ipfs-cluster/api'
import { CodedGroup } from '@ipfs-cluster/testing/ipfs-node/exchange/coded-group'
import { rawBlock } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import {
  collect,
  form,
  joined,
  lines,
  startNode,
  temporaryDirectory,
  until
} from '@ipfs-cluster/testing/ipfs-node/support'
import { testReleaseFixtures } from '@ipfs-cluster/testing/release-fixtures'
import { describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { readRecords } from '../../src/announce/queue.ts'
import { Reprovider } from '../../src/announce/reprovider.ts'
import { Blocks } from '../../src/dag/blocks.ts'
import { rawCid } from '../../src/store/hashes.ts'
import { REPO_FORMAT } from '../../src/index.ts'
import { CodedBlocks } from '../../src/pins/coded-blocks.ts'
import { Leases } from '../../src/pins/leases.ts'
import { Pins } from '../../src/pins/pins.ts'
import { Repo } from '../../src/repo/repo.ts'
import { BlockStore } from '../../src/store/block-store.ts'
import { CarBlockstore } from '../../src/repo/car-blockstore.ts'
import { ANNOUNCE_PREFIXES, BACKUP_PEERS_KEY, decodeScrubRow, RENEWAL_KEY, SCRUB_KEY } from '../../src/store/rows.ts'
import { segmentName } from '../../src/store/segment.ts'
import { Segments } from '../../src/store/segments.ts'

const OWNER = 'second-peer'
const BACKUP_PEER = '/ip4/192.0.2.1/tcp/4001'

const CIDS = {
  directory: 'QmQjLH7RAjYXcYCSZWRs25A61bmW9vNsLWyntoepE3QwBo',
  indexShard: 'bafyreihz7ar6mlepyqupb6v4h5skiwcmo6xp7m5s7cp2muvykv2aa7k3mm',
  /** In the second shard of its group. */
  coded: 'bafkreicnzrcvjkgob32nm6al4nt3riacsslnfab3lbsec3yr3bwvbcjc3u',
  direct: 'bafkreihqnhjhhqvfrgxoabmt6dptyvqqts36a23eidqxx3ryoy4oh7jziy',
  unpinned: 'bafkreigk2szfbjhiezmdugvobbvoublw2wohz235vyhpv7cvf7nzke6xpu',
  /** A dag-pb node without links. It is corrupt on the disk, and its pin is incomplete. */
  lost: 'bafkreibf2mha43eugkty3og2ncwpgudzgevviin2mkpe7aqwao26sswlim'
}

/** Opens a repo without the background work of a node, which would process its rows. */
async function openRepo(path: string, log: (message: string) => void = () => {}) {
  const repo = await Repo.open(path, { profile: 'offline', owner: OWNER, log })
  const { database } = repo
  const store = new BlockStore(database, new Segments({ directory: repo.blocksPath, segmentSize: 1 << 20, reserve: 0 }))
  await store.open()
  const blocks = new Blocks({ store })
  const records = { lookUp: () => Promise.reject(new Error('offline')) }
  const reprovider = new Reprovider(
    { database, blocks, records, denylist: { deniesMultihash: () => false }, canAnnounce: () => true, log() {} },
    'pinned'
  )
  const pins = new Pins({ database, blocks, leases: new Leases(), reprovider })
  const close = (): Promise<void> => store.close().then(() => repo.close())
  return { repo, database, store, reprovider, pins, [Symbol.asyncDispose]: close }
}

async function make(path: string): Promise<void> {
  const { node, api, post } = await startNode({ repo: path, owner: 'first-peer' })
  const files = form({ 'a.txt': 'first file', 'b.txt': 'second file, with several blocks' })
  await lines(await post('add?wrap-with-directory=true&chunker=size-16&pin=false', { body: files }))
  await new CodedGroup('group', 40).pinIndex(api)
  await node.stop()

  await using opened = await openRepo(path)
  const { repo, database, store, reprovider, pins } = opened
  const direct = rawBlock('direct block')
  const unpinned = rawBlock('unpinned block')
  const lost = rawBlock('\n\x04lost')
  for (const { cid, bytes } of [lost, direct, unpinned]) await store.put(cid.multihash.bytes, bytes)
  await pins.add(CID.parse(CIDS.directory), 'recursive', { name: 'documents' })
  await reprovider.start()
  const isQueued = async (): Promise<boolean> => (await database.count(ANNOUNCE_PREFIXES.pins)) === 0
  await until(async () => String(database.get(RENEWAL_KEY)).includes('sending') && (await isQueued()))
  await reprovider.stop()
  await pins.add(CID.parse(CIDS.indexShard), 'recursive')
  await pins.add(direct.cid, 'direct', { name: 'née' })
  await pins.add(lost.cid, 'recursive', { name: 'damaged' })
  await database.write([{ type: 'put', key: BACKUP_PEERS_KEY, value: Buffer.from(BACKUP_PEER) }])

  const { segment, offset } = store.locate(lost.cid.multihash.bytes)!
  const file = join(repo.blocksPath, segmentName(segment))
  await writeFile(file, (await readFile(file)).fill(0, offset, offset + 1))
  await store.get(lost.cid.multihash.bytes, { uncached: true })
  await collect(pins.markIncomplete())
}

async function checkRows(path: string): Promise<void> {
  const logged: string[] = []
  await using opened = await openRepo(path, (line) => logged.push(line))
  const { repo, database, store, pins } = opened
  // A rebuild would hide that the index is unreadable.
  expect([logged, repo.restored.isSet]).toEqual([[], false])
  const entries = [...(await collect(pins.list('recursive'))), ...(await collect(pins.list('direct')))]
  expect(
    Object.fromEntries(entries.map(({ cid, mode, name, isIncomplete }) => [String(cid), { mode, name, isIncomplete }]))
  ).toEqual({
    [CIDS.directory]: { mode: 'recursive', name: 'documents', isIncomplete: false },
    [CIDS.indexShard]: { mode: 'recursive', name: '', isIncomplete: false },
    [CIDS.lost]: { mode: 'recursive', name: 'damaged', isIncomplete: true },
    [CIDS.direct]: { mode: 'direct', name: 'née', isIncomplete: false }
  })
  expect(store.segments.totals()).toMatchObject({ count: 12 })
  const multihashOf = (cid: string): Uint8Array => CID.parse(cid).multihash.bytes
  expect((await collect(store.lost())).flat().map(rawCid).map(String)).toEqual([CIDS.lost])
  expect(store.isLostLeaf(multihashOf(CIDS.lost))).toBe(true)
  const place = await new CodedBlocks(database).find(multihashOf(CIDS.coded))
  expect([String(place?.indexShard), place?.shard]).toEqual([CIDS.indexShard, 1])
  for (const queue of ['roots', 'blocks', 'renewal'] as const) {
    const records = await readRecords(database, [queue], { first: 0, last: 2 ** 32 - 1 }, 100)
    expect([queue, records.map(({ root }) => String(root))]).toEqual([queue, expect.arrayContaining([CIDS.directory])])
  }
  expect(await database.count(ANNOUNCE_PREFIXES.pins)).toBe(1)
  expect(JSON.parse(String(database.get(RENEWAL_KEY)))).toMatchObject({ phase: 'sending', strategy: 'pinned' })
  expect(String(database.get(BACKUP_PEERS_KEY))).toBe(BACKUP_PEER)
  expect(decodeScrubRow(database.get(SCRUB_KEY)!).startedAt).toBeGreaterThan(Date.UTC(2020))
}

async function check(path: string): Promise<void> {
  const { Identity } = JSON.parse(await readFile(join(path, 'config'), 'utf8')) as { Identity: { PeerID: string } }
  const format = await readFile(join(path, 'format'), 'utf8')
  await checkRows(path)
  const { node, client, post } = await startNode({ repo: path, owner: OWNER })
  expect(node.peerId).toBe(Identity.PeerID)
  const read = async (cid: string): Promise<string> => (await post(`block/get?offline=true&arg=${cid}`)).text()
  expect(await read(CIDS.unpinned)).toBe('unpinned block')
  await until(async () => (await post('repo/gc').then(lines)).every((line) => !('Error' in line)))
  expect(await read(CIDS.unpinned)).toContain('not found')
  expect(await read(CIDS.direct)).toBe('direct block')
  expect(String(await joined(client.cat(`${CIDS.directory}/a.txt`)))).toBe('first file')
  expect(String(await joined(client.cat(`${CIDS.directory}/b.txt`)))).toBe('second file, with several blocks')
  expect(await readFile(join(path, 'format'), 'utf8')).toBe(format)
}

const fixtures = new URL('../fixtures/frozen/', import.meta.url)
testReleaseFixtures('node-repository', { fixtures, temporaryDirectory, make, check })

/** The time of the last change of each entry, and the bytes of each file. */
async function stateOf(directory: string): Promise<unknown[]> {
  const names = ['', ...(await readdir(directory, { recursive: true })).sort()]
  return Array.fromAsync(names, async (name) => {
    const stats = await stat(join(directory, name))
    return [name, stats.ctimeMs, stats.isFile() && (await readFile(join(directory, name), 'hex'))]
  })
}

async function usedRepo(): Promise<string> {
  const { node, repo, post } = await startNode({ owner: 'first-peer' })
  await lines(await post('add', { body: form({ file: 'content' }) }))
  await node.stop()
  return repo
}

describe.each([
  ['node', (repo: string) => startNode({ repo, owner: OWNER })],
  ['blockstore', (repo: string) => CarBlockstore.open(repo)]
])('the %s', (_, open) => {
  it('refuses a newer repository, and neither repairs nor changes it', async () => {
    const repo = await usedRepo()
    await writeFile(join(repo, 'format'), `${REPO_FORMAT + 1}\n`)
    // To this version, another format looks like damage.
    for (const name of await readdir(join(repo, 'index'))) await writeFile(join(repo, 'index', name), 'newer')
    await writeFile(join(repo, 'config'), 'newer')
    const before = await stateOf(repo)
    await expect(open(repo)).rejects.toThrow(
      `${repo} has format ${REPO_FORMAT + 1}, but version ${VERSION} reads only up to format ${REPO_FORMAT}. Upgrade`
    )
    expect(await stateOf(repo)).toEqual(before)
  })

  it('refuses a repository whose format number is malformed', async () => {
    const repo = await usedRepo()
    for (const text of ['', '0\n', '1.5\n', '1 more\n', '1\n2\n']) {
      await writeFile(join(repo, 'format'), text)
      const before = await stateOf(repo)
      await expect(open(repo)).rejects.toThrow(`${repo}/format is malformed`)
      expect(await stateOf(repo)).toEqual(before)
    }
  })
})

it('gives a new blockstore a format number', async () => {
  const directory = await temporaryDirectory()
  await (await CarBlockstore.open(directory)).close()
  expect(await readFile(join(directory, 'format'), 'utf8')).toBe(`${REPO_FORMAT}\n`)
})

it('keeps unknown fields, rows and files when it rewrites the configuration and rebuilds the index', async () => {
  const path = await usedRepo()
  const readConfig = async (): Promise<{ Addresses: object }> =>
    JSON.parse(await readFile(join(path, 'config'), 'utf8'))
  const config = await readConfig()
  const unknown = { Later: { a: [1] }, Addresses: { ...config.Addresses, Later: true } }
  await writeFile(join(path, 'config'), JSON.stringify({ ...config, ...unknown }))
  await writeFile(join(path, 'later'), 'file')
  const key = Buffer.from('zlater')
  {
    await using opened = await openRepo(path)
    await opened.database.write([{ type: 'put', key, value: Buffer.from('row') }])
  }
  await writeFile(join(path, 'blocks/stamp'), '')
  await using rebuilt = await openRepo(path)
  expect(rebuilt.repo.restored.isSet).toBe(true)
  expect(await readConfig()).toMatchObject({ ...unknown, Owner: OWNER })
  expect([String(rebuilt.database.get(key)), await readFile(join(path, 'later'), 'utf8')]).toEqual(['row', 'file'])
})
