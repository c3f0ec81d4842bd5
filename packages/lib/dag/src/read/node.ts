import { nameFromBytes } from '@ipfs-cluster/api'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import type { BlockReader, ReadOptions } from './interface.ts'
import { decoding, linksOf, pbData, pbLinkCount } from './codecs.ts'
import type { BlockLink } from './codecs.ts'
import { DAG_PB, RAW } from '../multicodec.ts'
import { fanoutOf } from './path.ts'
import { KuboError } from './errors.ts'

/** Decoded [UnixFS](https://specs.ipfs.tech/unixfs/) node. */
export type UnixfsNode = {
  cid: CID
  /** The file mode; absent unless the block stores one. */
  mode?: number
  mtime?: { secs: bigint; nsecs?: number }
  /** Links of the block. They are decoded at each iteration, as there can be 200,000. */
  links: Iterable<BlockLink>
  /** Size of the block, in bytes. */
  blockSize: number
} & (
  | { type: 'file'; size: number; data: Uint8Array; /** Bytes of the file below each link. */ partSizes: number[] }
  | { type: 'directory'; /** Absent unless the directory is sharded. */ fanout?: number }
  | { type: 'symlink'; target: string; /** See `nameFromBytes`. */ exactTarget: string }
)

/** Reads a UnixFS node. @throws KuboError if the block is not UnixFS */
export async function unixfsNode(blocks: BlockReader, cid: CID, options: ReadOptions = {}): Promise<UnixfsNode> {
  const bytes = await blocks.get(cid, options)
  return decoding(cid, bytes, parseNode, options)
}

/** Decodes a UnixFS node. @throws KuboError if the block is not UnixFS */
export function parseNode(cid: CID, bytes: Uint8Array): UnixfsNode {
  const blockSize = bytes.length
  if (cid.code === RAW) {
    return { cid, type: 'file', size: blockSize, data: bytes, partSizes: [], links: [], blockSize }
  }
  if (cid.code !== DAG_PB) throw new KuboError('operation not supported: the CID is not a UnixFS file or directory')
  const unixfs = unmarshal(cid, pbData(cid, bytes))
  const links = { [Symbol.iterator]: () => linksOf(cid, bytes) }
  // The library substitutes a default for a mode that the block does not store, so its private field is checked.
  const mode = unixfs['_originalMode'] === 0 ? undefined : unixfs.mode
  const { mtime } = unixfs
  switch (unixfs.type) {
    case 'directory':
      return { cid, links, blockSize, mode, mtime, type: 'directory' }
    case 'hamt-sharded-directory':
      return { cid, links, blockSize, mode, mtime, type: 'directory', fanout: fanoutOf(unixfs) }
    case 'symlink': {
      const exactTarget = nameFromBytes(unixfs.data ?? new Uint8Array())
      return { cid, links, blockSize, mode, mtime, type: 'symlink', target: exactTarget.toWellFormed(), exactTarget }
    }
    default: {
      const { data, partSizes, size } = fileContent(unixfs, pbLinkCount(cid, bytes))
      return { cid, links, blockSize, mode, mtime, type: 'file', data, partSizes, size }
    }
  }
}

function fileContent(unixfs: UnixFS, linkCount: number): { size: number; data: Uint8Array; partSizes: number[] } {
  if (linkCount !== unixfs.blockSizes.length) throw new KuboError('inconsistent block sizes and links in a file')
  const partSizes = unixfs.blockSizes.map(Number)
  const data = unixfs.data ?? new Uint8Array(0)
  const size = partSizes.reduce((sum, part) => sum + part, data.length)
  if (!Number.isSafeInteger(size)) throw new KuboError('the file is larger than 2^53 bytes')
  return { data, partSizes, size }
}

function unmarshal(cid: CID, data: Uint8Array | undefined): UnixFS {
  try {
    return UnixFS.unmarshal(data ?? new Uint8Array(0))
  } catch (err) {
    throw new KuboError(`${cid.toString()} is not UnixFS: ${(err as Error).message}`, { cause: err })
  }
}
