import { withDeadline } from '@ipfs-cluster/runtime'
import type { Libp2p, PeerId, PeerInfo } from '@libp2p/interface'
import { Queue } from '@libp2p/utils'
import type { CID } from 'multiformats/cid'
import { keyOf } from '../store/block-store.ts'
import { MAX_PROVIDERS, MAX_SEARCHES, SEARCH_TIMEOUT } from './defaults.ts'
import { dialReason } from './dial-reason.ts'
import type { Gateways } from './gateways.ts'
import { isHttp } from './gateways.ts'
import type { Router } from './routers.ts'

export interface ProviderSearchComponents {
  libp2p: Pick<Libp2p, 'peerId' | 'dial' | 'getConnections'> & { peerStore: Pick<Libp2p['peerStore'], 'merge'> }
  routers: readonly Router[]
  gateways: Pick<Gateways, 'fetch' | 'askProven'>
}

/** Progress of one search. */
interface Outcome {
  /** The providers that were found, by peer ID. */
  readonly providers: Map<string, { readonly id: PeerId; error?: string }>
  readonly routerErrors: string[]
}

/** The searches for a block that is wanted. */
interface Wanted {
  isSearching: boolean
  /** Outcome of the last finished search, or of the first search as soon as it finds a provider. */
  outcome?: Outcome
}

/** Finds the providers of blocks on the public network, connects to them, and records why that failed. */
export class ProviderSearch {
  readonly #components: ProviderSearchComponents
  readonly #queue = new Queue({ concurrency: MAX_SEARCHES })
  readonly #wanted = new Map<string, Wanted>()

  constructor(components: ProviderSearchComponents) {
    this.#components = components
  }

  /**
   * Searches once, unless a search for the block is running. Bitswap asks the providers once they are connected.
   *
   * @param signal - aborts when the block is no longer wanted
   * @param onBlock - receives the verified block if an HTTP gateway sends it
   */
  async search(cid: CID, signal: AbortSignal, onBlock: (bytes: Uint8Array) => void): Promise<void> {
    signal.throwIfAborted()
    const key = keyOf(cid.multihash.bytes)
    const wanted = this.#wanted.get(key) ?? { isSearching: false }
    if (wanted.isSearching) return
    if (!this.#wanted.has(key)) signal.addEventListener('abort', () => this.#wanted.delete(key), { once: true })
    this.#wanted.set(key, wanted)
    wanted.isSearching = true
    try {
      if (await this.#components.gateways.askProven(cid, signal, onBlock)) return
      const run = (limited: AbortSignal): Promise<void> => this.#run(cid, wanted, limited, onBlock)
      await this.#queue.add(() => withDeadline(SEARCH_TIMEOUT, signal, run), { signal })
    } finally {
      wanted.isSearching = false
    }
  }

  /** Explains why a wanted block has not arrived. */
  explain(cid: CID): string {
    const { outcome } = this.#wanted.get(keyOf(cid.multihash.bytes)) ?? {}
    if (outcome === undefined) return 'searching for providers'
    const providers = [...outcome.providers.values()]
    const [first] = providers
    if (first === undefined) return ['no provider found', ...outcome.routerErrors].join('; ')
    const connections = providers.flatMap(({ id }) => this.#components.libp2p.getConnections(id))
    if (connections.some(({ limits }) => limits === undefined))
      return 'a provider is connected, but has not sent the block'
    if (connections.length > 0)
      return 'providers found, but dialing failed: they are reachable only through a relay (NAT on both sides)'
    const failed = providers.find(({ error }) => error !== undefined)
    if (failed === undefined) return 'providers found, dialing them'
    return `providers found, but dialing failed (${providers.length} tried): ${failed.id.toString()}: ${failed.error}`
  }

  async #run(cid: CID, wanted: Wanted, signal: AbortSignal, onBlock: (bytes: Uint8Array) => void): Promise<void> {
    const outcome: Outcome = { providers: new Map(), routerErrors: [] }
    const attempts: Promise<void>[] = []
    const onProvider = (provider: PeerInfo): void => {
      if (provider.id.equals(this.#components.libp2p.peerId)) return
      const entry = outcome.providers.get(provider.id.toString()) ?? { id: provider.id }
      outcome.providers.set(provider.id.toString(), entry)
      wanted.outcome ??= outcome
      const onError = (err: unknown): void => {
        entry.error = dialReason(err)
      }
      attempts.push(this.#use(provider, cid, signal, onBlock).catch(onError))
    }
    const ask = async (router: Router): Promise<void> => {
      let found = 0
      try {
        for await (const provider of router.findProviders(cid, { signal })) {
          onProvider(provider)
          if (++found === MAX_PROVIDERS) break
        }
      } catch (err) {
        outcome.routerErrors.push(`${router.name} failed: ${signal.aborted ? 'timeout' : dialReason(err)}`)
      }
    }
    await Promise.all(this.#components.routers.map(ask))
    await Promise.all(attempts)
    wanted.outcome = outcome
  }

  async #use(provider: PeerInfo, cid: CID, signal: AbortSignal, onBlock: (bytes: Uint8Array) => void): Promise<void> {
    const { libp2p, gateways } = this.#components
    const { id, multiaddrs } = provider
    const dialable = multiaddrs.filter((address) => !isHttp(address))
    const hasGateway = dialable.length < multiaddrs.length
    const attempts: Promise<unknown>[] = hasGateway ? [gateways.fetch(provider, cid, signal).then(onBlock)] : []
    // A provider whose record lists no address is dialed too, because libp2p looks up its addresses.
    if (dialable.length > 0 || !hasGateway) {
      attempts.push(libp2p.peerStore.merge(id, { multiaddrs: dialable }).then(() => libp2p.dial(id, { signal })))
    }
    await Promise.any(attempts)
  }
}
