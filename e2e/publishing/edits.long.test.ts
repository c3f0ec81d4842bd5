/** The cost of `alias put` in the built programs, and its conflicts in an encrypted alias. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { compareText, defaultAddParams } from '@ipfs-cluster/api'
import type { AddEntry } from '@ipfs-cluster/client'
import { encodeCarHeader, encodeSectionHeader, partsOf, sizeOf } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { expect, it } from '@jest/globals'
import { profileOf } from '../../packages/snapshots/src/writer/incremental.ts'
import { importQuery } from '../../packages/snapshots/src/writer/source.ts'
import { ObjectCache } from '../../packages/snapshots/src/writer/object-cache.ts'
import { encryptingStore, randomId } from '../../packages/snapshots/src/writer/objects.ts'
import { DagBuilder } from '../../packages/snapshots/src/writer/dag-builder.ts'
import { sortKey } from '../../packages/snapshots/src/format/pages.ts'
import { DirectoryWriter } from '../../packages/snapshots/src/writer/directory-writer.ts'
import { shell } from '../cli/encryption.shared.ts'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { Link } from '../harness/link.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

const FILES = 100_000
const MAX_BYTES = 2_000_000
const TIMEOUT = 10 * 60_000

const contentOf = (path = ''): string => `original of ${path}`
const PATHS = Array.from({ length: FILES }, (_, i) => {
  const project = Math.floor(i / 4800)
  const module = Math.floor(i / 240)
  return `projects/project-${project}/packages/module-${module}/document-${i}.txt`
})

async function addPlain(peer: Peer): Promise<void> {
  const entries = PATHS.map((path): AddEntry => ({ type: 'file', name: `tree/${path}`, content: contentOf(path) }))
  for await (const _ of clientOf(peer).add(entries, { alias: { name: 'home' } }));
}

/** The content of each file is short, so that the pages have their real sizes without minutes of encryption. */
async function addEncrypted(peer: Peer): Promise<void> {
  const key = await shell(peer, '$CTL key add')
  const identities = /AGE-\S+/.exec(readFileSync(join(peer.directory, 'key.txt'), 'utf8'))!
  const params = defaultAddParams()
  const blocks: Block[] = []
  const recipients = [{ key, role: 'writer' }]
  const builder = new DagBuilder(profileOf(params), { put: (block) => void blocks.push(block) })

  const directories = new Set<string>()
  for (const path of PATHS) for (let each = dirname(path); each !== '.'; each = dirname(each)) directories.add(each)
  const paths = [...PATHS, ...directories].map((path) => ({ path, order: sortKey(path) }))
  const header = { alias: 'home', owner: '', history: randomId(), counter: 0, key: randomId() + randomId() }
  const writer = new DirectoryWriter({
    header: { ...header, options: importQuery(params), recipients },
    identities,
    store: encryptingStore(recipients, builder, () => {}),
    cache: new ObjectCache()
  })
  const metadata = { mode: 0o755, uid: 1000, gid: 1000, mtimeNs: BigInt(Date.now()) * 1_000_000n }
  for (const { path } of paths.sort((a, b) => compareText(a.order, b.order))) {
    const content = Buffer.from(contentOf(path))
    const entry = directories.has(path)
      ? ({ type: 'directory' } as const)
      : ({ type: 'file', size: content.length, content } as const)
    await writer.addEntry(path, { ...metadata, ...entry, name: path })
  }
  await writer.finish({ ...metadata, type: 'directory' })

  const sections = blocks.flatMap((block) => [encodeSectionHeader(block.cid.bytes, sizeOf(block)), ...partsOf(block)])
  const car: AddEntry = { type: 'file', name: 'car', content: [encodeCarHeader([blocks.at(-1)!.cid]), ...sections] }
  await Array.fromAsync(clientOf(peer).add([car], { format: 'blocks', alias: { name: 'home' } }))
}

