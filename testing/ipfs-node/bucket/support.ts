import { readdir } from 'node:fs/promises'
import { BucketStorage } from '../../../packages/ipfs-node/src/bucket/bucket-storage.ts'
import type { BucketStorageInit } from '../../../packages/ipfs-node/src/bucket/bucket-storage.ts'
import type { Bucket } from '../../../packages/ipfs-node/src/bucket/interface.ts'
import { Repo } from '../../../packages/ipfs-node/src/repo/repo.ts'
import { BlockStore } from '../../../packages/ipfs-node/src/store/block-store.ts'
import { compact } from '../../../packages/ipfs-node/src/store/compact.ts'
import { Segments } from '../../../packages/ipfs-node/src/store/segments.ts'
import { after, temporaryDirectory, until } from '../support.ts'
import { block } from '../store/support.ts'
import type { TestBlock } from '../store/support.ts'

export const TIMES = { poll: 5, retry: 20, audit: 0, seal: 0 }
export const FIRST: TestBlock = block(1, 20_000)
export const BLOCKS: readonly TestBlock[] = [FIRST, block(2), block(3), block(4, 0)]

export interface Opened {
  repo: Repo
  storage: BucketStorage
  store: BlockStore
  close(): Promise<void>
}

function log(): void {}

/** Opens a store on a bucket, which is closed after the test. */
export async function openStorage(
  bucket: Bucket,
  path?: string,
  init: Partial<BucketStorageInit> = {}
): Promise<Opened> {
  const repo = await Repo.open(path ?? (await temporaryDirectory()), { profile: 'offline', log })
  const storage = new BucketStorage(
    { bucket, repo },
    { node: repo.config.Identity.PeerID, cacheSize: 1 << 20, times: TIMES, log, ...init }
  )
  const store = new BlockStore(
    repo.database,
    new Segments({ directory: repo.blocksPath, segmentSize: storage.segmentSize, reserve: 0, remote: storage })
  )
  const close = async (): Promise<void> => {
    await storage.stop()
    await store.close()
    await repo.close()
  }
  after(close)
  await storage.open()
  await store.open()
  storage.start(store)
  return { repo, storage, store, close }
}

export async function hasAll({ store }: Opened, blocks: readonly TestBlock[] = BLOCKS): Promise<boolean> {
  const found = await Promise.all(blocks.map(({ key }) => store.get(key)))
  return blocks.every(({ bytes }, i) => found[i] !== undefined && Buffer.compare(found[i], bytes) === 0)
}

/** Compacts the store, and waits until the bucket reflects that. */
export async function settle({ repo, storage, store }: Opened): Promise<void> {
  await until(() => storage.backlog === 0)
  await compact(store)
  await until(
    async () => storage.backlog === 0 && (await readdir(repo.objectsPath)).every((name) => name.endsWith('.live'))
  )
}
