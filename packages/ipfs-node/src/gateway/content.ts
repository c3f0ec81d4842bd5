import { LIMITS } from '@ipfs-cluster/api'
import { DAG_PB } from '@ipfs-cluster/dag'
import { parsePath, resolve } from '@ipfs-cluster/dag/read'
import type { BlockReader, ContentPath, ReadOptions, Resolved } from '@ipfs-cluster/dag/read'
import type { Denylist } from '@ipfs-cluster/denylist'
import type { CID } from 'multiformats/cid'
import { DeniedError, NoLinkError } from '../errors.ts'
import { NameError, NOT_ONLINE } from '../names/errors.ts'
import type { Names } from '../names/names.ts'
import type { RequestContext, Route } from './context.ts'
import { GatewayError } from './errors.ts'
import type { Admission, ContentRoot } from './interface.ts'
import type { Reply } from './reply.ts'
import { encodePath, isOnlyIfCached } from './request.ts'
import type { GatewayRequest } from './request.ts'

/** Values of `Cache-Control` for content, and for generated pages, whose HTML may change with a new version. */
interface CacheControl {
  content: string
  page: string
}

const IMMUTABLE: CacheControl = {
  content: 'public, max-age=29030400, immutable',
  page: 'public, max-age=604800, stale-while-revalidate=2678400'
}

/** A path that leads to the start of the content. */
interface Origin {
  root: ContentRoot
  segments: readonly string[]
}

/** The last block of a path. */
export interface Entry extends Resolved {
  bytes: Uint8Array
  /** Path below the prefix of the route. */
  segments: readonly string[]
  /** CIDs of the prefix and of each segment. */
  roots: CID[]
  /** Blocks that were read to resolve the path, in their order. */
  proof: CID[]
}

interface ContentInit {
  start: ContentPath
  origins: Origin[]
  blocks: BlockReader
  cacheControl: CacheControl
}

type CachingReader = Required<Pick<BlockReader, 'get' | 'getCached'>>

/** The content of an admitted request, whose names are resolved. The denylist is applied to each path and block. */
export class Content {
  readonly route: Route
  readonly blocks: CachingReader
  readonly read: ReadOptions
  readonly cacheControl: CacheControl
  readonly #denylist: Denylist
  readonly #start: ContentPath
  readonly #origins: readonly Origin[]

  private constructor({ node, request, signal, onProgress, memory }: RequestContext, route: Route, init: ContentInit) {
    this.route = route
    this.blocks = observed(init.blocks, (cid) => assertAllowed(node.denylist, { namespace: 'ipfs', cid }, []))
    this.read = { signal, memory, onBacklogProgress: onProgress, offline: isOnlyIfCached(request.headers) }
    this.cacheControl = init.cacheControl
    this.#denylist = node.denylist
    this.#start = init.start
    this.#origins = init.origins
  }

  /**
   * @throws GatewayError if the request is refused, DeniedError if the content is denied, NameError if a name cannot be
   *   resolved
   */
  static async admit(context: RequestContext, route: Route): Promise<Content> {
    const { start, origins, ttl } = await resolveNames(context, route)
    const root = { namespace: 'ipfs', cid: start.root } as const
    const origin = { root, segments: start.segments }
    const { blocks = context.node.blocks } = await admit(context, route, origin)
    const cacheControl = cacheControlOf(route, ttl)
    return new Content(context, route, { start, origins: [...origins, origin], blocks, cacheControl })
  }

