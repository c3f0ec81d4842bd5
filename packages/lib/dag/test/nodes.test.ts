import { defaultAddParams } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { importProfile } from '../src/index.ts'
import { encodeMetadata } from '../src/metadata.ts'
import { parseNode } from '../src/read/index.ts'
import { NodeBuilder } from '../src/unixfs/nodes.ts'

const nodes = new NodeBuilder(importProfile(defaultAddParams()))
const leaf = nodes.leaf([], 'file')

it.each([2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 32 + 2 ** 31])(
  'encodes %d as a size and as a time',
  (value) => {
    for (const secs of [BigInt(value), BigInt(-value)]) {
      const mtime = { secs, nsecs: 999_999_999 }
      const { cid, data } = nodes.withMetadata(
        nodes.inner([{ ...leaf, fileSize: value }]),
        encodeMetadata({ mtime }, 'file')
      )
      expect(parseNode(cid, data)).toMatchObject({ size: value, mtime })
    }
  }
)
