import * as dagPb from '@ipld/dag-pb'
import { expect, it } from '@jest/globals'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { parseNode } from '../../src/read/node.ts'
import { walkTree } from '../../src/read/tree.ts'

const FILE = CID.parse('bafkqaaa')

it.each([
  { depth: 1, size: 1, expected: 15 },
  { depth: 1, size: 1 << 20, expected: 1 },
  { depth: 10, size: 1, expected: 31 }
])('reads $expected entries of $size bytes ahead in $depth levels', async ({ depth, size, expected }) => {
  const stored = new Map<string, Uint8Array>([[String(FILE), new Uint8Array()]])
  let root: CID = FILE
  for (let level = 0; level < depth; level++) {
    const first = root
    const Links = Array.from({ length: 40 }, (_, i) => ({
      Name: `${10 + i}`,
      Hash: i === 0 ? first : FILE,
      Tsize: size
    }))
    const bytes = dagPb.encode({ Data: new UnixFS({ type: 'directory' }).marshal(), Links })
    root = CID.createV1(dagPb.code, await sha256.digest(bytes))
    stored.set(String(root), bytes)
  }
  let requested = 0
  const get = async (cid: CID): Promise<Uint8Array> => {
    requested++
    return stored.get(String(cid))!
  }
  const paths: string[] = []
  let ahead = 0
  for await (const { path } of walkTree({ get }, parseNode(root, stored.get(String(root))!), 'root', {})) {
    ahead = Math.max(ahead, requested - paths.push(path))
  }
  expect(paths).toEqual(paths.toSorted())
  expect([paths.length, requested, ahead]).toEqual([40 * depth, 40 * depth, expected])
})