  /** Resolves a path below the prefix of the route. @throws NoLinkError if it does not exist */
  async open(segments: readonly string[]): Promise<Entry> {
    const path = { ...this.#start, segments: [...this.#start.segments, ...segments] }
    if (path.segments.length > LIMITS.gatewaySegments)
      throw new GatewayError(414, `the path has more than ${LIMITS.gatewaySegments} segments`)
    this.assertAllowed(segments)
    const proof: CID[] = []
    let roots = [path.root]
    const onLink = ({ cid, remainder }: Resolved): void => {
      // Without this check, a new parent directory would bypass the rules for paths.
      assertAllowed(this.#denylist, { namespace: 'ipfs', cid }, remainder)
      roots = remainder.length >= segments.length ? [cid] : [...roots, cid]
    }
    const recording = observed(this.blocks, (cid) => proof.push(cid))
    const { cid, remainder } = await resolve(recording, path, { ...this.read, onLink })
    // The cache lets many visitors of one file share its root block, instead of reading and hashing it for each.
    const bytes = await this.blocks[cid.code === DAG_PB ? 'getCached' : 'get'](cid, this.read)
    this.read.memory?.charge(bytes.length)
    return { cid, remainder, segments, roots, proof, bytes }
  }

  /** Like {@link open}. @returns undefined if the path does not exist */
  async find(segments: readonly string[]): Promise<Entry | undefined> {
    try {
      return await this.open(segments)
    } catch (err) {
      if (err instanceof NoLinkError) return undefined
      throw err
    }
  }

  /** @throws DeniedError if a path is denied below the root CID or one of its names */
  assertAllowed(segments: readonly string[]): void {
    for (const origin of this.#origins) assertAllowed(this.#denylist, origin.root, [...origin.segments, ...segments])
  }

  /** Adds the headers that are common to all replies with content. */
  describe({ pathname }: GatewayRequest, { roots }: Entry, reply: Reply): Reply {
    const { prefix, segments } = this.route
    const headers = {
      'Cache-Control': this.cacheControl.content,
      'X-Ipfs-Path': encodePath([...prefix, ...segments]) + (pathname.endsWith('/') ? '/' : ''),
      'X-Ipfs-Roots': roots.join(',')
    }
    return { ...reply, headers: { ...headers, ...reply.headers } }
  }
}

/** Admits a route that starts with a name. @returns the resolver */
export async function admitName(context: RequestContext, route: Route): Promise<Names> {
  await admit(context, route, { root: route.root, segments: route.prefix.slice(2) })
  if (context.node.names === undefined) throw new NameError('missing', NOT_ONLINE)
  return context.node.names
}

/** Value of `Cache-Control`. @param ttl - in milliseconds */
export function maxAge(ttl: number): string {
  return `public, max-age=${Math.max(0, Math.floor(ttl / 1000))}`
}

async function admit(
  { node, init, request, signal }: RequestContext,
  route: Route,
  origin: Origin
): Promise<Admission> {
  const { root } = origin
  const { headers, format } = request
  const segments = [...origin.segments, ...route.segments]
  // The denylist is checked first, so that denied content gets status 410 even after it is unpinned.
  if (root.namespace === 'ipfs') assertAllowed(node.denylist, root, [])
  assertAllowed(node.denylist, root, segments)
  return init.admit?.({ headers, root, segments, format, via: route.via }, { signal }) ?? {}
}

async function resolveNames(
  context: RequestContext,
  route: Route
): Promise<Pick<ContentInit, 'start' | 'origins'> & { ttl?: number }> {
  const { root } = route
  const directory = route.prefix.slice(2)
  const origins: Origin[] = []
  if (root.namespace === 'ipfs') return { start: { namespace: 'ipfs', root: root.cid, segments: directory }, origins }
  const names = await admitName(context, route)
  const { path, ttl } = await names.lookup(['/ipns', root.name, ...directory].join('/'), {
    signal: context.signal,
    onName: (name, segments) => {
      const next = { namespace: 'ipns', name } as const
      assertAllowed(context.node.denylist, next, [...segments, ...route.segments])
      origins.push({ root: next, segments })
    }
  })
  return { start: parsePath(path), origins, ttl }
}

function cacheControlOf({ via }: Route, ttl: number | undefined): CacheControl {
  if (via === 'site') return { content: 'no-cache', page: 'no-cache' }
  return ttl === undefined ? IMMUTABLE : { content: maxAge(ttl), page: maxAge(ttl) }
}

function assertAllowed(denylist: Denylist, root: ContentRoot, segments: readonly string[]): void {
  const path = segments.join('/')
  const isCid = root.namespace === 'ipfs'
  if (!(isCid ? denylist.denies(root.cid, path) : denylist.deniesName(root.name, path))) return
  throw new DeniedError(['', root.namespace, isCid ? root.cid.toString() : root.name, ...segments].join('/'))
}

/** Calls a function before each read. If it throws, the read fails. */
function observed(blocks: BlockReader, onRead: (cid: CID) => void): CachingReader {
  return {
    async get(cid, options) {
      onRead(cid)
      return blocks.get(cid, options)
    },
    async getCached(cid, options) {
      onRead(cid)
      return blocks.getCached?.(cid, options) ?? blocks.get(cid, options)
    }
  }
}
