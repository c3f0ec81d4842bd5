import { cidToText, ClusterError, ContentEntry, FileInfo, Time } from '@ipfs-cluster/api'
import type { CarSelection } from '@ipfs-cluster/api'
import type { ContentSource } from '@ipfs-cluster/core/ipfs'
import {
  KuboError,
  listDirectory,
  NoLinkError,
  readFile,
  readStart,
  requestedRange,
  resolve,
  unixfsNode,
  walkTree,
  writeTar
} from '@ipfs-cluster/dag/read'
import type { BlockReader, ByteRange, ContentPath, UnixfsNode } from '@ipfs-cluster/dag/read'
import { contentType, disposition, isKnownTag } from '@ipfs-cluster/ipfs-node/gateway'
import { heapGrowth } from '@ipfs-cluster/runtime'
import type { Reply, BytesReply, HeaderList } from '../reply/reply.ts'
import { document, empty, lines } from '../reply/reply.ts'
import { blockReader, OPENING_TIMEOUT } from '../routing/block-reader.ts'
import { failure, refused, restErrorBody } from '../reply/failure.ts'
import type { HttpRequest } from '../routing/request.ts'
import { awaitFirst } from './add/peek.ts'
import { contentCar } from './content-car.ts'
import { mapStream } from './streams.ts'

/**
 * Cache policy for the content of a CID, which never changes. The policy is `private`, because shared caches do not
 * check credentials.
 */
const IMMUTABLE = 'private, max-age=29030400, immutable'

export const CONTENT_FORMATS = ['tar', 'car', 'list', 'stat', 'details'] as const

const CAR_TYPE = 'application/vnd.ipld.car; version=1; order=dfs'
const WHOLE_DAG: CarSelection = { scope: 'all', below: [], entries: [], offset: 0 }

/**
 * Number of entries above which a listing announces its reads. An export also reads blocks below the entries, but
 * stops at the limit of its buffer, which costs about as much as this many requests.
 */
const MAX_REQUESTED_ENTRIES = 256

/** The years 1 to 9999 in Unix seconds, which RFC 3339 can express. */
const TIME_RANGE = { min: -62_135_596_800n, max: 253_402_300_799n }

/** Requested form of the content. */
export interface ContentForm {
  /** @default the content of a file, and the entries of a directory */
  readonly format?: (typeof CONTENT_FORMATS)[number] | undefined
  /** Name for the saved file. If empty, the name in the path is used. */
  readonly filename: string
  readonly isDownload: boolean
  /** Name of the top entry of a tar archive. @default the last name of the path */
  readonly tarRoot?: string | undefined
  /** Applies to the format `car`. @default the whole DAG */
  readonly blocks?: CarSelection
}

/** Content at a path. */
interface Found {
  readonly node: UnixfsNode
  readonly name: string
  /** Block source with a timeout, for the time before the first byte is sent. */
  readonly opening: BlockReader
  readonly blocks: BlockReader
}

/** Reply with a file, a range of it, an archive, or the entries of a directory. */
export async function contentReply(
  source: ContentSource,
  path: ContentPath,
  form: ContentForm,
  request: HttpRequest
): Promise<Reply> {
  const opening = blockReader(source, OPENING_TIMEOUT)
  const name = path.segments.at(-1) ?? cidToText(path.root)
  try {
    if (form.format === 'car') return await carReply(source, path, form, request)
    const node = await findNode(opening, path, request)
    const found = { node, name, opening, blocks: readerBelow(source, path) }
    if (form.format === 'tar') return await tarReply(source, found, form, request)
    if (form.format === 'stat') return document(FileInfo.toText(infoOf(name, node)))
    if (node.type === 'directory')
      return form.format === 'details' ? detailsReply(source, found, request) : listReply(found, node, request)
    if (form.format !== undefined)
      throw new ClusterError('ERR_BAD_REQUEST', `cannot list ${name}: it is a file, not a directory`)
    return await fileReply(found, form, request)
  } catch (err) {
    throw explain(err)
  }
}

