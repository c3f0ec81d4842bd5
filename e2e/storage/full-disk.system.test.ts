import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { needs } from '../../scripts/jest/needs.ts'
import { unpackFixtures } from '../../packages/lib/go-datastores/test-suites/fixtures.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import { Program } from '../harness/process.ts'
import { ipfsPins, pin, pinset, untilPinsetsMatch } from '../harness/pins.ts'
import { SmallDisk } from '../harness/small-disk.ts'
import { until } from '../harness/until.ts'

/** The embedded node leaves 64 MB free for its database. */
const MEGABYTES = 100

/** Pins of an import, and the bytes that are left for it: enough to begin. */
const IMPORTED = 5000
const IMPORT_HEADROOM = 512 * 1024

/** Bytes that are left for a copy of 450 pins: enough to begin. */
const COPY_HEADROOM = 160 * 1024

const directory = temporaryDirectory()
let number = 0

afterAll(() => directory[Symbol.dispose]())

needs('root').describe('a peer whose disk fills up', () => {
  const root = join(directory.path, 'whole')
  let disk: SmallDisk
  let peer: Peer

  beforeAll(async () => {
    disk = new SmallDisk(root, MEGABYTES)
    peer = await Peer.init({ directory: root })
    await peer.start()
  })
  beforeEach(() => disk.free())
  afterEach(() => disk.free())
  afterAll(async () => {
    await peer.kill()
    disk[Symbol.dispose]()
  })

  it('rejects writes, serves reads, and recovers when disk space is freed', async () => {
    const content = 'kept'.repeat(1000)
    const cid = await add(peer, content)
    disk.fill()

    const acknowledged = await pinUntilRefused(peer)
    const refused = await peer.ctl('pin', 'add', rawCid(`pin ${number++}`).toString())
    expect(refused).toMatchObject({ code: 2, stderr: expect.stringMatching(/^error : no disk space left/) })
    expect(refused.stdout).toMatch(
      /Code: 507\n {2}Message: no disk space left for the datastore .*No space left on device/
    )
    await expectAddRefused(peer)

    const listed = await peer.ctl('pin', 'ls')
    for (const each of [cid, ...acknowledged]) expect(listed.stdout).toContain(each)
    expect((await peer.ctl('id')).code).toBe(0)
    expect(await (await fetch(`${peer.gateway}/ipfs/${cid}`)).text()).toBe(content)

    disk.free()
    await untilAdded(peer, 'there is room again')
    expect((await peer.ctl('pin', 'add', '--no-status', rawCid(`pin ${number++}`).toString())).code).toBe(0)
  })

  it('keeps acknowledged pins when it is killed on a full disk', async () => {
    const cid = await untilAdded(peer, 'acknowledged before the disk was full')
    disk.fill()
    const acknowledged = await pinUntilRefused(peer)
    await peer.kill()

    const started = await peer.service(['daemon'])
    expect(started.code).toBe(1)
    expect(started.stderr).toMatch(/no space left on device.*\nhint: Free up disk space/i)

    disk.free()
    await peer.start()
    const listed = await peer.ctl('pin', 'ls')
    for (const each of [cid, ...acknowledged]) expect(listed.stdout).toContain(each)
    expect(await peer.stop()).toBe(0)
    await peer.start()
  })

  it('keeps its pinset when an import runs out of disk space, and imports after space is freed', async () => {
    const before = (await pinset(peer)).map((line) => (JSON.parse(line) as { cid: string }).cid)
    expect(await peer.stop()).toBe(0)
    const file = join(directory.path, 'imported')
    const cids = Array.from({ length: IMPORTED }, () => rawCid(`pin ${number++}`).toString())
    writeFileSync(file, cids.map((cid) => `{"cid":"${cid}","type":"pin","max_depth":-1}\n`).join(''))

    disk.fill(IMPORT_HEADROOM)
    const refused = await peer.service(['state', 'import', '-f', file])
    expect(refused.code).toBe(1)
    expect(refused.stderr).toMatch(/no space left on device[^]*\nhint: Free up disk space/i)
    disk.free()
    expect(cidsOf((await peer.service(['state', 'export'])).stdout)).toEqual(new Set(before))

    expect((await peer.service(['state', 'import', '-f', file])).code).toBe(0)
    expect(cidsOf((await peer.service(['state', 'export'])).stdout)).toEqual(new Set(cids))
    await peer.start()
  })
})

needs('root').describe('a peer that cannot merge changes on a full disk', () => {
  it('loses its new pins to other peers, and catches up when disk space is freed', async () => {
    const root = join(directory.path, 'member')
    using disk = new SmallDisk(root, MEGABYTES)
    await using cluster = new TestCluster({
      env: { CLUSTER_PEERWATCHINTERVAL: '1s' }
    })
    const healthy = [await cluster.add(), await cluster.add()] as const
    const full = await cluster.add(OUR_BINS, { directory: root })
    await cluster.settled()
    disk.fill()

    // The metadata exceeds the space that is left in the last page of the log.
    const options = {
      replication: '2',
      'user-allocations': `${full.id},${healthy[0].id}`,
      'meta-pad': 'x'.repeat(5000)
    }
    const cids = Array.from({ length: 20 }, () => rawCid(`pin ${number++}`).toString())
    await Promise.all(cids.map((cid) => pin(healthy[0], cid, options)))
    await full.daemon.waitFor(/stopped merging changes/)
    for (const { ipfsRpc } of healthy)
      await until(async () => (await ipfsPins(ipfsRpc)).length === cids.length, 120_000)

    disk.free()
    await untilPinsetsMatch(cluster.peers, cids, 120_000)
  })
})

