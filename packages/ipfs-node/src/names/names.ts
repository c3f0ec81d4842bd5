import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@libp2p/interface'
import { resolveDnslink } from './dnslink.ts'
import type { ResolveTxt } from './dnslink.ts'
import { NameError, NOT_ONLINE } from './errors.ts'
import { canonicalName, DEFAULT_TTL, isDomain, readIpnsRecord } from './ipns.ts'
import type { GetRecord, NameValue } from './ipns.ts'
import { NameCache } from './name-cache.ts'
import type { StaticNames } from './static-names.ts'

export interface NamesComponents {
  /** Resolves DNS TXT records; absent unless the node is online. */
  resolveTxt?: ResolveTxt
  /** Reads DHT records; absent unless the node is online. */
  getRecord?: GetRecord
  /** See `Catalog.ipnsRecord`. */
  ownRecord?: ((name: string) => Promise<Uint8Array | undefined>) | undefined
}

export interface LookupOptions extends AbortOptions {
  /** Called before each name is read, with its canonical form and the path below it. */
  onName?(name: string, segments: string[]): void
}

/** Maximum number of names that refer to other names. */
const MAX_DEPTH = 32
/** Milliseconds to resolve a path, like Kubo's `dht-timeout`. */
const TIMEOUT = 60_000

/** Resolves `/ipns/` paths, of domains with a DNSLink and of IPNS names. */
export class Names {
  readonly #components: NamesComponents
  readonly #static: ReadonlyMap<string, string | Uint8Array>
  readonly #cache = new NameCache((name) => withTimeout({}, (options) => this.#read(name, options)))

  constructor(components: NamesComponents, staticNames: StaticNames = {}) {
    this.#components = components
    this.#static = new Map(Object.entries(staticNames).map(([name, value]) => [canonicalName(name), value]))
  }

  /**
   * Resolves a path under `/ipns/` to one under `/ipfs/`, without the cache. Other paths are returned unchanged.
   *
   * @throws KuboError if the path is invalid, or a name cannot be resolved
   */
  async resolve(path: string, options: AbortOptions = {}): Promise<string> {
    const value = await withTimeout(options, (limited) =>
      follow(path, async (name) => (await this.#readOwn(name)) ?? this.#read(name, limited), limited)
    )
    return value.path
  }

  /** Like {@link resolve}, with the cache. @returns the shortest TTL of all names on the way */
  async lookup(path: string, options: LookupOptions = {}): Promise<NameValue> {
    return follow(path, (name) => this.get(name, options), options)
  }

  /**
   * Reads one name with the cache, and does not follow its value.
   *
   * @throws KuboError if the name is invalid or cannot be resolved
   */
  async get(name: string, options: AbortOptions = {}): Promise<NameValue> {
    const canonical = canonicalName(name)
    return (await this.#readOwn(canonical)) ?? abortable(this.#cache.get(canonical), options)
  }

  /** Reads a name that the cluster publishes. It bypasses the cache, so that a deployment takes effect at once. */
  async #readOwn(name: string): Promise<NameValue | undefined> {
    // Errors are ignored, because names that the cluster does not publish must not depend on the peer.
    const record = isDomain(name) ? undefined : await this.#components.ownRecord?.(name).catch(() => undefined)
    return record && readIpnsRecord(name, async () => record)
  }

  async #read(name: string, options: AbortOptions): Promise<NameValue> {
    const value = this.#static.get(name)
    if (typeof value === 'string') return { path: value, ttl: DEFAULT_TTL }
    if (value !== undefined) return readIpnsRecord(name, async () => value, options)
    const { resolveTxt, getRecord } = this.#components
    if (resolveTxt === undefined || getRecord === undefined) throw new NameError('missing', NOT_ONLINE)
    if (!isDomain(name)) return readIpnsRecord(name, getRecord, options)
    return { path: await resolveDnslink(name, resolveTxt, options), ttl: DEFAULT_TTL }
  }
}

async function follow(
  start: string,
  read: (name: string) => Promise<NameValue>,
  options: LookupOptions
): Promise<NameValue> {
  let path = start
  let ttl = Infinity
  for (let depth = 0; depth < MAX_DEPTH; depth++) {
    const [, text, rest = ''] = /^\/ipns\/([^/]+)(\/.*)?$/.exec(path) ?? []
    if (text === undefined) return { path, ttl }
    options.signal?.throwIfAborted()
    const name = canonicalName(text)
    options.onName?.(name, rest.split('/').filter(Boolean))
    const value = await read(name)
    path = value.path.replace(/(?<!\/)\/+$/, '') + rest
    ttl = Math.min(ttl, value.ttl)
  }
  throw new NameError('failed', 'could not resolve name (recursion limit exceeded)')
}

async function withTimeout<T>(options: AbortOptions, run: (options: AbortOptions) => Promise<T>): Promise<T> {
  try {
    return await withDeadline(TIMEOUT, options.signal, (signal) => run({ signal }))
  } catch (cause) {
    options.signal?.throwIfAborted()
    if (!(cause instanceof DOMException && cause.name === 'TimeoutError')) throw cause
    throw new NameError('timeout', `could not resolve name: no response within ${TIMEOUT / 1000} s`, { cause })
  }
}
