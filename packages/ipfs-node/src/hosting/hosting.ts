import { isLocalAddress } from '@ipfs-cluster/api'
import { IDENTITY } from '@ipfs-cluster/dag'
import { parsePath } from '@ipfs-cluster/dag/read'
import type { BlockReader } from '@ipfs-cluster/dag/read'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { NotServedError } from '../gateway/errors.ts'
import type { Admission, AdmissionRequest, GatewayInit, Provider } from '../gateway/interface.ts'
import { isDomain } from '../names/ipns.ts'
import type { Pins } from '../pins/pins.ts'
import { localCatalog, scopeOf } from './catalog.ts'
import { failLookup } from './errors.ts'
import type { Catalog, HostingInit, HostingProblems } from './interface.ts'
import { PinnedLinks } from './pinned-links.ts'
import type { PinnedLinksComponents } from './pinned-links.ts'
import { SingleBlocks } from './single-blocks.ts'
import type { SingleBlocksComponents } from './single-blocks.ts'

export interface HostingComponents extends SingleBlocksComponents, Omit<PinnedLinksComponents, 'catalog'> {
  blocks: SingleBlocksComponents['blocks'] & PinnedLinksComponents['blocks']
  /** The identity to report in routing responses. */
  provider: Provider
  pins: Pick<Pins, 'find'>
  log: (message: string) => void
}

const ALIAS = 'alias:'

/**
 * Decides which content the gateway serves, and on which hosts. See docs/dev/decisions/0064-gateway-specifications.md.
 */
export class Hosting {
  readonly #components: HostingComponents
  readonly #init: HostingInit
  readonly #catalog: Catalog
  readonly #hosts: ReadonlyMap<string, string>
  readonly #isPublic: boolean
  readonly #links: PinnedLinks
  readonly #singleBlocks: SingleBlocks
  /**
   * CIDs that aliases resolved to a moment ago. Aliases and pins replicate separately, so a lookup in the pinset could
   * fail a request during a deployment.
   */
  readonly #aliased = new LRUCache<string, true>({ max: 4096, ttl: 1000 })
  #loggedProblem: string | undefined

  /** @param address - multiaddr of the gateway; empty if it is disabled */
  constructor(components: HostingComponents, address: string, init: HostingInit = {}) {
    this.#components = components
    this.#init = init
    this.#catalog = init.catalog ?? localCatalog(components.pins)
    this.#hosts = new Map(Object.entries(init.hosts ?? {}))
    this.#isPublic = address !== '' && (this.#hosts.size > 0 || !isLoopbackOnly(address))
    this.#links = new PinnedLinks({ ...components, catalog: this.#catalog })
    this.#singleBlocks = new SingleBlocks(components)
  }

  /** Options and hooks for the HTTP server. */
  get gatewayInit(): GatewayInit {
    return {
      ...this.#init,
      site: (host) => this.#site(host),
      admit: (request) => this.#admit(request),
      providerOf: (cid) => this.#providerOf(cid)
    }
  }

  /**
   * Returns the current problems. Also logs the hosts without content when they change, because health checks name only
   * the peer.
   */
  async problems(): Promise<HostingProblems> {
    const found = await Promise.all(
      Array.from(this.#hosts, async ([host, target]) => {
        const problem = await this.#targetProblem(target).catch(() => 'cannot be looked up')
        return problem === undefined ? [] : [`the gateway cannot serve ${host}: ${target} ${problem}`]
      })
    )
    const missingSite = found.flat().join('; ') || undefined
    if (missingSite !== undefined && missingSite !== this.#loggedProblem) this.#components.log(missingSite)
    this.#loggedProblem = missingSite
    const isOpen = this.#isPublic && this.#init.serve === 'any'
    return { missingSite, openGateway: isOpen ? 'the gateway fetches any CID for anyone who can connect' : undefined }
  }

  async #targetProblem(target: string): Promise<string | undefined> {
    if (target.startsWith(ALIAS)) {
      const cid = await this.#catalog.resolveAlias(target.slice(ALIAS.length))
      return cid === undefined ? 'does not exist or has no current version' : undefined
    }
    if (this.#init.serve === 'any' || !target.startsWith('/ipfs/')) return undefined
    return (await scopeOf(this.#catalog, parsePath(target).root)) === 'none' ? 'is not pinned' : undefined
  }

  async #site(host: string): Promise<string | undefined> {
    const target = this.#hosts.get(host)
    if (target?.startsWith(ALIAS) !== true) return target
    const cid = await this.#catalog.resolveAlias(target.slice(ALIAS.length)).catch(failLookup)
    if (cid === undefined) throw new NotServedError(`no site has been deployed for ${host}`)
    this.#aliased.set(cid.toString(), true)
    return `/ipfs/${cid.toString()}`
  }

  async #admit(request: AdmissionRequest): Promise<Admission> {
    if (!this.#isRestricted(request)) return {}
    const { root, via, format, segments } = request
    if (root.namespace === 'ipns') {
      // Without this check, clients could cause any number of DNS queries and DHT lookups.
      if (via !== 'site' && !(await this.#publishes(root.name)))
        throw new NotServedError('outside names are not resolved')
      return {}
    }
    const { cid } = root
    if (via === 'site' && this.#aliased.has(cid.toString())) return { blocks: this.#links.below(cid) }
    // The empty inline CID is the probe of the trustless gateway specification. Other inline CIDs could contain any
    // page or link.
    if (cid.multihash.code === IDENTITY && cid.multihash.size === 0) return {}
    const blocks = await this.#pinnedBlocks(cid)
    if (blocks !== undefined) return { blocks }
    if (via !== 'site' && format === 'raw' && segments.length === 0)
      return { blocks: onlyBlock(cid, this.#singleBlocks) }
    throw new NotServedError(`${cid.toString()} is not pinned`)
  }

  async #publishes(name: string): Promise<boolean> {
    return !isDomain(name) && (await this.#catalog.ipnsRecord?.(name).catch(failLookup)) !== undefined
  }

  /** @returns a reader of the pinned blocks at and below a CID; undefined if the CID belongs to no known pin */
  async #pinnedBlocks(cid: CID): Promise<BlockReader | undefined> {
    const scope = await scopeOf(this.#catalog, cid)
    const root = scope === 'dag' ? cid : await this.#links.rootOf(cid)
    if (root !== undefined) return this.#links.below(root)
    return scope === 'block' ? onlyBlock(cid, this.#components.blocks) : undefined
  }

  /** Even an unrestricted gateway advertises only pins, and not content that it caches or could fetch. */
  async #providerOf(cid: CID): Promise<Provider | undefined> {
    return (await this.#pinnedBlocks(cid)) && this.#components.provider
  }

  #isRestricted({ headers }: AdmissionRequest): boolean {
    const { serve = 'auto' } = this.#init
    if (serve !== 'auto') return serve === 'pinned'
    return this.#isPublic || headers.forwarded !== undefined || headers['x-forwarded-for'] !== undefined
  }
}

function onlyBlock(allowed: CID, blocks: BlockReader): BlockReader {
  return {
    async get(cid, options) {
      if (!cid.toV1().equals(allowed.toV1()))
        throw new NotServedError(`the blocks below ${allowed.toString()} are not pinned`)
      return blocks.get(cid, options)
    }
  }
}

function isLoopbackOnly(address: string): boolean {
  try {
    return isLocalAddress(address)
  } catch {
    // `listen` reports the invalid address later.
    return false
  }
}
