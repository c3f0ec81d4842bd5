import type { IncomingMessage, ServerResponse } from 'node:http'
import { listDirectory, readFile, readStart, resolve, unixfsNode, writeCar, writeTar } from '@ipfs-cluster/dag/read'
import type { ReadOptions, UnixfsNode } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { NoLinkError } from '../errors.ts'
import { writeAll } from '../http/write.ts'
import type { NodeComponents } from '../components.ts'
import { isKnownTag, requestedRange } from './conditions.ts'
import { contentType } from './content-type.ts'
import { LISTING_TAIL, listingHead, listingRow } from './listing.ts'
import type { ByteRange } from './range.ts'

const RAW_TYPE = 'application/vnd.ipld.raw'
const CAR_TYPE = 'application/vnd.ipld.car'
const TAR_TYPE = 'application/x-tar'
/** `Cache-Control` of content under `/ipfs/`. */
const IMMUTABLE = 'public, max-age=29030400, immutable'
/** `Cache-Control` of directory listings, whose HTML may change with a new version. */
const LISTING_CACHE = 'public, max-age=604800, stale-while-revalidate=2678400'
const LISTING_VERSION = 1
/** `Cache-Control` of content under `/ipns/`. */
const MUTABLE = 'public, max-age=60'

/** A request whose path is resolved. */
export interface GatewayRequest {
  node: NodeComponents
  request: IncomingMessage
  response: ServerResponse
  url: URL
  /** Decoded path of the request. */
  path: string
  /** First CID of the path. */
  root: CID
  /** CID that the path refers to. */
  cid: CID
  /** True if the path starts with a name, whose content may change. */
  isMutable: boolean
}

/** Options of reads: the first ones have a deadline, the others only end if the client disconnects. */
export interface GatewayReads {
  first: ReadOptions
  rest: ReadOptions
}

/** Response of the gateway, in the format that the client requests. */
export class GatewayResponse {
  readonly #request: GatewayRequest
  readonly #isHead: boolean

  constructor(request: GatewayRequest) {
    this.#request = request
    this.#isHead = request.request.method === 'HEAD'
  }

  async send(reads: GatewayReads): Promise<void> {
    const format = this.#format()
    if (format === 'raw') return this.#sendRaw(reads)
    if (format === 'car') return this.#sendCar(reads)
    if (format === 'tar') return this.#sendTar(reads)
    const { node, cid } = this.#request
    const content = await unixfsNode(node.blocks, cid, reads.first)
    if (content.type === 'directory') return this.#sendDirectory(content, reads)
    return this.#sendFile(content, this.#request.path, reads)
  }

