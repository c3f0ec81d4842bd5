import type { CID } from 'multiformats/cid'
import { keyOf } from '../../store/block-store.ts'
import { HEDGE_DELAY, STALL_TIMEOUT } from '../../network/hedging.ts'
import type { Reputation } from '../../network/reputation.ts'
import type { WantKind } from './message.ts'

/** A connected peer that may have blocks. */
export interface WantPeer {
  /** Peer ID of the connection. */
  readonly id: string
  sendWant(cid: CID, kind: WantKind): void
}

/** Finds and connects further providers of a block. */
export type FindMorePeers = (cid: CID) => void

interface Want {
  readonly cid: CID
  readonly result: PromiseWithResolvers<Uint8Array>
  /** Peers to which our want was sent. */
  readonly asked: Set<WantPeer>
  /** Peers that reported that they store the block, and were not asked to send it. */
  readonly providers: Set<WantPeer>
  /** Peers that were last asked to send the block. */
  readonly senders: Set<WantPeer>
  /** Number of times that senders were chosen among the providers. */
  attempts: number
  /** True if all connected peers were asked. */
  isBroadcast: boolean
  timer?: NodeJS.Timeout
}

/**
 * Chooses the peers to ask for blocks. The sender of the last block probably stores the next one, too, so it is asked
 * alone at first. If it lacks the block or stalls, all peers get a want-have, and one of the providers is asked to send
 * the block: a trusted or proven one if possible. Any peer can claim to store a block, so other providers get little
 * time.
 */
export class WantManager {
  readonly #reputation: Reputation
  readonly #findMorePeers: FindMorePeers
  readonly #isSendingDirectly: (id: string) => boolean
  readonly #peers = new Set<WantPeer>()
  readonly #wants = new Map<string, Want>()
  readonly #lastBlockAt = new WeakMap<WantPeer, number>()
  #lastSender: WantPeer | undefined
  /** Overdue want that tests whether another peer is faster than its sender, which may be slow on purpose. */
  #probe: { want: Want; senders: WantPeer[] } | undefined

  /**
   * @param findMorePeers - called for blocks that all connected peers are asked for
   * @param isSendingDirectly - true if a peer owes us blocks of the direct protocol, behind which its responses wait
   */
  constructor(
    reputation: Reputation,
    findMorePeers: FindMorePeers = () => {},
    isSendingDirectly: (id: string) => boolean = () => false
  ) {
    this.#isSendingDirectly = isSendingDirectly
    this.#reputation = reputation
    this.#findMorePeers = findMorePeers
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
      senders: new Set(),
      attempts: 0,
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
      this.#drop(want, peer)
    }
  }

  onPresence(peer: WantPeer, key: string, have: boolean): void {
    const want = this.#wants.get(key)
    if (want?.asked.has(peer) !== true) return
    if (!have) return this.#drop(want, peer)
    if (want.senders.has(peer)) return
    want.providers.add(peer)
    const isBetter = this.#isPreferred(peer) && ![...want.senders].some((sender) => this.#isPreferred(sender))
    if (want.senders.size === 0 || isBetter) this.#askNext(want)
  }

  /** Multihash codes of the wanted blocks. */
  wantedHashes(): Set<number> {
    const codes = new Set<number>()
    for (const { cid } of this.#wants.values()) codes.add(cid.multihash.code)
    return codes
  }

  /** Call with a received block and the key of its multihash, computed from the bytes. @returns whether it is wanted */
  onBlock(peer: WantPeer, key: string, bytes: Uint8Array): boolean {
    const want = this.#wants.get(key)
    if (want === undefined) return false
    this.#reputation.onDelivered(peer.id, bytes.length)
    this.#lastBlockAt.set(peer, performance.now())
    if (this.#peers.has(peer) && this.#isPreferred(peer)) this.#lastSender = peer
    const overtaken = this.#probe?.want === want ? this.#probe.senders.filter((sender) => sender !== peer) : []
    want.asked.delete(peer)
    this.#end(want)
    want.result.resolve(bytes)
    for (const sender of overtaken) {
      this.#reputation.demote(sender.id)
      if (!this.#isPreferred(sender)) for (const other of this.#wants.values()) this.#drop(other, sender)
    }
    return true
  }

  #isPreferred({ id }: WantPeer): boolean {
    return this.#reputation.isPreferred(id)
  }

  #end(want: Want): void {
    clearTimeout(want.timer)
    if (this.#probe?.want === want) this.#probe = undefined
    this.#wants.delete(keyOf(want.cid.multihash.bytes))
    for (const peer of want.asked) peer.sendWant(want.cid, 'cancel')
  }

  /** Removes a peer from the providers and senders of a block. */
  #drop(want: Want, peer: WantPeer): void {
    want.providers.delete(peer)
    if (want.senders.delete(peer) && want.senders.size === 0) this.#askNext(want)
  }

  /** Asks the next peers for a block. Former senders keep the want, and may still send the block. */
  #askNext(want: Want): void {
    clearTimeout(want.timer)
    want.senders.clear()
    const next = want.asked.size === 0 ? this.#likelySenders() : this.#bestProviders(want)
    for (const peer of next) {
      want.providers.delete(peer)
      want.asked.add(peer)
      want.senders.add(peer)
      peer.sendWant(want.cid, 'block')
    }
    if (next.length > 0) this.#watch(want, false)
    else if (!want.isBroadcast) this.#askAll(want)
  }

  /** Sender of the last block, or the only peer. */
  #likelySenders(): WantPeer[] {
    if (this.#lastSender !== undefined && this.#isPreferred(this.#lastSender)) return [this.#lastSender]
    return this.#peers.size === 1 ? [...this.#peers] : []
  }

  /**
   * Chooses the providers to ask. Their number grows with each attempt, so that many false ones cause only a short
   * delay.
   */
  #bestProviders(want: Want): WantPeer[] {
    const reputation = this.#reputation
    const order = ({ id }: WantPeer): number => {
      if (reputation.isPreferred(id)) return 0
      return reputation.isDemoted(id) ? 2 : 1
    }
    const sorted = [...want.providers].sort(
      (a, b) => order(a) - order(b) || reputation.rankOf(b.id) - reputation.rankOf(a.id)
    )
    if (sorted.length === 0) return []
    if (want.attempts++ === 0) return sorted.slice(0, 1)
    let budget = 2 ** (want.attempts - 2)
    return sorted.filter(({ id }) => {
      budget -= reputation.hedgeCost(id)
      return budget >= 0
    })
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

  /** Asks other peers if the senders stall. A sender that delivers other blocks does not count as stalled. */
  #watch(want: Want, isOverdue: boolean): void {
    const mayTakeLong = [...want.senders].some(({ id }) => this.#reputation.isProven(id)) || this.#peers.size === 1
    const onTimeout = (): void => {
      const senders = [...want.senders]
      const isActive = (peer: WantPeer): boolean =>
        performance.now() - (this.#lastBlockAt.get(peer) ?? -Infinity) < STALL_TIMEOUT
      if (senders.some(isActive)) {
        if (!isOverdue || this.#probe !== undefined) return this.#watch(want, true)
        this.#probe = { want, senders }
      } else if (mayTakeLong) {
        for (const { id } of senders) if (!this.#isSendingDirectly(id)) this.#reputation.demote(id)
      }
      this.#askNext(want)
    }
    want.timer = setTimeout(onTimeout, mayTakeLong ? STALL_TIMEOUT : HEDGE_DELAY).unref()
  }
}
