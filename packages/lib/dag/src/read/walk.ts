import { setImmediate as nextTurn } from 'node:timers/promises'
import { BytesBuilder, Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockLease, DagBlocks, ReadOptions } from './interface.ts'
import { CidStack } from './cid-stack.ts'
import { canLink, decoding, isPbLeaf, linksOf, PB_HEAD } from './codecs.ts'
import { FingerprintSet } from '../fingerprint-set.ts'
import { DAG_PB, IDENTITY } from '../multicodec.ts'

/** Blocks that {@link walk} reads or fetches concurrently. */
const CONCURRENCY = 32
/** Blocks after which a walk yields to the event loop: if all are in memory, nothing else makes it wait. */
const BLOCKS_PER_TURN = 256

export interface WalkOptions extends ReadOptions {
  /**
   * CIDs that were visited before, to share among several walks. These are no multihashes, as a block may have links
   * under one codec and none under another.
   */
  seen?: { has(cid: Uint8Array): boolean; add(cid: Uint8Array): boolean }
  /**
   * Reads and verifies leaves, too. Otherwise they need only be stored.
   *
   * @default false
   */
  readLeaves?: boolean
  /** Protects all visited blocks from garbage collection. */
  lease?: BlockLease
  /** Called once for each block, with its size in bytes. {@link walk} skips leaves that are contained in their CIDs. */
  onBlock?(cid: CID, size: number): void
  /** Called for each link to a leaf that {@link walk} skips. */
  onInlineLeaf?(cid: CID): void
  /** Called for each block that cannot be read. If absent, the walk fails. */
  onMissing?(cid: CID, err: unknown): void
}

/** Visits all blocks of a DAG, several at a time, and fetches missing ones. */
export async function walk(blocks: DagBlocks, root: CID, options: WalkOptions = {}): Promise<void> {
  const seen = options.seen ?? new FingerprintSet()
  const isWanted = (link: CID): boolean => {
    if (seen.has(link.bytes)) return false
    if (!isInlineLeaf(link)) return true
    options.onInlineLeaf?.(link)
    return false
  }
  await traverse(root, CONCURRENCY, async (cid) => {
    if (!seen.add(cid.bytes)) return undefined
    try {
      return await visitBlock(blocks, cid, isWanted, options)
    } catch (err) {
      if (options.onMissing === undefined) throw err
      options.onMissing(cid, err)
      return undefined
    }
  })
}

/**
 * Visits the CIDs of a DAG concurrently, the deepest known ones first, so that memory grows with the depth of the DAG,
 * not its size.
 *
 * @param visit - returns the CIDs to visit next, concatenated
 * @throws the first error of a visit, once all others have ended
 */
export async function traverse(
  root: CID,
  concurrency: number,
  visit: (cid: CID) => Promise<Uint8Array | undefined>
): Promise<void> {
  const stack = new CidStack()
  stack.push(root.bytes)
  let running = 0
  let visited = 0
  let failure: { err: unknown } | undefined
  let wake = (): void => {}
  const run = async (cid: CID): Promise<void> => {
    running++
    try {
      const links = await visit(cid)
      if (links !== undefined) stack.push(links)
    } catch (err) {
      failure ??= { err }
    } finally {
      running--
      wake()
    }
  }
  while (running > 0 || (failure === undefined && !stack.isEmpty)) {
    const cid = failure === undefined && running < concurrency ? stack.pop() : undefined
    if (cid === undefined) await new Promise<void>((resolve) => (wake = resolve))
    else {
      void run(cid)
      if (++visited % BLOCKS_PER_TURN === 0) await nextTurn()
    }
  }
  if (failure !== undefined) throw failure.err
}

/** Yields the CIDs of a DAG in depth-first order, one block at a time. Use {@link walk} where blocks must be fetched. */
export async function* walkDepthFirst(blocks: DagBlocks, root: CID, options: WalkOptions = {}): AsyncGenerator<CID> {
  const seen = options.seen ?? new FingerprintSet()
  const stack = new CidStack()
  stack.push(root.bytes)
  using hold = new Hold(options.memory)
  let visited = 0
  for (let cid = stack.pop(); cid !== undefined; cid = stack.pop()) {
    if (!seen.add(cid.bytes)) continue
    if (++visited % BLOCKS_PER_TURN === 0) await nextTurn()
    try {
      stack.push(await visitBlock(blocks, cid, (link) => !seen.has(link.bytes), options))
    } catch (err) {
      if (options.onMissing === undefined || options.signal?.aborted === true) throw err
      options.onMissing(cid, err)
      continue
    }
    hold.resize(stack.byteLength + (seen instanceof FingerprintSet ? seen.byteLength : 0))
    yield cid
  }
}

/** @returns the links of the block that `isWanted` accepts, concatenated */
async function visitBlock(
  blocks: DagBlocks,
  cid: CID,
  isWanted: (link: CID) => boolean,
  options: WalkOptions
): Promise<Uint8Array> {
  options.signal?.throwIfAborted()
  options.lease?.protect(cid.multihash.bytes)
  const { bytes, size } = await readLinking(blocks, cid, options)
  const links = new BytesBuilder()
  for (const link of bytes === undefined ? [] : await decoding(cid, bytes, linksOf, options)) {
    if (isWanted(link.cid)) links.bytes(link.cid.bytes)
    await yieldIfDue()
    options.signal?.throwIfAborted()
  }
  options.onBlock?.(cid, size)
  return links.finish()
}

/** True if a CID contains its block, and the block has no links. */
function isInlineLeaf(cid: CID): boolean {
  const { code, digest } = cid.multihash
  return code === IDENTITY && linksOf(cid, digest).next().done === true
}

/** Reads as little of a block as needed to find its links. @returns no bytes for a leaf */
async function readLinking(
  blocks: DagBlocks,
  cid: CID,
  options: WalkOptions
): Promise<{ bytes?: Uint8Array; size: number }> {
  if (options.readLeaves !== true) {
    if (!canLink(cid.code)) return { size: await blocks.ensure(cid, options) }
    const start = cid.code === DAG_PB ? await blocks.head(cid, PB_HEAD) : undefined
    if (start !== undefined && isPbLeaf(start.head, start.size)) return { size: start.size }
  }
  const bytes = await blocks.get(cid, options)
  return { bytes, size: bytes.length }
}
