import { createGzip } from 'node:zlib'
import { Readable } from 'node:stream'
import { DAG_PB, RAW } from '@ipfs-cluster/dag'
import {
  listLinks,
  parsePath,
  readEntries,
  readFile,
  resolve,
  resolveBlock,
  unixfsNode,
  walk,
  writeTar
} from '@ipfs-cluster/dag/read'
import type { BlockReader, DagBlocks, DirectoryEntry, ReadOptions, UnixfsNode } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { KuboError, skipMissing } from '../../errors.ts'
import type { Command, ReadContext } from '../context.ts'
import { noMfs } from '../unsupported.ts'

/** UnixFS types, as in responses of Kubo. */
const TYPES = { directory: 1, file: 2, symlink: 4 } as const
/** Bits of Go's `os.FileMode` for the types, and for the Unix bits setuid, setgid and sticky. */
const GO_TYPES = { directory: 2 ** 31, file: 0, symlink: 2 ** 27 } as const
const GO_SPECIAL_BITS = [
  [0o4000, 2 ** 23],
  [0o2000, 2 ** 22],
  [0o1000, 2 ** 20]
] as const
/** Maximum memory for the entries of a response that is not streamed, in bytes. */
const MAX_LISTING = 128 << 20
/** Memory for an entry without its strings, in bytes. */
const LINK_SIZE = 400
const ZERO_TIME = '0001-01-01T00:00:00Z'

/** `cat`: responds with the contents of files, concatenated. */
export const cat: Command<ReadContext> = {
  isBinary: true,
  args: { name: 'ipfs-path', min: 1 },
  options: { offset: 'int', o: '=offset', length: 'int', l: '=length', progress: 'bool', p: '=progress' },
  async run(context) {
    const { args, options, reply } = context
    const offset = options.int('offset') ?? 0
    const length = options.int('length') ?? Number.MAX_SAFE_INTEGER
    if (offset < 0) throw new KuboError('cannot specify negative offset')
    if (length < 0) throw new KuboError('cannot specify negative length')
    const files: OpenFile[] = []
    for (const path of length === 0 ? [] : args) files.push(await openFile(context, path))
    const total = files.reduce((sum, { node }) => sum + node.size, 0)
    await reply.stream(concatenate(context, files, offset, length), {
      length: Math.max(0, Math.min(length, total - offset))
    })
  }
}

/** `get`: responds with a file or directory as a tar archive, or with a compressed file. */
export const get: Command<ReadContext> = {
  isBinary: true,
  args: { name: 'ipfs-path', min: 1, max: 1 },
  options: {
    output: 'string',
    o: '=output',
    archive: 'bool',
    a: '=archive',
    compress: 'bool',
    C: '=compress',
    'compression-level': 'int',
    l: '=compression-level',
    progress: 'bool',
    p: '=progress'
  },
  async run({ blocksOf, args: [path = ''], givenArgs: [given = ''], options, read, reply }) {
    const level = options.int('compression-level')
    const compress = options.bool('compress') === true
    if (compress && level !== undefined && (level < 1 || level > 9)) {
      throw new KuboError('compression level must be between 1 and 9')
    }
    const blocks = blocksOf(path)
    const root = await unixfsNode(blocks, await resolveBlock(blocks, path, read), read)
    read.memory?.charge(root.blockSize)
    const length = await sizeOf(root)
    const name = given.replace(/\/+$/, '').split('/').at(-1) ?? ''
    const archive = options.bool('archive') === true || !compress
    const content = archive ? writeTar(blocks, root, name, read) : readFile(blocks, root, read)
    if (!compress) return reply.stream(content, { contentType: 'application/x-tar', length })
    const gzip = Readable.from(content).compose(createGzip({ level })) as AsyncIterable<Uint8Array>
    return reply.stream(gzip, { contentType: 'application/gzip', length })
  }
}

/** `ls`: lists directories. */
export const ls: Command<ReadContext> = {
  args: { name: 'ipfs-path', min: 1 },
  options: {
    headers: 'bool',
    v: '=headers',
    'resolve-type': 'bool',
    size: 'bool',
    stream: 'bool',
    s: '=stream',
    long: 'bool',
    l: '=long',
    // The client formats the sizes.
    human: 'bool',
    H: '=human',
    'sort-size': 'bool',
    S: '=sort-size'
  },
  async run(context) {
    const { args, givenArgs, options, reply, read } = context
    const stream = options.bool('stream') === true
    const sortsBySize = options.bool('sort-size') === true
    if (sortsBySize && stream) throw new KuboError('cannot use --sort-size with --stream')
    if (sortsBySize && options.bool('size') === false) throw new KuboError('cannot use --sort-size with --size=false')
    const objects: { Hash: string; Links: LsLink[] }[] = []
    let collected = 0
    for (const [i, path] of args.entries()) {
      const Hash = givenArgs[i] ?? path
      const links: LsLink[] = []
      for await (const link of lsLinks(context, path)) {
        if (stream) {
          await reply.emit({ Objects: [{ Hash, Links: [link] }] })
          continue
        }
        links.push(link)
        const size = LINK_SIZE + link.Name.length + link.Target.length
        collected += size
        if (collected > MAX_LISTING) throw new KuboError('too many entries for one response: use stream=true')
        // The response copies the entry as text, and as bytes.
        read.memory?.charge(2 * size)
      }
      links.sort((a, b) => (sortsBySize ? b.Size - a.Size : 0) || compareNames(a, b))
      objects.push({ Hash, Links: links })
    }
    if (!stream) await reply.once({ Objects: objects })
  }
}

