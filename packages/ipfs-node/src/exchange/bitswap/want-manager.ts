import type { CID } from 'multiformats/cid'
import { keyOf } from '../../store/block-store.ts'
import { STALL_TIMEOUT } from './defaults.ts'
import type { WantKind } from './message.ts'

/** A connected peer that may have blocks. */
export interface WantPeer {
  sendWant(cid: CID, kind: WantKind): void
}

/** Finds and connects further providers of a block. */
export type FindMorePeers = (cid: CID) => void

interface Want {
  readonly cid: CID
  readonly result: PromiseWithResolvers<Uint8Array>
  /** Peers that have our want in their wantlist. */
  readonly asked: Set<WantPeer>
  /** Peers that have the block, and were not asked to send it. */
  readonly providers: Set<WantPeer>
  /** Peer that was asked to send the block. */
  sender: WantPeer | undefined
  /** True if all connected peers were asked. */
  isBroadcast: boolean
  timer?: NodeJS.Timeout
}

/**
 * Chooses the peers to ask for blocks. The sender of the last block probably has the next one, too, so it is asked alone
 * at first. If it does not have it, or stalls, all peers are asked whether they have it, and one of those is asked to
 * send it.
 */
export class WantManager {
  readonly #findMorePeers: FindMorePeers
  readonly #peers = new Set<WantPeer>()
  readonly #wants = new Map<string, Want>()
  readonly #lastBlockAt = new WeakMap<WantPeer, number>()
  #lastSender: WantPeer | undefined

  /** @param findMorePeers - called for blocks that all connected peers are asked for */
  constructor(findMorePeers: FindMorePeers = () => {}) {
    this.#findMorePeers = findMorePeers
  }

  wantlist(): CID[] {
    return [...this.#wants.values()].map(({ cid }) => cid)
  }

  /** Requests a block until the signal aborts. There must be one request for it at a time. */
  async request(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    signal.throwIfAborted()
    const result = Promise.withResolvers<Uint8Array>()
    const want: Want = {
      cid,
      result,
      asked: new Set(),
      providers: new Set(),
      sender: undefined,
      isBroadcast: false
    }
    const onAbort = (): void => {
      this.#end(want)
      result.reject(signal.reason)
    }
    signal.addEventListener('abort', onAbort, { once: true })
    this.#wants.set(keyOf(cid.multihash.bytes), want)
    this.#askNext(want)
    try {
      return await result.promise
    } finally {
      signal.removeEventListener('abort', onAbort)
    }
  }

  onConnect(peer: WantPeer): void {
    this.#peers.add(peer)
    for (const want of this.#wants.values()) if (want.isBroadcast) this.#askPresence(want, peer)
  }

  onDisconnect(peer: WantPeer): void {
    this.#peers.delete(peer)
    if (this.#lastSender === peer) this.#lastSender = undefined
    for (const want of this.#wants.values()) {
      want.asked.delete(peer)
      want.providers.delete(peer)
      if (want.sender === peer) this.#askNext(want)
    }
  }

  onPresence(peer: WantPeer, key: string, have: boolean): void {
    const want = this.#wants.get(key)
    if (want?.asked.has(peer) !== true) return
    if (!have) {
      want.providers.delete(peer)
      if (want.sender === peer) this.#askNext(want)
    } else if (want.sender === undefined) this.#askBlock(want, peer)
    else if (want.sender !== peer) want.providers.add(peer)
  }

  /** True if no block is wanted. */
  get isEmpty(): boolean {
    return this.#wants.size === 0
  }

  /** Call with a received block and the key of its multihash, computed from the bytes. */
  onBlock(peer: WantPeer, key: string, bytes: Uint8Array): void {
    const want = this.#wants.get(key)
    if (want === undefined) return
    this.#lastBlockAt.set(peer, performance.now())
    if (this.#peers.has(peer)) this.#lastSender = peer
    want.asked.delete(peer)
    this.#end(want)
    want.result.resolve(bytes)
  }

  #end(want: Want): void {
    clearTimeout(want.timer)
    this.#wants.delete(keyOf(want.cid.multihash.bytes))
    for (const peer of want.asked) peer.sendWant(want.cid, 'cancel')
  }

  #askNext(want: Want): void {
    want.sender = undefined
    const [provider] = want.providers
    const next = provider ?? (want.asked.size === 0 ? this.#preferredPeer() : undefined)
    if (next !== undefined) this.#askBlock(want, next)
    else if (!want.isBroadcast) this.#askAll(want)
  }

  /** Sender of the last block, or the only peer. */
  #preferredPeer(): WantPeer | undefined {
    const [only] = this.#peers
    return this.#lastSender ?? (this.#peers.size === 1 ? only : undefined)
  }

  #askAll(want: Want): void {
    want.isBroadcast = true
    for (const peer of this.#peers) this.#askPresence(want, peer)
    this.#findMorePeers(want.cid)
  }

  #askPresence(want: Want, peer: WantPeer): void {
    if (want.asked.has(peer)) return
    want.asked.add(peer)
    peer.sendWant(want.cid, 'have')
  }

  #askBlock(want: Want, peer: WantPeer): void {
    want.providers.delete(peer)
    want.asked.add(peer)
    want.sender = peer
    peer.sendWant(want.cid, 'block')
    this.#watch(want, peer)
  }

  /** Asks another peer if the sender stalls. It does not as long as it sends other blocks. */
  #watch(want: Want, sender: WantPeer): void {
    clearTimeout(want.timer)
    want.timer = setTimeout(() => {
      if (want.sender !== sender) return
      const isActive = performance.now() - (this.#lastBlockAt.get(sender) ?? 0) < STALL_TIMEOUT
      if (isActive) this.#watch(want, sender)
      else this.#askNext(want)
    }, STALL_TIMEOUT)
    want.timer.unref()
  }
}
