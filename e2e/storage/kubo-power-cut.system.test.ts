/** A Kubo with its default datastore, which does not sync its blocks, on a disk that loses power. */
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { VirtualDisk } from '../harness/virtual-disk.ts'

needs('kubo', 'loop-devices').describe('a Kubo that does not sync its blocks', () => {
  let stack: AsyncDisposableStack
  let root: string
  let namespace: Namespace
  let disk: VirtualDisk
  let kubo: Kubo
  let cluster: TestCluster
  let photos: string

  beforeEach(async () => {
    stack = new AsyncDisposableStack()
    root = stack.use(temporaryDirectory()).path
    namespace = stack.use(await Namespace.open())
    disk = stack.use(new VirtualDisk(join(root, 'disk'), 200))
    kubo = await startKubo(pathOf('kubo'), disk.path, namespace)
    stack.defer(() => kubo.kill())
    execFileSync('sync', ['--file-system', disk.path])
    cluster = stack.use(new TestCluster({ namespace }))
    photos = join(root, 'photos')
    mkdirSync(photos)
    writeFileSync(join(photos, 'empty'), '')
    for (const name of ['a', 'b', 'c']) writeFileSync(join(photos, name), randomBytes(600_000))
  })
  afterEach(() => stack.disposeAsync())

  const startPeer = (env: Record<string, string> = {}): Promise<Peer> =>
    cluster.add(OUR_BINS, { ipfsPort: kubo.port, env })
  const ipfs = (...args: string[]): Buffer =>
    execFileSync(pathOf('kubo'), ['--offline', ...args], { env: { IPFS_PATH: join(disk.path, 'ipfs') } })
  const blockFiles = (): string[] => globSync(join(disk.path, 'ipfs/blocks/*/*.data'))
  const check = async (peer: Peer) => (await clientOf(peer).healthChecks()).find(({ name }) => name === 'power_cut')
  const snapshot = (peer: Peer): Promise<string> =>
    ctl(peer, `add --archive --encrypt=false --alias photos --quieter --wait ${photos}`)

  async function expectRestore(peer: Peer, source: string): Promise<void> {
    const restored = join(root, 'restored')
    rmSync(restored, { recursive: true, force: true })
    await ctl(peer, `get --output ${restored} ${source}`)
    execFileSync('diff', ['-r', photos, restored])
  }

  async function cutPower(peer: Peer): Promise<void> {
    disk.losePower()
    await Promise.all([peer.kill(), kubo.kill()])
    disk.restorePower()
  }

  /** Empties the leaves of the photos, as a power cut before a flush does. */
  function emptyLeaves(spared = new Set<string>()): void {
    const leaves = blockFiles().filter((file) => !spared.has(file) && statSync(file).size > 50_000)
    expect(leaves).not.toEqual([])
    for (const file of leaves) truncateSync(file)
  }

  /** Puts a `sync` on the path that runs the commands in the returned file first. */
  function faultySync(): { env: Record<string, string>; fault: string } {
    const fault = join(root, 'fault')
    writeFileSync(fault, '')
    mkdirSync(join(root, 'bin'))
    const path = process.env['PATH'] ?? ''
    writeFileSync(join(root, 'bin/sync'), `#!/bin/sh\nPATH=${path}\n. ${fault}\nexec sync "$@"\n`, { mode: 0o755 })
    return { env: { PATH: `${join(root, 'bin')}:${path}` }, fault }
  }

  /** Stores a block in Kubo without the peer. */
  async function putBlock(): Promise<string> {
    const body = new FormData()
    body.set('file', new Blob([randomBytes(1000)]))
    return ((await (await fetch(`${kubo.rpc}/block/put`, { method: 'POST', body })).json()) as { Key: string }).Key
  }

  it('keeps a snapshot and a pin after their wait has succeeded', async () => {
    const peer = await startPeer()
    await snapshot(peer)
    expect(await check(peer)).toMatchObject({ state: 'ok' })
    await cutPower(peer)
    await kubo.start()
    await peer.start()
    await expectRestore(peer, '@photos')

    const cid = await putBlock()
    await ctl(peer, `pin add --wait ${cid}`)
    await cutPower(peer)
    expect(ipfs('block', 'get', cid)).toHaveLength(1000)
  })

  it('reuses no empty block in a snapshot, an upload or a pin', async () => {
    const peer = await startPeer()
    await snapshot(peer)
    emptyLeaves()
    writeFileSync(join(photos, 'note'), 'new')
    await snapshot(peer)
    await expectRestore(peer, '@photos')

    for (const name of ['a', 'b', 'c']) writeFileSync(join(photos, name), randomBytes(600_000))
    const before = new Set(blockFiles())
    const cid = (await ctl(peer, `add --recursive --raw-leaves --quieter --no-pin ${photos}`)).trim()
    const emptyNew = (): void => emptyLeaves(before)
    emptyNew()
    await ctl(peer, `add --recursive --raw-leaves --quieter --no-pin ${photos}`)
    await expectRestore(peer, cid)

    emptyNew()
    expect((await peer.ctl('pin', 'add', '--wait', '--wait-timeout', '5s', cid)).code).not.toBe(0)
    await until(async () => (await ctl(peer, `status ${cid}`)).includes('PIN_ERROR'))
  })

  it('fails the pin whose flush fails, and stalls no other pin behind one that fails or hangs', async () => {
    const { env, fault } = faultySync()
    const peer = await startPeer(env)
    await ctl(peer, `pin add --wait ${await putBlock()}`)

    const hung = await putBlock()
    const resume = join(root, 'resume')
    writeFileSync(fault, `: > ${fault}; until [ -e ${resume} ]; do sleep 0.1; done\n`)
    await ctl(peer, `pin add --no-status ${hung}`)
    await until(async () => readFileSync(fault, 'utf8') === '')
    await ctl(peer, `pin add --wait ${await putBlock()}`)
    expect(await ctl(peer, `status ${hung}`)).toContain('PINNING')
    writeFileSync(resume, '')
    await until(async () => (await ctl(peer, `status ${hung}`)).includes('PINNED'))

    writeFileSync(fault, 'echo "sync: Input/output error" >&2; exit 1\n')
    const failed = await putBlock()
    await ctl(peer, `pin add --no-status ${failed}`)
    await until(async () => (await ctl(peer, `status ${failed}`)).includes('Input/output error'))
    await ctl(peer, `pin add --wait ${await putBlock()}`)
    expect(await check(peer)).toMatchObject({ state: 'warning' })
    await peer.ctl('recover', failed)
    await until(async () => (await ctl(peer, `status ${failed}`)).includes('PIN_ERROR'))

    writeFileSync(fault, '')
    await until(async () => (await check(peer))?.state === 'ok')
    await ctl(peer, `pin add --wait ${failed}`)
  })

  it('is named in health and doctor if the peer finds only a copy of its repository, with a step that works', async () => {
    const copy = join(root, 'copy')
    cpSync(join(disk.path, 'ipfs'), copy, { recursive: true })
    // Kubo keeps its view of the disk, while the peer sees the copy at the same path, as in another container.
    const bind = 'mount --bind "$0" "$1" && shift && exec "$@"'
    const prefix = [...namespace.prefix, 'unshare', '--mount', 'sh', '-c', bind, copy, join(disk.path, 'ipfs')]
    const container = Object.assign(Object.create(null) as Namespace, {
      prefix,
      ports: namespace.ports.bind(namespace),
      reach: namespace.reach.bind(namespace)
    })
    const peer = await cluster.add(OUR_BINS, { ipfsPort: kubo.port, namespace: container })
    await until(async () => (await check(peer))?.state === 'warning')
    const { text = '', advice = '' } = (await check(peer)) ?? {}
    expect(text).toContain('"sync": false in Datastore.Spec')
    expect((await peer.service(['doctor'])).stdout).toContain('Datastore.Spec')
    await peer.stop()
    expect((await peer.service(['doctor'])).stdout).toContain('Datastore.Spec')
    await peer.start()

    await kubo.stop()
    const [, command = ''] = /run: (.*) and then restart Kubo/.exec(advice) ?? []
    const env = { IPFS_PATH: join(disk.path, 'ipfs'), PATH: process.env['PATH'] }
    execFileSync('sh', ['-ec', `ipfs() { ${pathOf('kubo')} "$@"; }; ${command}`], { env })
    await kubo.start()
    await until(async () => (await check(peer))?.state === 'ok')
    await snapshot(peer)
    await cutPower(peer)
    await kubo.start()
    await peer.start()
    await expectRestore(peer, '@photos')
  })
})
