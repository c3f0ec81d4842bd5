import { setImmediate as nextTurn } from 'node:timers/promises'
import { timeSliced, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockLease, DagBlocks, ReadOptions } from './blocks.ts'
import { CidList, CidStack } from './cid-stack.ts'
import { canLink, isPbLeaf, linksOf, PB_HEAD } from './codecs.ts'
import { FingerprintSet } from './fingerprint-set.ts'
import { DAG_PB, IDENTITY } from './multicodec.ts'

/** Blocks that {@link walk} reads or fetches concurrently. */
const CONCURRENCY = 32
/** Blocks after which a walk yields to the event loop: if all are in memory, nothing else makes it wait. */
const BLOCKS_PER_TURN = 256

export interface WalkOptions extends ReadOptions {
  /**
   * CIDs that were visited before, to share among several walks. These are no multihashes, as a block may have links
   * under one codec and none under another.
   */
  seen?: FingerprintSet
  /**
   * Reads and verifies leaves, too. Otherwise they need only be stored.
   *
   * @default false
   */
  readLeaves?: boolean
  /** Protects all visited blocks from garbage collection. */
  lease?: BlockLease
  /** Called once for each block, after it was found. {@link walk} skips leaves that are contained in their CIDs. */
  onBlock?(cid: CID): void
  /** Called for each block that cannot be read. If absent, the walk fails. */
  onMissing?(cid: CID, err: unknown): void
}

/**
 * Visits all blocks of a DAG, and fetches missing ones. Several blocks are read concurrently, the deepest known ones
 * first, so that memory grows with the depth of the DAG, not its size.
 */
export async function walk(blocks: DagBlocks, root: CID, options: WalkOptions = {}): Promise<void> {
  const seen = options.seen ?? new FingerprintSet()
  const stack = new CidStack()
  stack.push(new CidList().add(root))
  let running = 0
  let visited = 0
  let failure: { err: unknown } | undefined
  let wake = (): void => {}
  const visit = async (cid: CID): Promise<void> => {
    running++
    try {
      stack.push(await visitBlock(blocks, cid, (link) => !seen.has(link.bytes) && !isInlineLeaf(link), options))
    } catch (err) {
      if (options.onMissing === undefined) failure ??= { err }
      else options.onMissing(cid, err)
    } finally {
      running--
      wake()
    }
  }
  while (running > 0 || (failure === undefined && !stack.isEmpty)) {
    const cid = failure === undefined && running < CONCURRENCY ? stack.pop() : undefined
    if (cid === undefined) await new Promise<void>((resolve) => (wake = resolve))
    else if (seen.add(cid.bytes)) {
      void visit(cid)
      if (++visited % BLOCKS_PER_TURN === 0) await nextTurn()
    }
  }
  if (failure !== undefined) throw failure.err
}

/** Yields the CIDs of a DAG in depth-first order, one block at a time. Use {@link walk} where blocks must be fetched. */
export async function* walkDepthFirst(blocks: DagBlocks, root: CID, options: WalkOptions = {}): AsyncGenerator<CID> {
  const seen = options.seen ?? new FingerprintSet()
  const stack = new CidStack()
  stack.push(new CidList().add(root))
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
    yield cid
  }
}

/** @returns the links of the block that `isWanted` accepts */
async function visitBlock(
  blocks: DagBlocks,
  cid: CID,
  isWanted: (link: CID) => boolean,
  options: WalkOptions
): Promise<CidList> {
  options.signal?.throwIfAborted()
  options.lease?.protect(cid.multihash.bytes)
  const bytes = await readLinking(blocks, cid, options)
  const links = new CidList()
  for (const link of bytes === undefined ? [] : await timeSliced(() => linksOf(cid, bytes))) {
    if (isWanted(link.cid)) links.add(link.cid)
    await yieldIfDue()
    options.signal?.throwIfAborted()
  }
  options.onBlock?.(cid)
  return links
}

/** True if a CID contains its block, and the block has no links. */
function isInlineLeaf(cid: CID): boolean {
  const { code, digest } = cid.multihash
  return code === IDENTITY && linksOf(cid, digest).next().done === true
}

/** Reads as little of a block as needed to find its links. @returns undefined for a leaf */
async function readLinking(blocks: DagBlocks, cid: CID, options: WalkOptions): Promise<Uint8Array | undefined> {
  if (options.readLeaves === true) return blocks.get(cid, options)
  if (!canLink(cid.code)) {
    await blocks.ensure(cid, options)
    return undefined
  }
  if (cid.code === DAG_PB) {
    const start = await blocks.head(cid, PB_HEAD)
    if (start !== undefined && isPbLeaf(start.head, start.size)) return undefined
  }
  return blocks.get(cid, options)
}
