import { parseCid as parseCidText, splitIpfsPath } from '@ipfs-cluster/api'
import { messageOf, timeSliced } from '@ipfs-cluster/runtime'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import { hashOf, slotName } from '../unixfs/hamt.ts'
import { KuboError, NoLinkError } from './errors.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { decode, decoding, pbData, pbLink } from './codecs.ts'
import { DAG_PB, RAW } from '../multicodec.ts'

const DEFAULT_FANOUT = 256n
const MAX_FANOUT = 1024n

/** Parsed content path, such as `/ipfs/CID/a/b`. */
export interface ContentPath {
  namespace: 'ipfs' | 'ipld'
  root: CID
  segments: string[]
}

/** Result of resolving a path. */
export interface Resolved {
  /** Last block of the path. */
  cid: CID
  /** Rest of the path, which refers to a value inside that block. */
  remainder: string[]
}

export interface ResolveOptions extends ReadOptions {
  /** Called for each link of the path, before its target is read. */
  onLink?(link: Resolved): void
}

/** Parses a CID of any version and base. @throws KuboError if the text is not a CID */
export function parseCid(text: string): CID {
  try {
    return parseCidText(text)
  } catch (err) {
    throw new KuboError(messageOf(err), { cause: err })
  }
}

/**
 * Parses `/ipfs/CID/a/b`, `ipfs://CID/a/b` or `CID/a/b`.
 *
 * @throws KuboError if the path is malformed, or an `/ipns/` path, which must be resolved before
 */
export function parsePath(text: string): ContentPath {
  const [namespace = '', root = '', ...segments] = splitIpfsPath(text)
  const invalid = (why: string): KuboError => new KuboError(`invalid path ${JSON.stringify(text)}: ${why}`)
  if (root === '') throw invalid('path does not have enough components')
  if (namespace === 'ipns')
    throw new KuboError(`cannot read the IPNS path ${JSON.stringify(text)} here: resolve the name, and use its CID`)
  if (namespace !== 'ipfs' && namespace !== 'ipld') throw invalid(`unknown namespace: ${JSON.stringify(namespace)}`)
  try {
    return { namespace, root: parseCid(root), segments }
  } catch (err) {
    // Kubo reports the path as a whole if it does not start with a slash.
    throw /^(?:\/|ipfs:)/.test(text) ? invalid(messageOf(err)) : invalid('path does not have enough components')
  }
}

/** Resolves a path. @throws NoLinkError if a part of it does not exist */
export async function resolve(
  blocks: BlockReader,
  path: ContentPath | string,
  options: ResolveOptions = {}
): Promise<Resolved> {
  const { root, segments } = typeof path === 'string' ? parsePath(path) : path
  let cid = root
  let rest = segments
  while (rest.length > 0) {
    blocks.checkPath?.(cid, rest.join('/'))
    const step = await follow(blocks, cid, rest, options)
    if (step.cid.equals(cid)) return { cid, remainder: rest }
    options.onLink?.(step)
    cid = step.cid
    rest = step.remainder
  }
  return { cid, remainder: [] }
}

/** Resolves a path to its last block. */
export async function resolveBlock(blocks: BlockReader, path: string, options: ReadOptions = {}): Promise<CID> {
  return (await resolve(blocks, path, options)).cid
}

/** Value at a path inside a decoded block. @throws NoLinkError if a segment of the path does not exist */
export function valueAt(value: unknown, cid: CID, segments: readonly string[]): unknown {
  let current = value
  for (const segment of segments) {
    if (current instanceof Map) current = Object.fromEntries(current)
    if (current === null || typeof current !== 'object' || !Object.hasOwn(current, segment)) {
      throw new NoLinkError(segment, cid)
    }
    current = (current as Record<string, unknown>)[segment]
  }
  return current
}

/** Follows a path to the next block, or to its end if that is inside this block. */
async function follow(blocks: BlockReader, cid: CID, segments: string[], options: ReadOptions): Promise<Resolved> {
  const [name = ''] = segments
  if (cid.code === RAW) throw new NoLinkError(name, cid)
  const bytes = await (blocks.getCached?.(cid, options) ?? blocks.get(cid, options))
  if (cid.code === DAG_PB)
    return { cid: await followPb(blocks, cid, bytes, name, options), remainder: segments.slice(1) }
  let value = await decoding(cid, bytes, decode, options)
  for (let i = 0; i < segments.length; i++) {
    value = valueAt(value, cid, segments.slice(i, i + 1))
    const link = CID.asCID(value)
    if (link !== null) return { cid: link, remainder: segments.slice(i + 1) }
  }
  return { cid, remainder: segments }
}

async function followPb(
  blocks: BlockReader,
  cid: CID,
  bytes: Uint8Array,
  name: string,
  options: ReadOptions
): Promise<CID> {
  const found = await timeSliced(async () =>
    isShard(cid, bytes) ? findInShard(blocks, cid, bytes, name, options) : pbLink(cid, bytes, name)
  )
  if (found === undefined) throw new NoLinkError(name, cid)
  return found
}

function isShard(cid: CID, bytes: Uint8Array): boolean {
  return unixfsOf(cid, bytes)?.type === 'hamt-sharded-directory'
}

/** Looks up a name in a [HAMT-sharded directory](https://specs.ipfs.tech/unixfs/). */
async function findInShard(
  blocks: BlockReader,
  root: CID,
  rootBytes: Uint8Array,
  name: string,
  options: ReadOptions
): Promise<CID | undefined> {
  const hash = hashOf(name)
  let cid = root
  let bytes = rootBytes
  for (let used = 0; ;) {
    const shard = cid
    const block = bytes
    const fanout = await timeSliced(() => fanoutOf(unixfsOf(shard, block) ?? {}))
    const bits = Math.log2(fanout)
    used += bits
    if (used > 64) return undefined
    const index = Number((hash >> BigInt(64 - used)) & BigInt(fanout - 1))
    const prefix = slotName(index, fanout)
    const next = await timeSliced(() => pbLink(shard, block, prefix))
    if (next === undefined) return timeSliced(() => pbLink(shard, block, prefix + name))
    cid = next
    bytes = await blocks.get(cid, options)
  }
}

/**
 * Fanout of a HAMT-sharded directory.
 *
 * @throws KuboError if the fanout is not a power of two up to 1024, Kubo's limit
 */
export function fanoutOf({ fanout = DEFAULT_FANOUT }: Pick<UnixFS, 'fanout'>): number {
  if (fanout < 2n || fanout > MAX_FANOUT || (fanout & (fanout - 1n)) !== 0n) {
    throw new KuboError(`malformed directory: the fanout is ${fanout}, but must be a power of two up to ${MAX_FANOUT}`)
  }
  return Number(fanout)
}

/** @returns undefined if the data is not UnixFS. @throws KuboError if the block is not dag-pb */
function unixfsOf(cid: CID, bytes: Uint8Array): UnixFS | undefined {
  const data = pbData(cid, bytes)
  try {
    return data === undefined ? undefined : UnixFS.unmarshal(data)
  } catch {
    return undefined
  }
}