it.each([
  ['plain', addPlain],
  ['encrypted', addEncrypted]
])(
  'replaces one of 100,000 %s files with under 2 MB of traffic, without a copy or a cache',
  async (kind, add) => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    await add(peer)
    await until(async () => (await clientOf(peer).aliases.get('home')).cid !== undefined)
    using link = await Link.open(peer.restPort)
    for (const i of [1, FILES / 3, FILES / 2, FILES - 1].map(Math.floor)) {
      const put = `echo ${i} | HOME=$PWD/machine-${i} ipfs-cluster-ctl --host ${link.host} alias put --wait home/${PATHS[i]} -`
      const { up, down } = await link.count(() => shell(peer, put))
      console.log(`${kind}: ${up} bytes sent, ${down} received`)
      expect(up + down).toBeLessThan(MAX_BYTES)
      const read = `$CTL get -o - @home/${PATHS[i]}; $CTL get -o - @home/${PATHS[i - 1]}`
      expect(await shell(peer, read)).toBe(`${i}\n${contentOf(PATHS[i - 1])}`)
    }
  },
  TIMEOUT
)

it.each(['big', '- < big'])(
  'sends the encrypted content of "%s" only once if another edit comes in between',
  async (source) => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    const size = 20_000_000
    await shell(
      peer,
      `$CTL key add; head -c ${size} /dev/urandom > big; echo 1 | $CTL alias put --encrypt home/first -`
    )
    using link = await Link.open(peer.restPort)
    link.after('up', size / 2, () => shell(peer, 'echo 2 | $CTL alias put home/between -'))
    await shell(peer, `ipfs-cluster-ctl --host ${link.host} alias put --wait home/big ${source}`)
    expect(link.bytes.up).toBeLessThan(1.05 * size)
    expect(await shell(peer, '$CTL get -o out @home; cmp big out/big; ls out')).toBe('between\nbig\nfirst')
  },
  TIMEOUT
)

it.each(['crdt', 'raft'])(
  'keeps all encrypted edits of three clients through three peers, with %s',
  async (consensus) => {
    await using cluster = new TestCluster({
      env: { CLUSTER_REPLICATIONFACTORMIN: '2', CLUSTER_REPLICATIONFACTORMAX: '2' }
    })
    for (let i = 0; i < 3; i++) await cluster.add(OUR_BINS, { ipfsPort: undefined, init: ['--consensus', consensus] })
    await cluster.settled()
    const first = cluster.at(0)
    const env = { CLUSTER_KEY_FILE: join(first.directory, 'key.txt') }
    await shell(first, '$CTL key add')
    const pathsOf = (client: number): string[] => Array.from({ length: 10 }, (_, i) => `dir${i % 4}/${client}-${i}`)
    await Promise.all(
      cluster.peers.map(async (peer, client) => {
        for (const path of pathsOf(client))
          await shell(peer, `echo ${path} | $CTL alias put --encrypt home/${path} -`, env)
      })
    )
    await until(async () => (await clientOf(first).aliases.get('home')).version?.startsWith('30-') === true)
    const contents = await shell(first, '$CTL get -o out @home; cat out/*/*')
    expect(contents.split('\n').sort()).toEqual([0, 1, 2].flatMap(pathsOf).sort())
  },
  TIMEOUT
)

it.each(['', '--encrypt'])(
  'edits an erasure-coded version that was added with "%s"',
  async (flag) => {
    await using cluster = new TestCluster()
    for (let i = 0; i < 4; i++) await cluster.add(OUR_BINS, { ipfsPort: undefined })
    await cluster.settled()
    const peer = cluster.at(0)
    await shell(peer, '$CTL key add; mkdir tree; head -c 5000000 /dev/urandom > tree/big')
    const root = await shell(peer, `$CTL add -r -Q --wait --rmin 2 --rmax 2 ${flag} --alias home tree`)
    await shell(peer, `$CTL ec convert --redundancy standard ${root}`)
    await discardUnpinned(cluster.peers)
    await shell(peer, 'echo new | $CTL alias put --wait home/new -')
    expect(await shell(peer, '$CTL get -o out @home; cmp tree/big out/big; cat out/new')).toBe('new')
  },
  TIMEOUT
)
