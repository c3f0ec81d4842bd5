import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { VERSION } from '@ipfs-cluster/api'
import { hasAll, openStorage } from '@ipfs-cluster/testing/ipfs-node/bucket/support'
import type { Opened } from '@ipfs-cluster/testing/ipfs-node/bucket/support'
import { SHA2_256 } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { temporaryDirectory, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { testReleaseFixtures } from '@ipfs-cluster/testing/release-fixtures'
import { expect, it, jest } from '@jest/globals'
import type { BucketStorageInit } from '../../src/bucket/bucket-storage.ts'
import { digest } from '../../src/store/hashes.ts'
import { BUCKET_FORMAT } from '../../src/index.ts'
import { leaseOf, MemoryBucket } from '../bucket/memory-bucket.ts'

/** The last one is a dag-pb node without links. */
const BLOCKS = ['first block', 'second block', '\n\x02\b\x01'].map((text) => {
  const bytes = Buffer.from(text)
  return { key: digest(bytes, SHA2_256).bytes, bytes }
})

const NEWER = `has format ${BUCKET_FORMAT + 1}, but version ${VERSION} reads only up to format ${BUCKET_FORMAT}. Upgrade`

function takeOver(bucket: MemoryBucket, path?: string, init: Partial<BucketStorageInit> = {}): Promise<Opened> {
  return openStorage(bucket, path, { takeOver: leaseOf(bucket), ...init })
}

/** A closed repo, and its bucket with one object for each of the blocks. */
async function uploaded(path?: string): Promise<{ bucket: MemoryBucket; path: string }> {
  const bucket = new MemoryBucket()
  const node = await openStorage(bucket, path)
  for (const { key, bytes } of BLOCKS) {
    await node.store.put(key, bytes)
    await until(() => node.storage.backlog === 0)
  }
  await node.close()
  return { bucket, path: node.repo.path }
}

testReleaseFixtures('bucket', {
  fixtures: new URL('../fixtures/frozen/', import.meta.url),
  temporaryDirectory,
  async make(directory) {
    const { bucket } = await uploaded(join(directory, 'repo'))
    await mkdir(join(directory, 'bucket'))
    for (const [name, bytes] of bucket.objects) await writeFile(join(directory, 'bucket', name), bytes)
  },
  async check(directory) {
    const read = async (name: string) => [name, await readFile(join(directory, 'bucket', name))] as const
    const objects = await Array.fromAsync(await readdir(join(directory, 'bucket')), read)
    // With the repo of the node, and after the loss of its disk.
    for (const path of [join(directory, 'repo'), undefined]) {
      const bucket = new MemoryBucket(new Map(objects))
      await expect(openStorage(bucket)).rejects.toThrow('is in use by the node 12D3KooW')
      const node = await takeOver(bucket, path)
      expect(await hasAll(node, BLOCKS)).toBe(true)
      expect(await Array.fromAsync(BLOCKS, ({ key }) => node.store.leafSize(key))).toEqual([undefined, undefined, 4])
      expect([node.repo.restored.isSet, node.storage.fault]).toEqual([path === undefined, undefined])
      expect(bucket.history).toEqual([])
      await node.close()
    }
  }
})

/** Changes the bucket as a later version could. @returns its objects */
function upgrade({ objects }: MemoryBucket, lease: 'same' | 'unreadable' | 'deleted' = 'same'): Map<string, Buffer> {
  objects.set('format', Buffer.from(`${BUCKET_FORMAT + 1}\n`))
  if (lease === 'unreadable') objects.set('owner', Buffer.from('{"node":"newer"}'))
  if (lease === 'deleted') objects.delete('owner')
  return new Map(objects)
}

it.each(['same', 'unreadable', 'deleted'] as const)(
  'refuses a newer bucket, and leaves it unchanged (lease: %s)',
  async (lease) => {
    const { bucket, path } = await uploaded()
    const other = await uploaded()
    const before = upgrade(bucket, lease)
    const empty = await temporaryDirectory()
    await expect(takeOver(bucket, path)).rejects.toThrow(
      `refusing to start: unsupported format: s3://test/node ${NEWER}`
    )
    await expect(takeOver(bucket, empty)).rejects.toThrow(NEWER)
    expect(await readdir(join(empty, 'objects'))).toEqual([])
    bucket.url = 's3://test/moved'
    await expect(takeOver(bucket, other.path)).rejects.toThrow(NEWER)
    expect(bucket.objects).toEqual(before)
  }
)

it('writes nothing to a newer bucket after a start during an outage', async () => {
  const { bucket, path } = await uploaded()
  const log = jest.fn()
  const before = upgrade(bucket)
  bucket.isDown = true
  const { store, storage } = await takeOver(bucket, path, { log })
  await store.put(digest(Buffer.from('new'), SHA2_256).bytes, Buffer.from('new'))
  bucket.isDown = false
  for (const activity of ['lease', 'upload'])
    await until(() =>
      log.mock.calls.some(([line]) => String(line).startsWith(`bucket ${activity} failed: unsupported`))
    )
  expect([storage.fault, storage.isUnreadable]).toEqual(['conflict', true])
  expect(bucket.objects).toEqual(before)
})

it('refuses a bucket whose format number is malformed', async () => {
  const { bucket, path } = await uploaded()
  bucket.objects.set('format', Buffer.from('one\n'))
  await expect(takeOver(bucket, path)).rejects.toThrow('s3://test/node/format is malformed')
})

it('writes a lost format number again if it holds the lease, or the bucket is emptied while it runs', async () => {
  const { bucket, path } = await uploaded()
  bucket.objects.delete('format')
  await openStorage(bucket, path)
  expect(String(bucket.objects.get('format'))).toBe(`${BUCKET_FORMAT}\n`)
  bucket.objects.clear()
  await until(() => bucket.objects.has('format') && bucket.objects.has('owner'))
})
