import { VERSION } from '@ipfs-cluster/api'
import { noise } from '@ipfs-cluster/testing/core/content/import/support'
import type { ForgedGroup } from '@ipfs-cluster/testing/erasure/forged'
import { forgeGroup } from '@ipfs-cluster/testing/erasure/forged'
import { range, StoredContent } from '@ipfs-cluster/testing/erasure/shards'
import * as dagCbor from '@ipld/dag-cbor'
import { describe, expect, it } from '@jest/globals'
import { decodeManifest, ERASURE_FORMAT, readIndex, readLists } from '@ipfs-cluster/erasure'
import * as fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { blockKey, cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { encodeManifest } from '../src/manifest.ts'
import { ShardList } from '../src/shard-list.ts'
import { parseShardNode, shardNode } from '../src/shard-node.ts'

const CODE = { data: 4, parity: 2 }
const blocks = range(0, 30).map((i) => rawBlock(noise(5000 + i, i + 1)))
const coded = new StoredContent(blocks, CODE, { shardSize: 20_000 })
const { manifest } = coded
const [shards = []] = manifest.groups
const nodes = new Map(coded.placed.map(({ block }) => [block.cid.toString(), block.data]))
const getNode = async (cid: CID): Promise<Uint8Array> => nodes.get(cid.toString())!
const links = Object.fromEntries(manifest.groups.flat().map((cid, i) => [i, cid]))
const unreadable = expect.objectContaining({ code: 'ERR_BAD_ENCODING' })

describe('a manifest', () => {
  it('is decoded as it was encoded', () => {
    expect(manifest.groups.length).toBeGreaterThan(1)
    expect(decodeManifest(encodeManifest(manifest).data)).toEqual(manifest)
  })

  it('differs from the cluster DAG of a pin without a code', () => {
    expect(decodeManifest(cborBlock(links).data)).toBeUndefined()
  })

  it('is decoded with unknown fields beside its code', () => {
    expect(decodeManifest(cborBlock({ ...links, erasure: { version: 1, ...CODE, later: 1 } }).data)).toEqual(manifest)
  })

  it('is refused with a newer version, and so is a shard, but not as damaged', () => {
    const version = ERASURE_FORMAT + 1
    const newer = expect.objectContaining({
      code: 'ERR_ERASURE_FORMAT',
      message:
        `the erasure-coded content has format ${version}, but version ${VERSION} reads only up to format ` +
        `${ERASURE_FORMAT}: upgrade this peer`
    })
    expect(() => decodeManifest(cborBlock({ later: [], erasure: { version } }).data)).toThrow(newer)
    const shard = dagCbor.decode<object>(nodes.get(String(shards[0]))!)
    expect(() => parseShardNode(cborBlock({ ...shard, version }).data)).toThrow(newer)
  })

  it.each([
    ['no version', { ...links, erasure: { data: 4, parity: 2 } }],
    ['a text as its version', { ...links, erasure: { version: '1', data: 4, parity: 2 } }],
    ['an invalid code', { ...links, erasure: { version: 1, data: 254, parity: 3 } }],
    ['a code with a text as a number', { ...links, erasure: { version: 1, data: '4', parity: 2 } }],
    ['no shards', { erasure: { version: 1, data: 4, parity: 2 } }],
    ['an incomplete group', { 0: shards[0], erasure: { version: 1, data: 4, parity: 2 } }],
    ['missing indices', { ...links, 0: undefined, a: shards[0], erasure: { version: 1, data: 4, parity: 2 } }],
    ['a shard twice', { ...links, 1: shards[0], erasure: { version: 1, data: 4, parity: 2 } }],
    ['a shard with another codec', { ...links, 1: blocks[0]?.cid, erasure: { version: 1, data: 4, parity: 2 } }],
    ['a list instead of a map', [1, 2, 3]]
  ])('is rejected with %s', (_, node) => {
    const kept = Array.isArray(node) ? node : Object.fromEntries(Object.entries(node).filter(([, value]) => value))
    expect(() => decodeManifest(cborBlock(kept).data)).toThrow(unreadable)
  })
})

it('damaged nodes are rejected, unless they are valid by chance', async () => {
  const nodes = [encodeManifest(manifest).data, ...[...coded.groups[0]![6]!.values()].slice(0, 6)]
  const damage = fc.array(fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 })), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(fc.nat(nodes.length - 1), damage, fc.nat(), (which, changes, cut) => {
      const node = Buffer.from(nodes[which]!).subarray(0, cut % 3 === 0 ? cut % nodes[which]!.length : undefined)
      for (const [where, byte] of changes) if (node.length > 0) node[where % node.length] = byte
      try {
        if (which === 0) decodeManifest(node)
        else parseShardNode(node)
      } catch (err) {
        expect(err).toMatchObject({ code: expect.stringMatching(/^ERR_(BAD_ENCODING|ERASURE_FORMAT)$/) })
      }
    }),
    { numRuns: 2000 }
  )
})

