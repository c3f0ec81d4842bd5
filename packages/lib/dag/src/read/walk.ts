import { setImmediate as nextTurn } from 'node:timers/promises'
import { BytesBuilder, Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockLease, BlockReader, DagBlocks, ReadOptions } from './interface.ts'
import { CidStack } from './cid-stack.ts'
import { canLink, decoding, isPlainLeaf, linksOf } from './codecs.ts'
import type { BlockLink } from './codecs.ts'
import { FingerprintSet } from '../fingerprint-set.ts'
import { DAG_PB, IDENTITY } from '../multicodec.ts'
import { LinkStack } from './link-stack.ts'
import type { Link, Traversal } from './link-stack.ts'
import { packLinksOf } from './packed-links.ts'
import { FetchWindow } from './window.ts'

/**
 * Maximum number of blocks that are paired with a {@link WalkOptions.base} counterpart at once. Further blocks are not
 * compared.
 */
const MAX_COUNTERPARTS = 100_000
/** Blocks after which a walk yields to the event loop: if all are in memory, nothing else makes it wait. */
const BLOCKS_PER_TURN = 256
/** Stands for a leaf that is not read. An empty block has no links in the codecs of such leaves. */
const NO_LINKS = new Uint8Array(0)

export interface WalkOptions extends ReadOptions {
  /**
   * CIDs that were visited before, to share among several walks. The keys are not multihashes, as a block may contain
   * links under one codec and none under another.
   */
  seen?: { has(cid: Uint8Array): boolean; add(cid: Uint8Array): boolean }
  /**
   * Reads and verifies leaves, too. Otherwise they need only be stored.
   *
   * @default false
   */
  readLeaves?: boolean
  /**
   * Root of an earlier version of the DAG, all of whose blocks are stored. {@link walk} skips the subtrees that both
   * share, so that its cost depends on their difference.
   */
  base?: CID | undefined
  /** Protects all visited blocks from garbage collection. */
  lease?: BlockLease
  /** Called once for each block, with its size in bytes. {@link walk} skips leaves that are contained in their CIDs. */
  onBlock?(cid: CID, size: number): void
  /** Called by {@link walk} for each link of a visited block. */
  onLink?(cid: CID): void
  /** Called for each link to a leaf that {@link walk} skips. */
  onInlineLeaf?(cid: CID): void
  /** {@link walk} omits the blocks for which this returns true, and does not follow their links. */
  skips?: ((cid: CID) => Promise<boolean>) | undefined
  /** Called for each block that cannot be read. If absent, the walk fails. */
  onMissing?(cid: CID, err: unknown): void
}

/** Visits all blocks of a DAG, several at a time, and fetches missing ones. */
export async function walk(blocks: DagBlocks, root: CID, options: WalkOptions = {}): Promise<void> {
  const seen = options.seen ?? new FingerprintSet()
  const isWanted = (link: CID): boolean => {
    options.onLink?.(link)
    if (seen.has(link.bytes)) return false
    if (!isInlineLeaf(link)) return true
    options.onInlineLeaf?.(link)
    return false
  }
  const window = new FetchWindow()
  const counterparts = new Map<string, CID>()
  if (options.base !== undefined) {
    counterparts.set(root.toString(), options.base)
    seen.add(options.base.bytes)
  }

  /**
   * Marks the links of a block's counterpart as seen.
   *
   * @returns a function that pairs these links with the links of the block
   */
  const compare = async (base: CID): Promise<(link: BlockLink) => void> => {
    // Without the base, the walk only takes longer, so a failure to read the base is ignored.
    const { bytes } = await readLinking(blocks, base, { ...options, offline: true }).catch(() => ({ bytes: undefined }))
    if (bytes === undefined) return () => {}
    for (const link of await decoding(base, bytes, linksOf, options)) {
      seen.add(link.cid.bytes)
      await yieldIfDue()
    }
    const counterpartOf = matchLinks(await decoding(base, bytes, linksOf, options))
    return (link) => {
      const other = counterpartOf(link)
      if (other === undefined || seen.has(link.cid.bytes) || counterparts.size >= MAX_COUNTERPARTS) return
      if (canLink(link.cid.code)) counterparts.set(link.cid.toString(), other)
    }
  }

  await traverse(root, window, async (cid) => {
    const base = counterparts.size === 0 ? undefined : counterparts.get(cid.toString())
    if (base !== undefined) counterparts.delete(cid.toString())
    if (!seen.add(cid.bytes)) return undefined
    if (options.skips !== undefined && (await options.skips(cid))) return undefined
    try {
      const pair = base && (await compare(base))
      const pairAndCheck = (link: BlockLink): boolean => {
        pair?.(link)
        return isWanted(link.cid)
      }
      const { links, size } = await visitBlock(blocks, cid, pairAndCheck, options)
      window.onBlock(size)
      return links
    } catch (err) {
      if (options.onMissing === undefined) throw err
      options.onMissing(cid, err)
      return undefined
    }
  })
}

