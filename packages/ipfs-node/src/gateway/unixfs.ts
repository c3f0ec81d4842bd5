import { decoding, listDirectory, parseNode, readFile, readStart, writeTar } from '@ipfs-cluster/dag/read'
import type { UnixfsNode } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { BlockNotFoundError } from '../errors.ts'
import { contentType, typeByName } from './content-type.ts'
import type { Content, Entry } from './content.ts'
import { HTML_HEADERS, listingPage, PAGE_VERSION } from './pages.ts'
import { redirect, withBufferedStart } from './reply.ts'
import type { Reply } from './reply.ts'
import { bytesReply, disposition, formatHeaders, selectRange } from './representation.ts'
import type { GatewayRequest } from './request.ts'

const INDEX = 'index.html'
/** Bytes of a tar archive within which an invalid entry results in an error status. */
const TAR_BUFFER_SIZE = 16 * 1024

interface File {
  node: UnixfsNode & { type: 'file' }
  /** The file name; absent if the file is the root of the path. */
  name: string | undefined
  /** CID for the ETag. For an index file, this is the CID of the directory. */
  cid: CID
}

/** @throws KuboError if the block is not UnixFS */
export function nodeOf({ cid, bytes }: Entry, { read: { signal } }: Content): Promise<UnixfsNode> {
  return decoding(cid, bytes, parseNode, { signal })
}

/** Reply with a file, the target of a symbolic link, or the index or listing of a directory. */
export async function unixfsReply(request: GatewayRequest, content: Content, entry: Entry): Promise<Reply> {
  const { cid, segments } = entry
  const node = await nodeOf(entry, content)
  if (node.type === 'file') return fileReply(request, content, { node, name: segments.at(-1), cid })
  if (node.type === 'symlink') {
    return bytesReply(request, `"${cid.toString()}"`, Buffer.from(node.target), { 'Content-Type': 'inode/symlink' })
  }
  // Relative links of the page need the slash.
  if (!request.pathname.endsWith('/')) return redirect(301, `${request.pathname}/${request.search}`)
  const found = await content.find([...segments, INDEX])
  const index = found && (await nodeOf(found, content))
  if (index?.type === 'file') return fileReply(request, content, { node: index, name: INDEX, cid })
  const headers = {
    ...HTML_HEADERS,
    ETag: `"DirIndex-${PAGE_VERSION}_CID-${cid.toString()}"`,
    'Cache-Control': content.cacheControl.page
  }
  const entries = listDirectory(content.blocks, node, content.read)
  return { status: 200, headers, body: listingPage({ ...content.route, segments }, entries) }
}

export async function tarReply(request: GatewayRequest, content: Content, entry: Entry): Promise<Reply> {
  const name = entry.cid.toString()
  const archive = writeTar(content.blocks, await nodeOf(entry, content), name, {
    ...content.read,
    allowRelativeNames: true,
    onEntry: (path) => content.assertAllowed([...entry.segments, ...path.split('/').slice(1)])
  })
  // The ETag is weak, because files without a modification time get the time of the request.
  const headers = { ...formatHeaders(request, 'tar', name), ETag: `W/"${name}.x-tar"`, 'Accept-Ranges': 'none' }
  return { status: 200, headers, body: withBufferedStart(archive, TAR_BUFFER_SIZE) }
}

async function fileReply(request: GatewayRequest, content: Content, { node, name, cid }: File): Promise<Reply> {
  const { status, headers, offset, length } = selectRange(request, `"${cid.toString()}"`, node.size)
  const filename = request.query.get('filename')
  const isDownload = request.query.get('download') === 'true'
  if (filename !== null || isDownload) headers['Content-Disposition'] = disposition(filename ?? name ?? '', isDownload)
  // The parameter never overrides a name: a link could otherwise run any file of a site as HTML.
  headers['Content-Type'] = typeByName(name ?? filename ?? '') ?? (await detectType(content, node, offset))
  const body =
    node.data.length === node.size
      ? node.data.subarray(offset, offset + length)
      : readFile(content.blocks, node, { ...content.read, offset, length })
  return { status, headers, body }
}

async function detectType({ blocks, read }: Content, file: File['node'], offset: number): Promise<string> {
  try {
    // A range must not wait for a block outside of it, so a later range reads the start of the file offline.
    const start = await readStart(blocks, file, offset === 0 ? read : { ...read, offline: true })
    return await contentType('', start, file.size)
  } catch (err) {
    if (offset > 0 && err instanceof BlockNotFoundError) return 'application/octet-stream'
    throw err
  }
}
