/**
 * Overwrites damaged blocks through the RPC API of Kubo, without unpinning anything
 * (docs/dev/decisions/0068-verify.md).
 */
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import { rawBlock } from '@ipfs-cluster/dag'
import { messageOf, withDeadline, yieldIfDue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import { sha256 } from 'multiformats/hashes/sha2'
import type { Block, IpfsConnector } from './interface.ts'
import { isNodeUnreachable, KuboError } from './kubo-error.ts'
import type { KuboRpc } from './rpc/kubo-rpc.ts'

/** The product of these two constants exceeds the default of `Datastore.BlockKeyCacheSize`, 65,536. */
const FILLER_DIRECTORIES = 34
const LINKS_PER_DIRECTORY = 2048

/**
 * The number of attempts to evict a key. Any read of the block between the eviction and the write caches its key again.
 */
const EVICTIONS = 3

/**
 * The timeout of a deletion in milliseconds. During a deletion, Kubo suspends adds and pins while it walks all pins. It
 * waits forever if a corrupt link names a block that does not exist.
 */
const REMOVE_TIMEOUT = 20_000

/** `Data` of a UnixFS directory. */
const DIRECTORY = Uint8Array.of(0x08, 0x01)

/** A multicodec of the private use range, so that no pin refers to a block by this codec. */
const PRIVATE_CODEC = 0x300000

type Node = Pick<IpfsConnector, 'getBlock' | 'putBlocks' | 'removeBlocks'>

/** @throws ClusterError `ERR_IPFS` if the node keeps a damaged block */
export async function replaceBlocks(
  node: Node,
  rpc: KuboRpc,
  blocks: readonly Block[],
  options: AbortOptions
): Promise<void> {
  let left = await store(node, blocks, options)
  let reason = 'it ignores the intact copy'
  const evict = (): Promise<void> => evictKeyCache(node, rpc, options)
  const remove = (): Promise<void> => {
    // Pins protect CIDs, while blocks are stored by multihash, so a CID with another codec can remove a pinned block.
    const aliases = left.map(({ cid }) => CID.createV1(PRIVATE_CODEC, cid.multihash))
    return withDeadline(REMOVE_TIMEOUT, options.signal, (signal) => node.removeBlocks(aliases, { signal }))
  }
  for (const remedy of [...Array.from({ length: EVICTIONS }, () => evict), remove]) {
    if (left.length === 0) break
    await remedy().catch((err: unknown) => (reason = messageOf(err)))
    left = await store(node, left, options)
  }
  if (left[0] === undefined) return
  const problem = `the IPFS node keeps the damaged block ${cidToText(left[0].cid)}: ${reason}`
  throw new ClusterError('ERR_IPFS', `${problem}. Run "ipfs repo verify --drop" on that node, then verify again`)
}

/** @returns the blocks that the node does not return correctly afterwards */
async function store(node: Node, blocks: readonly Block[], options: AbortOptions): Promise<Block[]> {
  await node.putBlocks(blocks, options)
  const ignored: Block[] = []
  for (const block of blocks) {
    const stored = await node.getBlock(block.cid, { ...options, isLocal: true }).catch((err: unknown) => {
      if (!(err instanceof KuboError) || isNodeUnreachable(err)) throw err
    })
    if (stored === undefined || Buffer.compare(stored, block.data) !== 0) ignored.push(block)
  }
  return ignored
}

/**
 * Kubo skips the write of a block whose key is in its cache, and overwrites any other block atomically. This function
 * fills the cache with the keys of nonexistent blocks, by asking how much of a directory that links them is stored
 * locally.
 */
async function evictKeyCache(node: Node, rpc: KuboRpc, options: AbortOptions): Promise<void> {
  const directories: Block[] = []
  for (let i = 0; i < FILLER_DIRECTORIES; i++) {
    const first = i * LINKS_PER_DIRECTORY
    directories.push(directoryOf(Array.from({ length: LINKS_PER_DIRECTORY }, (_, j) => absentCid(first + j))))
    await yieldIfDue()
  }
  // In a 2Q cache, only keys that are used twice displace other keys that were used twice.
  const root = directoryOf(directories.flatMap(({ cid }) => [cid, cid]))
  await node.putBlocks([...directories, root], options)
  await rpc.bytes(`files/stat?arg=/ipfs/${cidToText(root.cid)}&with-local=true&offline=true`, options)
}

function absentCid(index: number): CID {
  const digest = Buffer.alloc(32)
  digest.writeUInt32BE(index)
  return CID.createV1(raw.code, Digest.create(sha256.code, digest))
}

function directoryOf(links: readonly CID[]): Block {
  const data = dagPb.encode({ Data: DIRECTORY, Links: links.map((Hash) => ({ Hash })) })
  return { cid: CID.createV1(dagPb.code, rawBlock(data).cid.multihash), data }
}