/** `files/stat` of a content path. This node does not support MFS. */
export const filesStat: Command<ReadContext> = {
  args: { name: 'path', min: 1, max: 1 },
  options: { hash: 'bool', size: 'bool', 'with-local': 'bool', format: 'string' },
  async run({ blocksOf, args: [path = ''], options, read, reply, encode }) {
    if (!path.startsWith('/ipfs/')) throw noMfs('"files stat" of a path outside /ipfs/')
    const blocks = blocksOf(path)
    const { cid } = await resolve(blocks, parsePath(path), read)
    const node = await unixfsNode(blocks, cid, read)
    let links = 0
    let linkedSize = 0
    for await (const { size } of listLinks(node)) {
      links++
      linkedSize += size
    }
    const total = node.blockSize + linkedSize
    const mode = goMode(node) || (node.type === 'symlink' ? GO_TYPES.symlink + 0o777 : 0)
    await reply.once({
      Hash: encode(cid),
      Size: contentSize(node),
      CumulativeSize: total,
      Blocks: links,
      Type: node.type === 'directory' ? 'directory' : 'file',
      ...(options.bool('with-local') === true && (await locality(blocks, cid, total, read))),
      ...(node.mtime && { Mtime: Number(node.mtime.secs), MtimeNsecs: node.mtime.nsecs || undefined }),
      ...(mode !== 0 && { Mode: mode.toString(8).padStart(4, '0') })
    })
  }
}

/** A file, and the source of its blocks. */
interface OpenFile {
  blocks: BlockReader
  node: UnixfsNode & { type: 'file' }
}

interface LsLink {
  Name: string
  Hash: string
  Size: number
  Type: number
  Target: string
  Mode: number
  ModTime: string
}

/** Approximate size of the response in bytes, for the progress bars of clients. */
async function sizeOf(node: UnixfsNode): Promise<number> {
  if (node.type !== 'directory') return contentSize(node)
  let size = node.blockSize
  for await (const link of listLinks(node)) size += link.size
  return size
}

function compareNames(a: LsLink, b: LsLink): number {
  if (a.Name === b.Name) return 0
  return a.Name < b.Name ? -1 : 1
}

function contentSize(node: UnixfsNode): number {
  if (node.type === 'symlink') return Buffer.byteLength(node.target)
  return node.type === 'file' ? node.size : 0
}

/** Mode as Go's `os.FileMode`; 0 if the UnixFS node stores no mode. */
function goMode({ mode = 0, type }: UnixfsNode): number {
  if ((mode & 0o7777) === 0) return 0
  const special = GO_SPECIAL_BITS.reduce((sum, [unix, go]) => sum + ((mode & unix) === 0 ? 0 : go), 0)
  return GO_TYPES[type] + special + (mode & 0o777)
}

/** Formats the modification time like Go, with up to nine decimals. */
function goTime({ mtime }: UnixfsNode): string {
  if (mtime === undefined) return ZERO_TIME
  const fraction = `.${String(mtime.nsecs ?? 0).padStart(9, '0')}`.replace(/\.?0*$/, '')
  return new Date(Number(mtime.secs) * 1000).toISOString().replace('.000', fraction)
}

/** Members of `files/stat` that report how much of a DAG of `total` bytes is stored. */
async function locality(blocks: DagBlocks, root: CID, total: number, read: ReadOptions): Promise<object> {
  const found = { bytes: 0, isComplete: true }
  await walk(blocks, root, {
    ...read,
    offline: true,
    onBlock: (_, size) => {
      found.bytes += size
    },
    onMissing: (cid, err) => {
      skipMissing(cid, err)
      found.isComplete = false
    }
  })
  // The walk counts a repeated block once, but `total` counts it each time, so a complete DAG reports `total`.
  return { WithLocality: true, ...(found.isComplete ? { Local: true, SizeLocal: total } : { SizeLocal: found.bytes }) }
}

async function openFile({ blocksOf, read }: ReadContext, path: string): Promise<OpenFile> {
  const blocks = blocksOf(path)
  const node = await unixfsNode(blocks, await resolveBlock(blocks, path, read), read)
  if (node.type === 'directory') throw new KuboError('this dag node is a directory')
  if (node.type === 'symlink') throw new KuboError('operation not supported')
  read.memory?.charge(node.blockSize)
  return { blocks, node }
}

async function* concatenate(
  { read }: ReadContext,
  files: readonly OpenFile[],
  offset: number,
  length: number
): AsyncGenerator<Uint8Array> {
  for (const { blocks, node } of files) {
    const taken = Math.max(0, Math.min(length, node.size - offset))
    if (taken > 0) yield* readFile(blocks, node, { ...read, offset, length: taken })
    offset = Math.max(0, offset - node.size)
    length -= taken
  }
}

async function* lsLinks(context: ReadContext, path: string): AsyncGenerator<LsLink> {
  const { blocksOf, options, read } = context
  const blocks = blocksOf(path)
  const root = await unixfsNode(blocks, await resolveBlock(blocks, path, read), read)
  const looksInside = options.bool('resolve-type') !== false || options.bool('size') !== false
  const reads = ({ cid }: DirectoryEntry): boolean => looksInside && cid.code === DAG_PB
  for await (const { entry, node } of readEntries(blocks, root, { reads }, read)) yield lsLink(context, entry, node)
}

function lsLink({ encode }: ReadContext, { name, cid, size }: DirectoryEntry, child: UnixfsNode | undefined): LsLink {
  const link = { Name: name, Hash: encode(cid), Size: 0, Type: 0, Target: '', Mode: 0, ModTime: ZERO_TIME }
  if (cid.code === RAW) return { ...link, Size: size, Type: TYPES.file }
  if (child === undefined) return link
  return {
    ...link,
    Size: contentSize(child),
    Type: TYPES[child.type],
    Target: child.type === 'symlink' ? child.target : '',
    Mode: goMode(child),
    ModTime: goTime(child)
  }
}