/**
 * Returns a reader that checks paths against the denylist. An archive uses paths from its own root, but a denylist can
 * also list them from the root of the request.
 */
function readerBelow(source: ContentSource, { root, segments }: ContentPath): BlockReader {
  return {
    ...blockReader(source),
    checkPath(cid, path) {
      source.checkPath?.(cid, path)
      source.checkPath?.(root, [...segments, path].join('/'))
    }
  }
}

async function findNode(blocks: BlockReader, path: ContentPath, { signal, memory }: HttpRequest): Promise<UnixfsNode> {
  const { cid, remainder } = await resolve(blocks, path, { signal })
  if (remainder.length > 0) throw new KuboError(`${remainder.join('/')} is a value in ${cidToText(cid)}, not a file`)
  const node = await unixfsNode(blocks, cid, { signal })
  memory?.charge(node.blockSize)
  return node
}

async function carReply(
  source: ContentSource,
  path: ContentPath,
  { blocks = WHOLE_DAG }: ContentForm,
  request: HttpRequest
): Promise<Reply> {
  const { signal, memory } = request
  const bytes = await withFirstChunk(contentCar(source, path, blocks, { signal, memory }), request)
  // Caching is forbidden, because a cache could keep a response that has ended at a missing block.
  const contentType = `${CAR_TYPE}; dups=${blocks.scope === 'dag' ? 'n' : 'y'}`
  return bytesReply({ headers: ['Cache-Control', 'no-store'], bytes, contentType })
}

async function tarReply(
  source: ContentSource,
  found: Found,
  { filename, tarRoot }: ContentForm,
  request: HttpRequest
): Promise<Reply> {
  const { node, name } = found
  const { raw } = request
  // Files without a modification time get the time of the request, so the ETag is weak.
  const tag = `W/"${cidToText(node.cid)}.tar"`
  const headers = [...cacheHeaders(tag), 'Content-Disposition', disposition(filename || `${name}.tar`, true)]
  if (isKnownTag(raw.headers, tag)) return { ...empty(304), headers }
  const bytes = await withFirstChunk(archive(source, { ...found, name: tarRoot ?? name }, request), request)
  return bytesReply({ headers, bytes, contentType: 'application/x-tar' })
}

async function* archive(
  source: ContentSource,
  { node, name, blocks }: Found,
  { signal, memory }: HttpRequest
): AsyncGenerator<Uint8Array> {
  using _ahead = node.type === 'directory' ? announce(source, node, signal) : undefined
  yield* writeTar(blocks, node, name, { signal, memory })
}

/** Announces the reads of the blocks below a directory, until the result is disposed of. */
function announce(source: ContentSource, { cid }: UnixfsNode, signal: AbortSignal): Disposable {
  const done = new AbortController()
  source.readAhead?.(cid, AbortSignal.any([signal, done.signal]))
  return { [Symbol.dispose]: () => done.abort() }
}

function listReply(
  { blocks }: Found,
  directory: UnixfsNode & { type: 'directory' },
  { signal, memory }: HttpRequest
): Reply {
  const entries = mapStream(listDirectory(blocks, directory, { signal, memory }), ContentEntry.toLine)
  return { ...lines(entries), ownContentType: true, contentType: 'application/x-ndjson' }
}

function detailsReply(
  source: ContentSource,
  { blocks, node: directory }: Found,
  { signal, memory }: HttpRequest
): Reply {
  async function* details(): AsyncGenerator<string> {
    using _ahead = isLarge(directory) ? announce(source, directory, signal) : undefined
    for await (const { path, node } of walkTree(blocks, directory, '', { signal, memory, isShallow: true }))
      yield FileInfo.toLine(infoOf(path.slice('/'.length), node))
  }
  return lines(details())
}

function isLarge(directory: UnixfsNode): boolean {
  const isSharded = directory.type === 'directory' && directory.fanout !== undefined
  return isSharded || Iterator.from(directory.links).drop(MAX_REQUESTED_ENTRIES).next().done !== true
}