  #format(): 'raw' | 'car' | 'tar' | undefined {
    const { url, request } = this.#request
    const asked = url.searchParams.get('format')
    const accept = request.headers.accept ?? ''
    if (asked === 'raw' || (asked === null && accept.includes(RAW_TYPE))) return 'raw'
    if (asked === 'car' || (asked === null && accept.includes(CAR_TYPE))) return 'car'
    if (asked === 'tar' || (asked === null && accept.includes(TAR_TYPE))) return 'tar'
    return undefined
  }

  async #sendRaw(reads: GatewayReads): Promise<void> {
    const { node, cid } = this.#request
    const bytes = await node.blocks.get(cid, reads.first)
    if (this.#isNotModified(`"${cid.toString()}.raw"`)) return
    this.#head(200, {
      'Content-Type': RAW_TYPE,
      'Content-Length': bytes.length,
      'Content-Disposition': `attachment; filename="${cid.toString()}.bin"`,
      'Cache-Control': this.#cached(IMMUTABLE)
    })
    await this.#body(once(bytes))
  }

  async #sendCar(reads: GatewayReads): Promise<void> {
    const { node, cid } = this.#request
    await node.blocks.get(cid, reads.first)
    // A weak ETag, as the order of the blocks may change with a new version.
    if (this.#isNotModified(`W/"${cid.toString()}.car"`)) return
    this.#head(200, {
      'Content-Type': `${CAR_TYPE}; version=1; order=dfs; dups=n`,
      'Content-Disposition': `attachment; filename="${cid.toString()}.car"`,
      'Cache-Control': this.#cached(IMMUTABLE),
      'Accept-Ranges': 'none'
    })
    await this.#body(writeCar(node.blocks, cid, reads.rest))
  }

  async #sendTar(reads: GatewayReads): Promise<void> {
    const { node, cid } = this.#request
    const content = await unixfsNode(node.blocks, cid, reads.first)
    const name = cid.toString()
    // A weak ETag, as files without a modification time get that of the request.
    if (this.#isNotModified(`W/"${name}.x-tar"`)) return
    this.#head(200, {
      'Content-Type': TAR_TYPE,
      'Content-Disposition': `attachment; filename="${name}.tar"`,
      'Cache-Control': this.#cached(IMMUTABLE),
      'Accept-Ranges': 'none'
    })
    await this.#body(writeTar(node.blocks, content, name, reads.rest))
  }

  async #sendDirectory(directory: UnixfsNode & { type: 'directory' }, reads: GatewayReads): Promise<void> {
    const { node, url, path, cid, response } = this.#request
    if (!url.pathname.endsWith('/')) {
      // After two slashes, a browser would expect the name of another host.
      response.writeHead(302, { Location: `${url.pathname.replace(/^\/+/, '/')}/${url.search}` })
      response.end()
      return
    }
    const index = await this.#index(reads)
    if (index !== undefined) return this.#sendFile(index, 'index.html', reads)
    if (this.#isNotModified(`"DirIndex-${LISTING_VERSION}_CID-${cid.toString()}"`)) return
    this.#head(200, { 'Content-Type': 'text/html; charset=utf-8', 'Cache-Control': this.#cached(LISTING_CACHE) })
    await this.#body(
      (async function* () {
        yield Buffer.from(listingHead(path))
        for await (const entry of listDirectory(node.blocks, directory, reads.rest))
          yield Buffer.from(listingRow(entry))
        yield Buffer.from(LISTING_TAIL)
      })()
    )
  }

  /** @returns undefined if the directory has no `index.html` */
  async #index(reads: GatewayReads): Promise<UnixfsNode | undefined> {
    const { node, cid } = this.#request
    try {
      const found = await resolve(node.blocks, { namespace: 'ipfs', root: cid, segments: ['index.html'] }, reads.first)
      return await unixfsNode(node.blocks, found.cid, reads.first)
    } catch (err) {
      if (err instanceof NoLinkError) return undefined
      throw err
    }
  }

  async #sendFile(file: UnixfsNode, name: string, reads: GatewayReads): Promise<void> {
    if (file.type === 'symlink') return this.#sendSymlink(file.target)
    if (file.type === 'directory') throw new Error('expected a file, but found a directory')
    const { node, response } = this.#request
    if (this.#isNotModified(`"${file.cid.toString()}"`)) return
    response.setHeader('Accept-Ranges', 'bytes')
    const range = this.#range(file)
    const first = range?.first ?? 0
    const length = (range?.last ?? file.size - 1) - first + 1
    this.#head(range === undefined ? 200 : 206, {
      'Content-Type': contentType(name, await readStart(node.blocks, file, reads.first)),
      'Content-Length': length,
      'Cache-Control': this.#cached(IMMUTABLE),
      ...(range === undefined ? {} : { 'Content-Range': `bytes ${range.first}-${range.last}/${file.size}` })
    })
    await this.#body(readFile(node.blocks, file, { ...reads.rest, offset: first, length }))
  }

  async #sendSymlink(target: string): Promise<void> {
    this.#head(200, { 'Content-Type': 'inode/symlink', 'Cache-Control': this.#cached(IMMUTABLE) })
    await this.#body(once(Buffer.from(target)))
  }

  #range(file: UnixfsNode & { type: 'file' }): ByteRange | undefined {
    const { request, response } = this.#request
    try {
      return requestedRange(request.headers, `"${file.cid.toString()}"`, file.size)
    } catch (err) {
      response.setHeader('Content-Range', `bytes */${file.size}`)
      throw err
    }
  }

  /** Value of `Cache-Control`. */
  #cached(immutable: string): string {
    return this.#request.isMutable ? MUTABLE : immutable
  }

  /** Sets the ETag. If the client has this version, also sends the response. */
  #isNotModified(tag: string): boolean {
    const { request, response } = this.#request
    response.setHeader('ETag', tag)
    if (!isKnownTag(request.headers, tag)) return false
    this.#head(304, { 'Cache-Control': this.#cached(IMMUTABLE) })
    response.end()
    return true
  }

  #head(status: number, headers: Record<string, string | number>): void {
    const { response, path, root } = this.#request
    response.writeHead(status, {
      'Access-Control-Allow-Origin': '*',
      'Access-Control-Allow-Methods': 'GET, HEAD',
      'Access-Control-Expose-Headers': 'Content-Range, ETag, X-Ipfs-Path, X-Ipfs-Roots',
      'X-Content-Type-Options': 'nosniff',
      'X-Ipfs-Path': encodeURI(path),
      'X-Ipfs-Roots': root.toString(),
      ...headers
    })
  }

  async #body(content: AsyncIterable<Uint8Array>): Promise<void> {
    const { response } = this.#request
    if (!this.#isHead) await writeAll(response, content)
    response.end()
  }
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
