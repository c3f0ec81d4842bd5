import { setImmediate as nextTurn } from 'node:timers/promises'
import * as dagPb from '@ipld/dag-pb'
import { describe, expect, it } from '@jest/globals'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { sha256 } from 'multiformats/hashes/sha2'
import { listDirectory } from '../../src/read/directory.ts'
import type { ListOptions } from '../../src/read/directory.ts'
import { STORED } from '../../src/read/link-stack.ts'
import { parseNode } from '../../src/read/node.ts'
import type { UnixfsNode } from '../../src/read/node.ts'
import { walkTree } from '../../src/read/tree.ts'

/** A source that answers the requests of one turn of the event loop together. */
class BatchingSource {
  readonly stored = new Map<string, Uint8Array>()
  readonly requested: string[] = []
  batches = 0
  #batch: Promise<void> | undefined

  async get(cid: CID): Promise<Uint8Array> {
    this.requested.push(String(cid))
    await (this.#batch ??= nextTurn().then(() => {
      this.#batch = undefined
      this.batches++
    }))
    const bytes = this.stored.get(String(cid))
    if (bytes === undefined) throw new Error('lost')
    return bytes
  }

  file(size = 4): Promise<dagPb.PBLink> {
    const bytes = Buffer.alloc(size)
    bytes.writeUInt32BE(this.stored.size)
    return this.#put(raw.code, bytes, 0)
  }

  /** Links `count` children. In a shard, files get a name after the prefix, and further shards get none. */
  async directory(count: number, child: (i: number) => Promise<dagPb.PBLink>, isShard = false): Promise<dagPb.PBLink> {
    const Links: dagPb.PBLink[] = []
    for (let i = 0; i < count; i++) {
      const link = await child(i)
      const prefix = i.toString(16).toUpperCase().padStart(2, '0')
      Links.push({ ...link, Name: link.Hash.code === raw.code ? `${prefix}${this.stored.size}` : prefix })
    }
    const data = new UnixFS(isShard ? { type: 'hamt-sharded-directory', fanout: 256n } : { type: 'directory' })
    const below = Links.reduce((sum, { Tsize = 0 }) => sum + Tsize, 0)
    return this.#put(dagPb.code, dagPb.encode({ Data: data.marshal(), Links }), below)
  }

  shard(count: number, child: (i: number) => Promise<dagPb.PBLink>): Promise<dagPb.PBLink> {
    return this.directory(count, child, true)
  }

  node({ Hash }: dagPb.PBLink): UnixfsNode & { type: 'directory' } {
    return parseNode(Hash, this.stored.get(String(Hash))!) as UnixfsNode & { type: 'directory' }
  }

  async #put(code: number, bytes: Uint8Array, below: number): Promise<dagPb.PBLink> {
    const Hash = CID.createV1(code, await sha256.digest(bytes))
    this.stored.set(String(Hash), bytes)
    return { Hash, Tsize: bytes.length + below }
  }
}

describe('a walk of a tree', () => {
  it('reads each block once, in batches that span directories', async () => {
    const source = new BatchingSource()
    const root = await source.directory(200, () => source.directory(4, () => source.file()))
    const paths = (await Array.fromAsync(walkTree(source, source.node(root), 'root', {}))).map(({ path }) => path)
    expect(paths).toEqual(paths.toSorted())
    expect([paths.length, source.requested.length]).toEqual([1000, 1000])
    expect(source.batches).toBeLessThan(100)
  })

  it.each([100_000, 1 << 20])('stays within its bytes ahead of a slow reader of files of %d bytes', async (size) => {
    const source = new BatchingSource()
    const root = await source.directory(40, () => source.file(size))
    let count = 0
    for await (const _ of walkTree(source, source.node(root), 'root', {})) {
      await nextTurn()
      expect((source.requested.length - ++count) * size).toBeLessThanOrEqual(STORED.bytes)
    }
  })

  it('yields the entries before a lost block', async () => {
    const source = new BatchingSource()
    const files: dagPb.PBLink[] = []
    const root = await source.directory(3, () =>
      source.directory(3, async () => files[files.push(await source.file()) - 1]!)
    )
    source.stored.delete(String(files[4]!.Hash))
    const paths: string[] = []
    const walking = async (): Promise<void> => {
      for await (const { path } of walkTree(source, source.node(root), '', {})) paths.push(path)
    }
    await expect(walking()).rejects.toThrow('lost')
    expect(paths).toHaveLength(1 + 3 + 1 + 1)
  })

  it('reads nothing below a denied directory', async () => {
    const source = new BatchingSource()
    const file = await source.file()
    const root = await source.directory(2, (i) => (i === 0 ? source.file() : source.directory(1, async () => file)))
    const checkPath = (_: CID, path: string): void => {
      if (path === '01') throw new Error('denied')
    }
    const blocks = { get: (cid: CID) => source.get(cid), checkPath }
    await expect(Array.fromAsync(walkTree(blocks, source.node(root), '', {}))).rejects.toThrow('denied')
    expect(source.requested).not.toContain(String(file.Hash))
  })
})

describe('a listing of a sharded directory', () => {
  async function list(options: ListOptions): Promise<{ source: BatchingSource; count: number; shards: string[] }> {
    const source = new BatchingSource()
    const leaf = (): Promise<dagPb.PBLink> => source.shard(2, () => source.file())
    const root = await source.shard(200, () => source.shard(4, (i) => (i === 2 ? leaf() : source.file())))
    const shards: string[] = []
    const onShard = (cid: CID): void => void shards.push(String(cid))
    const { length } = await Array.fromAsync(listDirectory(source, source.node(root), { ...options, onShard }))
    return { source, count: length, shards }
  }

  it('reads only the shards, in batches', async () => {
    const { source, count } = await list({})
    expect([count, source.requested.length]).toEqual([1000, 400])
    expect(source.batches).toBeLessThan(60)
  })

  it('reports the shards in the order in which a reader without read-ahead requests them', async () => {
    expect((await list({})).shards).toEqual((await list({ readAhead: 1 })).source.requested)
  })
})
