/** Repositories and buckets that the programs of the mains before format numbers have written. */
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { unpackArchive } from '@ipfs-cluster/testing/archive'
import { openStorage } from '@ipfs-cluster/testing/ipfs-node/bucket/support'
import type { Opened } from '@ipfs-cluster/testing/ipfs-node/bucket/support'
import { collect, joined, lines, startNode, temporaryDirectory, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { decode } from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import { hashedRepo } from '../../src/legacy/bucket.ts'
import { Repo } from '../../src/repo/repo.ts'
import { Database } from '../../src/store/database.ts'
import { leaseOf, MemoryBucket } from '../bucket/memory-bucket.ts'

const FILE = 'bafybeibtolqbol55ev2j6lrpdsduz2dpi5m7shoy4dckzlwz53f6bteg7q'
const IN_BUCKET = CID.parse('QmZNuChdUjwdbGyQ8pKqGaKDAs4R9vjj2hZLAmroBGxY5P')

function content(size: number): string {
  return Array.from({ length: 40 }, (_, i) => hash('sha256', String(i)).repeat(512))
    .join('')
    .slice(0, size)
}

async function unpacked(main: string, name: string): Promise<string> {
  const directory = await temporaryDirectory()
  await unpackArchive(new URL(`fixtures/frozen/${main}/${name}.tar.gz`, import.meta.url), directory)
  return directory
}

async function expectFile(repo: string): Promise<void> {
  const { node, client, post } = await startNode({ repo })
  const pins = await collect(client.pin.ls({ type: 'recursive' }))
  expect(pins.map(({ cid }) => String(cid))).toContain(FILE)
  await until(async () =>
    (await post('repo/gc').then(lines)).every((line) => !('Error' in line) && !('Message' in line))
  )
  expect(String(await joined(client.cat(FILE)))).toBe(content(600_000))
  expect(await readFile(join(repo, 'format'), 'utf8')).toBe('1\n')
  await node.stop()
}

afterEach(() => void jest.restoreAllMocks())

describe('a repository', () => {
  const open = (path: string): Promise<Repo> => Repo.open(path, { profile: 'offline', log() {} })

  it.each(['347c45e', '564076a1', 'fe4d6e92', 'dc76407a'])('of %s has its pins, and collects garbage', async (main) => {
    await expectFile(await unpacked(main, 'unnumbered-repository'))
  })

  it.each([0, 1, 2, 3, 4])('loses nothing if its migration is killed after %d writes', async (writes) => {
    const repo = await unpacked('564076a1', 'unnumbered-repository')
    let left = writes
    for (const method of ['write', 'clear'] as const) {
      const original = Database.prototype[method] as (argument: unknown) => Promise<void>
      jest.spyOn(Database.prototype, method).mockImplementation(function (this: Database, argument: unknown) {
        return left-- <= 0 ? Promise.reject(new Error('killed')) : original.call(this, argument)
      })
    }
    await expect(open(repo)).rejects.toThrow('killed')
    jest.restoreAllMocks()
    await expectFile(repo)
  })

  it('collects no garbage if a damaged index had suspended that', async () => {
    const path = await unpacked('564076a1', 'unnumbered-repository')
    await mkdir(join(path, 'index.damaged-2026-12-27'))
    const repo = await open(path)
    await expect(repo.restored.checkPins()).rejects.toThrow('garbage collection refused')
    await repo.close()
  })
})

describe.each(['fe4d6e92', 'dc76407a'])('a bucket of %s', (main) => {
  async function thaw(): Promise<{ bucket: MemoryBucket; repo: string }> {
    const directory = await unpacked(main, 'unnumbered-bucket')
    const read = async (name: string) => [name, await readFile(join(directory, 'bucket', name))] as const
    const objects = await Array.fromAsync(await readdir(join(directory, 'bucket')), read)
    return { bucket: new MemoryBucket(new Map(objects)), repo: join(directory, 'repo') }
  }

  async function expectBlocks({ store }: Opened, bucket: MemoryBucket): Promise<void> {
    const read = async ({ multihash }: CID) => decode((await store.get(multihash.bytes)) ?? new Uint8Array(0))
    const leaves = (await read(IN_BUCKET)).Links.map(({ Hash }) => Hash)
    const parts = await Array.fromAsync(leaves, async (cid) => UnixFS.unmarshal((await read(cid)).Data!).data!)
    expect(String(Buffer.concat(parts))).toBe(content(3 * 32_768))
    // Otherwise, each garbage collection would download them.
    for (const { multihash } of leaves) expect(await store.leafSize(multihash.bytes)).toBeGreaterThan(32_768)
    expect(String(bucket.objects.get('format'))).toBe('1\n')
  }

  it.each(['its own repository', 'a new one'])('is taken over with %s', async (which) => {
    const { bucket, repo } = await thaw()
    const before = new Map(bucket.objects)
    await expect(openStorage(bucket)).rejects.toThrow('is in use by the node 12D3KooW')
    expect(bucket.objects).toEqual(before)
    const node = await openStorage(bucket, which === 'a new one' ? undefined : repo, { takeOver: leaseOf(bucket) })
    await expectBlocks(node, bucket)
    expect(node.repo.restored.isSet).toBe(which === 'a new one')
  })

  if (main !== 'fe4d6e92') return

  it.each([true, false])('stays with its node without a setting (same host: %s)', async (isSameHost) => {
    const { bucket, repo } = await thaw()
    const lease = String(bucket.objects.get('owner')).split(' ')
    if (isSameHost) bucket.objects.set('owner', Buffer.from(lease.with(1, hashedRepo(repo)).join(' ')))
    await expectBlocks(await openStorage(bucket, repo), bucket)
  })

  it('is not taken from its node while that renews the lease', async () => {
    const { bucket, repo } = await thaw()
    const lease = String(bucket.objects.get('owner'))
    const get = bucket.get.bind(bucket)
    let renewal = 100
    jest.spyOn(bucket, 'get').mockImplementation((name, options) => {
      bucket.objects.set('owner', Buffer.from(lease.replace(/\d+\n$/, `${renewal++}\n`)))
      return get(name, options)
    })
    await expect(openStorage(bucket, repo)).rejects.toThrow('is in use by a copy of this repository')
  })

  it('continues a restore that was pending', async () => {
    const { bucket, repo } = await thaw()
    const names = [...bucket.objects.keys()].filter((name) => name.endsWith('.car')).map((name) => name.slice(0, -4))
    await writeFile(join(repo, 'restored'), names.join('\n'))
    const node = await openStorage(bucket, repo)
    await expectBlocks(node, bucket)
    expect([existsSync(join(repo, 'restored')), (await node.repo.restored.read())?.unknown.size]).toEqual([
      true,
      names.length
    ])
  })
})
