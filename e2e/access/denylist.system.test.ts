import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { bases } from 'multiformats/basics'
import { CID } from 'multiformats/cid'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS, Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

/** @returns 0 if the server does not respond */
async function statusOf(url: string): Promise<number> {
  const response = await fetch(url).catch(() => undefined)
  await response?.body?.cancel()
  return response?.status ?? 0
}

function encodingsOf(text: string): string[] {
  const cid = CID.parse(text).toV1()
  const encoders = [bases.base16, bases.base32, bases.base32upper, bases.base36, bases.base58btc, bases.base64url]
  return [text, CID.createV1(0x55, cid.multihash).toString(), ...encoders.map((base) => base.encode(cid.bytes))]
}

it('responds with 410 to a denied CID on all peers, in every encoding, and throughout a restart', async () => {
  using directory = temporaryDirectory()
  await using cluster = new TestCluster()
  const first = await cluster.make(OUR_BINS, { ipfsPort: undefined })
  const second = await cluster.make(OUR_BINS, { ipfsPort: undefined })
  await cluster.joinAll(cluster.peers)
  for (const name of ['open', 'secret']) writeFileSync(join(directory.path, name), `${name} content`)
  const site = await ctl(first, ['add', '-r', '-Q', directory.path])
  const secret = await ctl(first, ['add', '-Q', join(directory.path, 'secret')])
  const urlsOf = (paths: string[]): string[] =>
    cluster.peers.flatMap((peer) =>
      paths.flatMap((path) => [`${peer.gateway}/ipfs/${path}`, `${peer.rest}/content/${path}`])
    )
  const others = async (urls: string[], status: number): Promise<string[]> => {
    const statuses = await Promise.all(urls.map(statusOf))
    return urls.filter((_, i) => statuses[i] !== status)
  }
  const onSecond = `${second.gateway}/ipfs/${secret}`
  const denied = [
    ...urlsOf([...encodingsOf(secret), `${site}/secret`]),
    ...['raw', 'car', 'tar'].map((format) => `${onSecond}?format=${format}`)
  ]
  expect(await others(urlsOf([secret, `${site}/secret`]), 200)).toEqual([])

  expect(await ctl(first, ['denylist', 'add', secret, '--reason', 'case 7'])).toContain('still pinned')
  await until(async () => (await others(urlsOf([secret]), 410)).length === 0)
  expect(await others(denied, 410)).toEqual([])
  expect(await others(urlsOf([`${site}/open`]), 200)).toEqual([])
  expect(JSON.parse(await ctl(second, '--enc json denylist ls'))).toMatchObject({
    cid: secret,
    reason: 'case 7'
  })

  await second.killWithNode()
  const seen = new Set<number>()
  await Promise.all([cluster.join(second), until(async () => seen.add(await statusOf(onSecond)).has(410))])
  expect(seen).not.toContain(200)
  expect(await others(denied, 410)).toEqual([])

  await ctl(second, 'ipfs gc')
  await discardUnpinned(cluster.peers)
  await ctl(second, ['denylist', 'rm', secret])
  await until(async () => (await others(urlsOf([secret]), 200)).length === 0)

  await ctl(first, ['denylist', 'add', '--unpin', site])
  await until(async () => !(await (await fetch(`${second.ipfsRpc}/pin/ls`, { method: 'POST' })).text()).includes(site))
})

needs('kubo').describe('an exported denylist', () => {
  it('is applied by Kubo, in plain and in hashed form', async () => {
    using directory = temporaryDirectory()
    await using namespace = await Namespace.open()
    await using resources = new AsyncDisposableStack()
    const kubo = resources.adopt(await startKubo(pathOf('kubo'), directory.path, namespace), (node) => node.stop())
    const peer = await Peer.init({ directory: join(directory.path, 'peer'), ipfsPort: kubo.port, namespace })
    resources.defer(() => peer.dispose())
    await peer.start()
    const lists = join(directory.path, 'ipfs', 'denylists')
    mkdirSync(lists)
    const add = (name: string): Promise<string> => {
      writeFileSync(join(directory.path, name), name)
      return ctl(peer, ['add', '-Q', join(directory.path, name)])
    }
    const [plain, hashed, open] = await Promise.all([add('plain'), add('hashed'), add('open')])
    await ctl(peer, ['denylist', 'add', plain])
    await ctl(peer, ['denylist', 'export', join(lists, 'plain.deny')])
    await ctl(peer, ['denylist', 'rm', plain])
    await ctl(peer, ['denylist', 'add', hashed])
    await ctl(peer, ['denylist', 'export', '--hashed', join(lists, 'hashed.deny')])
    await kubo.stop()
    await kubo.start()
    const cids = [plain, hashed, CID.parse(hashed).toV1().toString(), open]
    expect(await Promise.all(cids.map((cid) => statusOf(`${kubo.gateway}/ipfs/${cid}`)))).toEqual([410, 410, 410, 200])
  })
})
