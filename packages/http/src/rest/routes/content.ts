import {
  CAR_SCOPES,
  carSelectionFromQuery,
  ClusterError,
  ContentEntry,
  FileInfo,
  MAX_CAR_ENTRIES,
  quote,
  splitIpfsPath
} from '@ipfs-cluster/api'
import { isMissingBlock } from '@ipfs-cluster/core/ipfs'
import type { Cluster } from '@ipfs-cluster/core'
import type { ContentPath } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import type { HeaderList, Reply } from '../../reply/reply.ts'
import type { PathParameter, QueryGroup, Route } from '../../routing/route.ts'
import { CONTENT_FORMATS, contentReply } from '../content.ts'
import type { ContentForm } from '../content.ts'
import type { HttpRequest } from '../../routing/request.ts'
import { cidParameter } from '../parameters.ts'
import { clusterRoute, DENIED, FAILED } from '../route.ts'
import * as schemas from '../openapi/schemas.ts'

/** Path below an alias, or an IPNS or DNSLink name. */
interface NamedPath {
  readonly namespace: 'alias' | 'ipns'
  readonly name: string
  readonly segments: string[]
}

const contentPath: PathParameter<ContentPath | NamedPath> = {
  type: 'string',
  doc:
    'A CID with an optional path, such as `bafy.../photos/cat.jpg`. The forms `@<alias>/...`, ' +
    '`@<alias>@<version>/...`, `ipfs/<cid>/...` and `ipns/<name>/...` are also accepted',
  read: (text) => {
    const [namespace, root = '', ...segments] = splitIpfsPath(text)
    if (namespace === 'ipns') return { namespace, name: root, segments }
    if (root.startsWith('@')) return { namespace: 'alias', name: root.slice(1), segments }
    return { namespace: 'ipfs', root: cidParameter.read(root), segments }
  }
}

const contentForm: QueryGroup<ContentForm> = {
  parameters: [
    {
      name: 'format',
      type: 'string',
      choices: CONTENT_FORMATS,
      doc:
        'By default, the response is the content of a file or the listing of a directory. Use `tar` to download ' +
        'an archive instead, or `car` for blocks that you can verify. Use `list` to accept only a directory, so that the request fails if the path is a ' +
        'file. Use `stat` for the type, size, mode and time of the path, and `details` for those of the entries of ' +
        'a directory'
    },
    {
      name: 'filename',
      type: 'string',
      doc: 'File name for the download. Its extension determines the content type'
    },
    { name: 'download', type: 'boolean', default: false, doc: 'Make browsers save the file instead of displaying it' },
    {
      name: 'tar-root',
      type: 'string',
      doc: 'With `format=tar`, the name of the top entry. By default, it is the last name of the path'
    },
    { name: 'below', type: 'string', doc: 'With `format=car`, a further path below that of the request, in base64url' },
    {
      name: 'entries',
      type: 'string',
      doc: `With \`format=car\`, up to ${MAX_CAR_ENTRIES} entries of the directory to return. Join their names with slashes, and encode that in base64url`
    },
    {
      name: 'scope',
      type: 'string',
      choices: CAR_SCOPES,
      doc: 'With `format=car`, return `all` blocks of each entry, only its `listing`, or the blocks along its `path`. `dag` returns each block of any codec once'
    },
    {
      name: 'offset',
      type: 'integer',
      default: 0,
      doc: 'With `format=car`, omit the blocks of a file before this byte'
    }
  ],
  read: (query) => ({
    format: readFormat(query.get('format') ?? ''),
    filename: query.get('filename') ?? '',
    isDownload: query.get('download') === 'true',
    tarRoot: readTarRoot(query.get('tar-root') ?? ''),
    blocks: carSelectionFromQuery(query)
  })
}

function readTarRoot(name: string): string | undefined {
  if (/^\.\.?$|[/\\\0]/.test(name))
    throw new ClusterError('ERR_BAD_REQUEST', 'parameter tar-root must be a file name, without a slash or backslash')
  return name || undefined
}

function readFormat(text: string): ContentForm['format'] {
  if (text === '') return undefined
  const format = CONTENT_FORMATS.find((each) => each === text)
  if (format !== undefined) return format
  throw new ClusterError('ERR_BAD_REQUEST', `unknown format ${quote(text)}: use one of ${CONTENT_FORMATS.join(', ')}`)
}

/** Sandbox headers. Stored pages may come from anyone, and must not run with the origin of this API. */
const HEADERS: HeaderList = ['Content-Security-Policy', 'sandbox', 'X-Content-Type-Options', 'nosniff']

