import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from '@jest/globals'
import { defaultAddParams } from '@ipfs-cluster/api'
import { blockKey, importProfile, NodeBuilder } from '../../src/index.ts'
import { compareDags } from '../../src/read/index.ts'
import type { DagBlocks } from '../../src/read/index.ts'

interface Tree {
  [name: string]: Tree | string
}

const nodes = new NodeBuilder(importProfile(defaultAddParams()))

/** @param slowRead - number of the read that the others overtake */
function setUp(before: Tree, after: Tree, slowRead = 0) {
  const stored = new Map<string, Uint8Array>()
  const reads: string[] = []
  function build(tree: Tree | string, into: Map<string, number>): ReturnType<NodeBuilder['leaf']> {
    const node =
      typeof tree === 'string'
        ? nodes.leaf([Buffer.from(tree)], 'file')
        : nodes.directory(Object.entries(tree).map(([name, child]) => ({ ...build(child, into), name })))
    stored.set(blockKey(node.cid), node.data)
    into.set(blockKey(node.cid), node.data.length)
    return node
  }
  const old = new Map<string, number>()
  const fresh = new Map<string, number>()
  const dag = { base: build(before, old).cid, root: build(after, fresh).cid }
  const only = (own: typeof old, other: typeof old): number =>
    own.entries().reduce((sum, [key, size]) => sum + (other.has(key) ? 0 : size), 0)
  const get: DagBlocks['get'] = async (cid) => {
    if (reads.push(blockKey(cid)) === slowRead) await nextTurn()
    return stored.get(blockKey(cid)) ?? Promise.reject(new Error('not found'))
  }
  const blocks: DagBlocks = { get, ensure: async (cid) => (await get(cid)).length, leafSize: async () => undefined }
  const keyOf = (text: string): string => blockKey(build(text, new Map()).cid)
  return {
    compare: () => compareDags(blocks, dag),
    exact: { addedBytes: only(fresh, old), removedBytes: only(old, fresh) },
    stored,
    reads,
    keyOf
  }
}

const READS = Array.from({ length: 16 }, (_, index) => index)

it.each(READS)('counts added and removed blocks, but no moved or shared ones, if read %d is slow', async (slowRead) => {
  const { compare, exact, reads, keyOf } = setUp(
    { a: { changed: 'old', moved: { file: 'moved' } }, b: { gone: 'gone' }, shared: { file: 'shared' } },
    { a: { changed: 'newer' }, b: { moved: { file: 'moved' } }, shared: { file: 'shared' } },
    slowRead
  )
  expect(await compare()).toEqual(exact)
  expect(reads).not.toContain(keyOf('shared'))
})

it('needs the added blocks, but not the removed ones', async () => {
  const { compare, stored, keyOf } = setUp({ file: 'old' }, { file: 'new' })
  const old = keyOf('old')
  const fresh = keyOf('new')
  stored.delete(old)
  await compare()
  stored.delete(fresh)
  await expect(compare()).rejects.toThrow('not found')
})