describe('the lists of a group', () => {
  it('are those of its shards', async () => {
    const lists = await coded.lists(0)
    const listed = lists.slice(0, 4).flatMap((list) => list.cids().map(String))
    expect(listed.toSorted()).toEqual(
      blocks
        .slice(0, listed.length)
        .map(({ cid }) => cid.toString())
        .toSorted()
    )
  })

  it('are rejected if a node does not match its CID', async () => {
    const get = async (): Promise<Uint8Array> => cborBlock({}).data
    await expect(readIndex(shards[6]!, get)).rejects.toThrow(unreadable)
  })

  it('cannot be read from another shard than the index shard', async () => {
    await expect(readIndex(shards[5]!, getNode)).rejects.toThrow(unreadable)
  })

  it('are rejected if one is of another group', async () => {
    const index = await readIndex(shards[6]!, getNode)
    expect(index.shards).toEqual(shards.slice(0, 6))
    const mixed = index.shards.with(2, manifest.groups[1]![2]!)
    await expect(readLists({ ...index, shards: mixed }, getNode)).rejects.toThrow(unreadable)
  })

  describe('that are forged', () => {
    const link = { cid: blocks[0]!.cid, size: 5000 }
    const lists = range(0, 6).map(() => [link])

    it.each<[string, ForgedGroup, string]>([
      ['parity is shorter than data', forgeGroup(CODE, lists.with(5, [])), 'its parity and data lengths differ'],
      [
        'parity is longer than data',
        forgeGroup(CODE, lists.with(4, [link, link])),
        'its parity and data lengths differ'
      ],
      [
        'a shard is of another code',
        forgeGroup(CODE, lists, (position) =>
          position.index === 2 ? { ...position, code: { data: 3, parity: 3 } } : position
        ),
        'its group does not match'
      ],
      [
        'shards are in another order',
        forgeGroup(CODE, lists, (position) => ({ ...position, index: 5 - position.index })),
        'its group does not match'
      ]
    ])('are rejected if %s', async (_, { nodes, index }, reason) => {
      const get = async (cid: CID): Promise<Uint8Array> =>
        nodes.find((node) => blockKey(node.cid) === blockKey(cid))!.data
      await expect(readLists(await readIndex(index, get), get)).rejects.toMatchObject({
        code: 'ERR_BAD_ENCODING',
        message: expect.stringContaining(reason)
      })
    })

    it('are not fetched if they are too large together', async () => {
      const list = new ShardList()
      for (let i = 0; i < 256; i++) list.add(link.cid, 10_000)
      const index = shardNode({ code: { data: 1, parity: 255 }, group: new Uint8Array(32), index: 256 }, list)
      await expect(readIndex(index.cid, async () => index.data)).rejects.toThrow(
        'the lists of its shards have 2560000 bytes'
      )
    })
  })
})