/** Generated clients use the first media type that they support, and need a specific one to return bytes. */
const FILE_TYPES = ['application/octet-stream', '*/*']
const IF_NONE_MATCH = { 'If-None-Match': 'Return status 304 if the content has this ETag' }
const NOT_MODIFIED = { status: 304, doc: 'The `If-None-Match` header matches the ETag of the content' }
const NOT_FOUND = 'The content was not found'
const TIMED_OUT = 'The content is pinned, but no peer sent it in time'

/** Route that serves content of the cluster, regardless of which peers store it. */
export const contentRoute: Route<Cluster> = clusterRoute({
  name: 'content',
  method: 'GET',
  path: '/content/{path...}',
  access: 'content:read',
  isExtension: true,
  supportsHead: true,
  headers: HEADERS,
  summary:
    'Downloads a file or lists a directory. The contacted peer fetches the content from other peers if necessary. ' +
    'Use `HEAD` to get only the headers',
  params: { path: contentPath },
  query: { form: contentForm },
  requestHeaders: {
    ...IF_NONE_MATCH,
    Range: 'One range of a file to return, such as `bytes=0-1023`',
    'If-Range': 'Ignore `Range` unless the content has this ETag'
  },
  responses: [
    {
      status: 200,
      type: schemas.bytes,
      contentType: FILE_TYPES,
      doc: 'The file content, or an archive with `format=tar` or `format=car`',
      headers: {
        ETag: 'Identifier of the content, for use in `If-None-Match`',
        'Accept-Ranges': 'Set to `bytes` for files, which support range requests'
      }
    },
    {
      status: 200,
      type: ContentEntry,
      form: 'lines',
      doc: 'For a directory, the response is a stream of entries'
    },
    { status: 200, type: FileInfo, form: 'lines', doc: 'With `format=details`, each entry has details' },
    { status: 200, type: FileInfo, doc: 'With `format=stat`, the response is one object' },
    { status: 204, doc: 'The directory is empty' },
    {
      status: 206,
      type: schemas.bytes,
      contentType: FILE_TYPES,
      doc: 'The byte range that the `Range` header requested',
      headers: { 'Content-Range': 'The returned range and the total size of the file' }
    },
    NOT_MODIFIED
  ],
  errors: {
    400: 'A parameter is invalid, or the content is not a file or directory',
    404: `${NOT_FOUND}, the path does not exist, or the name cannot be resolved`,
    410: DENIED,
    416: 'The range is beyond the end of the file',
    500: FAILED,
    504: TIMED_OUT
  },
  handle: async (cluster, { path, form }, request) => {
    const { signal } = request
    if (path.namespace === 'ipns') await cluster.denylist.checkPath(['/ipns', path.name, ...path.segments].join('/'))
    const root = 'name' in path ? await resolveName(cluster, path, signal) : path.root
    const resolved: ContentPath = { namespace: 'ipfs', root, segments: path.segments }
    const reply = await clusterContent(cluster, resolved, form, request)
    if (!('name' in path)) return reply
    // A name may point to other content later, so the response is sent with `no-cache`.
    return {
      ...reply,
      headers: reply.headers?.map((text, i, all) => (all[i - 1] === 'Cache-Control' ? 'no-cache' : text))
    }
  }
})

async function resolveName(cluster: Cluster, { namespace, name }: NamedPath, signal: AbortSignal): Promise<CID> {
  if (namespace === 'alias') {
    const cid = await cluster.aliases.resolve(name)
    if (cid !== undefined) return cid
    const missing = /@[^:]+$/.test(name) ? 'such version' : 'replicated version yet'
    throw new ClusterError(
      'ERR_UNKNOWN_ALIAS',
      `the alias ${quote(name)} does not exist, or has no ${missing}. List the aliases with "ipfs-cluster-ctl alias ls"`
    )
  }
  try {
    return await cluster.resolve(`/ipns/${name}`, { signal })
  } catch (cause) {
    // The node has responded, so the name is at fault. A node that is down or slow causes other error codes.
    if (!(cause instanceof ClusterError) || cause.code !== 'ERR_IPFS') throw cause
    throw new ClusterError('ERR_NO_FILE', `cannot resolve /ipns/${name}: ${cause.message}`, { cause })
  }
}

/** Responds with content. Content that the cluster never pinned is a client error, and not a gateway timeout. */
async function clusterContent(
  cluster: Cluster,
  path: ContentPath,
  form: ContentForm,
  request: HttpRequest
): Promise<Reply> {
  const { signal, memory } = request
  try {
    return await contentReply(cluster.content.open(path.root, { signal, memory }), path, form, request)
  } catch (cause) {
    if (!(cause instanceof ClusterError) || cause.code !== 'ERR_CONTENT_UNAVAILABLE') throw cause
    if (!isMissingBlock(cause) && (await cluster.state.has(path.root, { signal }))) throw cause
    throw new ClusterError('ERR_NO_FILE', cause.message, { cause })
  }
}