function cidsOf(lines: string): Set<string> {
  return new Set(lines.split('\n').flatMap((line) => (line === '' ? [] : (JSON.parse(line) as { cid: string }).cid)))
}

needs('root').describe('a peer whose IPFS node runs out of disk space', () => {
  const root = join(directory.path, 'repo')
  let disk: SmallDisk
  let peer: Peer

  beforeAll(async () => {
    peer = await Peer.init({ directory: root })
    disk = new SmallDisk(join(root, 'peer', 'ipfs'), MEGABYTES)
    await peer.start()
  })
  afterAll(async () => {
    await peer.kill()
    disk[Symbol.dispose]()
  })

  it('keeps its pinset, rejects adds, and recovers when disk space is freed', async () => {
    const cid = await add(peer, 'before')
    disk.fill()
    await expectAddRefused(peer)
    const pin = rawCid(`pin ${number++}`).toString()
    expect((await peer.ctl('pin', 'add', '--no-status', pin)).code).toBe(0)
    const listed = await peer.ctl('pin', 'ls')
    for (const pinned of [cid, pin]) expect(listed.stdout).toContain(pinned)
    expect(await (await fetch(`${peer.gateway}/ipfs/${cid}`)).text()).toBe('before')
    disk.free()
    await untilAdded(peer, 'after')
    await discardUnpinned([peer])
    expect(await (await fetch(`${peer.gateway}/ipfs/${cid}`)).text()).toBe('before')
  })
})

needs('root').describe('a peer without enough disk space to migrate its datastore', () => {
  it('removes the partial copy and migrates after space is freed', async () => {
    const root = join(directory.path, 'go-peer')
    using disk = new SmallDisk(root, MEGABYTES)
    using fixtures = await unpackFixtures('pebble-13')
    const { location, pinset: pins } = fixtures.get('pebble-13')
    const peer = await Peer.init({ directory: root, init: ['--datastore', 'pebble'] })
    cpSync(location, join(root, 'peer', 'pebble'), { recursive: true })
    const before = readdirSync(join(root, 'peer'))

    disk.fill(COPY_HEADROOM)
    const refused = await peer.service(['state', 'export'])
    expect(refused).toMatchObject({ code: 1, stdout: '' })
    expect(refused.stderr).toMatch(/no disk space left for the datastore .*No space left on device/)
    expect(readdirSync(join(root, 'peer'))).toEqual(before)

    disk.free()
    expect(cidsOf((await peer.service(['state', 'export'])).stdout)).toEqual(cidsOf(pins))
  })
})

needs('root').it('ctl get reports a full disk, and leaves no partial files', async () => {
  await using cluster = new TestCluster()
  const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
  const source = join(directory.path, 'source')
  mkdirSync(source)
  writeFileSync(join(source, 'a small file'), 'fits')
  writeFileSync(join(source, 'large file'), randomBytes(5_000_000))
  const root = (await peer.ctl('add', '-r', '-Q', source)).stdout.trim()
  using disk = new SmallDisk(join(directory.path, 'download'), 2)
  const { code, stderr } = await peer.ctl('get', root, '-o', join(disk.path, 'target'))
  expect([code, stderr]).toEqual([1, expect.stringContaining('no space left on device')])
  expect(readdirSync(join(disk.path, 'target'))).toEqual(['a small file'])
})

needs('linux').describe('a peer whose log cannot be written', () => {
  it('keeps working', async () => {
    const ipfs = await startMockIpfs()
    const peer = await Peer.init({ directory: join(directory.path, 'log'), ipfsPort: ipfs.port })
    const command = `exec "${join(OUR_BINS, 'ipfs-cluster-service')}" daemon 2>/dev/full`
    const daemon = new Program('/bin/sh', ['-c', command], { env: peer.env })
    try {
      while ((await fetch(`${peer.rest}/id`).catch(() => undefined)) === undefined) {
        expect(daemon.running).toBe(true)
        await sleep(20)
      }
      expect((await peer.ctl('pin', 'add', '--no-status', rawCid('unlogged').toString())).code).toBe(0)
      expect(await daemon.stop('SIGTERM')).toBe(0)
    } finally {
      await daemon.stop('SIGKILL')
      await ipfs.stop()
    }
  })
})

async function add(peer: Peer, content: string): Promise<string> {
  const path = join(directory.path, 'file')
  writeFileSync(path, content)
  const outcome = await peer.ctl('add', '--quieter', path)
  expect(outcome).toMatchObject({ code: 0, stderr: '' })
  return outcome.stdout.trim()
}

/** The node takes a moment to detect that disk space is available. */
async function untilAdded(peer: Peer, content: string): Promise<string> {
  const path = join(directory.path, 'again')
  writeFileSync(path, content)
  for (;;) {
    const outcome = await peer.ctl('add', '--quieter', path)
    if (outcome.code === 0) return outcome.stdout.trim()
    await sleep(20)
  }
}

async function expectAddRefused(peer: Peer): Promise<void> {
  const path = join(directory.path, 'refused')
  writeFileSync(path, randomBytes(1_000_000))
  const outcome = await peer.ctl('add', path)
  expect(outcome.code).toBe(2)
  expect(outcome.stdout).toMatch(/Code: 500\n {2}Message: .*no space left on device/i)
}

/** Pins one thing after the other until one is refused. */
async function pinUntilRefused(peer: Peer): Promise<string[]> {
  const acknowledged: string[] = []
  for (;;) {
    const cid = rawCid(`pin ${number++}`).toString()
    const answer = await fetch(`${peer.rest}/pins/${cid}`, { method: 'POST' })
    await answer.text()
    if (answer.status === 507) return acknowledged
    expect(answer.status).toBe(200)
    acknowledged.push(cid)
  }
}
