import { blockKey, decodeBlock } from '@ipfs-cluster/dag'
import { decoding } from '@ipfs-cluster/dag/read'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { Block } from '../../ipfs/interface.ts'

/** Returns the verified bytes of a block. */
export type ReadBlock = (cid: CID, options: AbortOptions) => Promise<Uint8Array>

/** Number of concurrent reads at each depth of the DAG. */
const READ_AHEAD = 8

/** A node whose children are being traversed. The root has a parent without a block. */
interface OpenNode {
  readonly block?: Block
  readonly children: AsyncGenerator<Block, void, undefined>
}

/**
 * Reads the blocks of a DAG in the order in which an add creates them: children before their parents, and directories
 * after all files. Repeated subtrees are yielded once. Keeps some blocks and the CIDs of inner nodes in memory.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` for an unsupported codec, `ERR_BAD_ENCODING` for an invalid node, and errors
 * of `readBlock`
 */
export async function* dagBlocks(
  root: CID,
  readBlock: ReadBlock,
  options: AbortOptions = {}
): AsyncGenerator<Block, void, undefined> {
  const seen = new Set<string>()
  const directories = new Map<string, CID>()
  const above: OpenNode[] = []
  let current: OpenNode = { children: readAhead([root], readBlock, options) }
  for (;;) {
    const next = await current.children.next()
    let { block } = current
    if (next.done === true) {
      const parent = above.pop()
      if (parent === undefined) break
      current = parent
    } else {
      block = next.value
      const links = await decoding(block.cid, block.data, () => linksOf(next.value), options)
      const key = blockKey(block.cid)
      if (links.length > 0) {
        if (seen.has(key)) continue
        seen.add(key)
        above.push(current)
        current = { block, children: readAhead(links, readBlock, options) }
        continue
      }
    }
    if (block === undefined) continue
    const complete = block
    if (await decoding(block.cid, block.data, () => isDirectory(complete), options))
      directories.set(blockKey(block.cid), block.cid)
    else yield block
  }
  yield* readAhead([...directories.values()], readBlock, options)
}

/** Yields blocks in order, and reads the next ones meanwhile. */
async function* readAhead(
  cids: readonly CID[],
  readBlock: ReadBlock,
  options: AbortOptions
): AsyncGenerator<Block, void, undefined> {
  const reading: Promise<Block>[] = []
  for (let i = 0; i < cids.length; i++) {
    for (const cid of cids.slice(i + reading.length, i + READ_AHEAD)) {
      const block = readBlock(cid, options).then((data) => ({ cid, data }))
      // Avoids an unhandled rejection if the read fails before it is awaited.
      block.catch(() => {})
      reading.push(block)
    }
    const block = await reading.shift()
    if (block !== undefined) yield block
  }
}

function linksOf({ cid, data }: Block): CID[] {
  try {
    if (cid.code === raw.code) return []
    if (cid.code === dagPb.code) return decodeBlock(dagPb, data).links
    if (cid.code === dagCbor.code) return decodeBlock(dagCbor, data).links
  } catch (cause) {
    throw new ClusterError('ERR_BAD_ENCODING', `unreadable node ${cidToText(cid)}: ${messageOf(cause)}`, { cause })
  }
  const codec = `0x${cid.code.toString(16)}`
  throw new ClusterError('ERR_BAD_REQUEST', `cannot read the links of ${cidToText(cid)}: unsupported codec ${codec}`)
}

/** True for a UnixFS directory. The first field of a UnixFS node is its type: 1 is a directory, 5 a shard of a HAMT. */
function isDirectory({ cid, data }: Block): boolean {
  if (cid.code !== dagPb.code) return false
  const { Data: [tag, type] = [] } = dagPb.decode(data)
  return tag === 0x08 && (type === 1 || type === 5)
}