/**
 * Matches the links of a block, in their order, with the links of its earlier version: by name, or by position if they
 * are unnamed. dag-pb sorts links by name, so one pass is enough.
 */
function matchLinks(earlier: Iterator<BlockLink, void>): (link: BlockLink) => CID | undefined {
  let next = earlier.next()
  return ({ name }) => {
    while (next.done !== true && next.value.name < name) next = earlier.next()
    if (next.done === true || next.value.name !== name) return undefined
    const { cid } = next.value
    next = earlier.next()
    return cid
  }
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
  concurrency: number | FetchWindow,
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
    const limit = typeof concurrency === 'number' ? concurrency : concurrency.size
    const cid = failure === undefined && running < limit ? stack.pop() : undefined
    if (cid === undefined) await new Promise<void>((resolve) => (wake = resolve))
    else {
      void run(cid)
      if (++visited % BLOCKS_PER_TURN === 0) await nextTurn()
    }
  }
  if (failure !== undefined) throw failure.err
}

/** Yields the CIDs of a DAG in depth-first order, without duplicates. */
export async function* walkDepthFirst(blocks: DagBlocks, root: CID, options: WalkOptions = {}): AsyncGenerator<CID> {
  const sizes = new WeakMap<CID, number>()
  const get = async (cid: CID, read?: ReadOptions): Promise<Uint8Array> => {
    options.lease?.protect(cid.multihash.bytes)
    const { bytes = NO_LINKS, size } = await readLinking(blocks, cid, read ?? options)
    if (options.onBlock !== undefined) sizes.set(cid, size)
    return bytes
  }
  let visited = 0
  for await (const { cid } of readDepthFirst({ get }, root, options)) {
    if (++visited % BLOCKS_PER_TURN === 0) await nextTurn()
    options.onBlock?.(cid, sizes.get(cid) ?? 0)
    yield cid
  }
}

/** Yields the blocks of a DAG of any size in depth-first order, without duplicates. */
export async function* readDepthFirst(
  blocks: BlockReader,
  root: CID,
  options: ReadOptions & Pick<WalkOptions, 'seen' | 'onMissing'> = {}
): AsyncGenerator<{ cid: CID; bytes: Uint8Array }> {
  const seen = options.seen ?? new FingerprintSet()
  const traversal: Traversal<Link> = {
    skips: ({ cid }) => seen.has(cid.bytes),
    linksOf: ({ cid }, bytes) => packLinksOf(cid, bytes, options)
  }
  using stack = new LinkStack(blocks, traversal, options)
  using hold = new Hold(options.memory)
  stack.push({ links: [{ cid: root, size: 0 }].values(), cost: 0 })
  for (let next = await stack.pop(); next?.bytes !== undefined; next = await stack.pop()) {
    const { cid } = next.link
    if (!seen.add(cid.bytes)) continue
    if (seen instanceof FingerprintSet) hold.resize(seen.byteLength)
    let bytes: Uint8Array
    try {
      bytes = await next.bytes
      await stack.descend()
    } catch (err) {
      if (options.onMissing === undefined || options.signal?.aborted === true) throw err
      options.onMissing(cid, err)
      continue
    }
    yield { cid, bytes }
  }
}

/** @returns the links of the block that `isWanted` accepts, concatenated, and its size in bytes */
async function visitBlock(
  blocks: DagBlocks,
  cid: CID,
  isWanted: (link: BlockLink) => boolean,
  options: WalkOptions
): Promise<{ links: Uint8Array; size: number }> {
  options.signal?.throwIfAborted()
  options.lease?.protect(cid.multihash.bytes)
  const { bytes, size } = await readLinking(blocks, cid, options)
  const links = new BytesBuilder()
  // A leaf takes no time slice: the waiting blocks of a walk are resumed one at a time, and would be read that way.
  for (const link of bytes === undefined || isPlainLeaf(cid, bytes)
    ? []
    : await decoding(cid, bytes, linksOf, options)) {
    if (isWanted(link)) links.bytes(link.cid.bytes)
    await yieldIfDue()
    options.signal?.throwIfAborted()
  }
  options.onBlock?.(cid, size)
  return { links: links.finish(), size }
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
    const size = cid.code === DAG_PB ? await blocks.leafSize(cid) : undefined
    if (size !== undefined) return { size }
  }
  const bytes = await blocks.get(cid, options)
  return { bytes, size: bytes.length }
}