function infoOf(name: string, node: UnixfsNode): FileInfo {
  const { cid, type, mode = type === 'directory' ? 0o755 : 0o644, mtime } = node
  const hasTime = mtime !== undefined && mtime.secs >= TIME_RANGE.min && mtime.secs <= TIME_RANGE.max
  return {
    name,
    cid,
    type,
    size: node.type === 'file' ? node.size : 0,
    mode: type === 'symlink' ? 0o777 : mode & 0o7777,
    mtime: hasTime ? new Time(Number(mtime.secs), (mtime.nsecs ?? 0) % 1e9) : Time.ZERO,
    target: node.type === 'symlink' ? node.target : ''
  }
}

async function fileReply(
  { node, name, opening, blocks }: Found,
  { filename, isDownload }: ContentForm,
  request: HttpRequest
): Promise<Reply> {
  const { raw, signal, memory } = request
  const tag = `"${cidToText(node.cid)}"`
  const shownAs = filename === '' ? name : filename
  const isNamed = isDownload || filename !== ''
  const headers = [...cacheHeaders(tag), ...(isNamed ? ['Content-Disposition', disposition(shownAs, isDownload)] : [])]
  if (isKnownTag(raw.headers, tag)) return { ...empty(304), headers }
  if (node.type !== 'file') return symlinkReply(node, headers)
  const { size } = node
  const range = rangeOf(raw.headers, tag, size)
  if (range === 'unsatisfiable') {
    const message = `the requested range is outside the file, which has ${size} bytes`
    return failure(restErrorBody, refused('ERR_BAD_RANGE', message, ['Content-Range', `bytes */${size}`]))
  }
  const { first, last } = range ?? { first: 0, last: size - 1 }
  const length = last - first + 1
  const part = range === undefined ? [] : ['Content-Range', `bytes ${first}-${last}/${size}`]
  return bytesReply({
    status: range === undefined ? 200 : 206,
    headers: [...headers, 'Accept-Ranges', 'bytes', ...part],
    contentType: await contentType(shownAs, await readStart(opening, node, { signal, memory }), size),
    bytes: await withFirstChunk(readFile(blocks, node, { signal, memory, offset: first, length }), request),
    length
  })
}

/** A symlink is sent as its target path, since HTTP has no symlinks. */
function symlinkReply(node: UnixfsNode, headers: HeaderList): Reply {
  const target = Buffer.from(node.type === 'symlink' ? node.target : '')
  return bytesReply({ headers, bytes: once(target), length: target.length, contentType: 'inode/symlink' })
}

function rangeOf(
  headers: HttpRequest['raw']['headers'],
  tag: string,
  size: number
): ByteRange | undefined | 'unsatisfiable' {
  try {
    return requestedRange(headers, tag, size)
  } catch (err) {
    if (err instanceof RangeError) return 'unsatisfiable'
    throw err
  }
}

function bytesReply(
  reply: Pick<BytesReply, 'bytes' | 'contentType' | 'headers' | 'length'> & { status?: number }
): Reply {
  return { status: 200, ...reply, bytes: heapGrowth.receiving(reply.bytes), kind: 'bytes', ownContentType: true }
}

function cacheHeaders(tag: string): HeaderList {
  return ['ETag', tag, 'Cache-Control', IMMUTABLE]
}

/** Converts an error of the UnixFS functions to an error of this API. */
function explain(err: unknown): unknown {
  if (err instanceof NoLinkError) return new ClusterError('ERR_NO_FILE', err.message, { cause: err })
  if (err instanceof KuboError) return new ClusterError('ERR_NOT_UNIXFS', err.message, { cause: err })
  return err
}

/** Waits for the first bytes, so that an early error is reported as a status. A HEAD request reads no bytes. */
async function withFirstChunk(
  bytes: AsyncIterable<Uint8Array>,
  { raw }: HttpRequest
): Promise<AsyncIterable<Uint8Array>> {
  return raw.method === 'HEAD' ? bytes : ((await awaitFirst(bytes)) ?? bytes)
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
