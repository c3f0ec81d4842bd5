import type { PeerId } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { blockIdOf } from '../../blocks/block-id.ts'
import type { BlockId } from '../../blocks/block-id.ts'
import { BLOCK_TIMEOUT, HEDGE_DELAY, REBROADCAST_DELAY } from './defaults.ts'
import type { WantEntry, WantKind } from './message.ts'

/** A want to be sent to a peer. */
export interface OutgoingWant {
  readonly peer: PeerId
  readonly entry: WantEntry
}

/** State of a peer regarding a want: asked for its presence, asked for the block, or its reply. */
type PeerState = 'asked' | 'tried' | 'has' | 'has not'

interface Want {
  readonly cid: CID
  readonly peers: Map<PeerId, PeerState>
  /** The peer that was asked for the block, and when. */
  sender: { readonly peer: PeerId; readonly since: number } | undefined
  /** Time of the broadcast to all peers; undefined while only the provider of the previous block was asked. */
  askedAllAt: number | undefined
}

/**
 * Chooses the peers to request blocks from. The provider of the previous block probably stores the next one, so it is
 * asked alone at first. If it lacks the block or is slow, all other peers are asked for its presence. The block is then
 * requested from a peer that reports it, a trusted one if possible. The class is pure: times are parameters in
 * milliseconds, and messages to send are return values.
 */
export class Wants {
  readonly #wants = new Map<BlockId, Want>()
  readonly #peers = new Set<PeerId>()
  readonly #isTrusted: (peer: PeerId) => boolean
  #lastProvider: PeerId | undefined

  constructor(isTrusted: (peer: PeerId) => boolean = () => true) {
    this.#isTrusted = isTrusted
  }

  get size(): number {
    return this.#wants.size
  }

  has(id: BlockId): boolean {
    return this.#wants.has(id)
  }

  add(cid: CID, now: number): OutgoingWant[] {
    const id = blockIdOf(cid)
    if (this.#wants.has(id)) return []
    const want: Want = { cid, peers: new Map(), sender: undefined, askedAllAt: undefined }
    this.#wants.set(id, want)
    const provider = this.#lastProvider
    if (provider === undefined) return this.#askAll(want, now)
    // An untrusted provider could send each block just before the hedge, and so slow down the whole sync.
    const trusted = this.#isTrusted(provider) ? [] : [...this.#peers].filter(this.#isTrusted)
    return [this.#askBlock(want, provider, now), ...trusted.map((peer) => this.#askPresence(want, peer))]
  }

  /**
   * Removes a want that was met or abandoned.
   *
   * @returns cancellations for the other peers
   */
  remove(id: BlockId, provider?: PeerId): OutgoingWant[] {
    const want = this.#wants.get(id)
    if (want === undefined) return []
    this.#wants.delete(id)
    if (provider !== undefined && this.#peers.has(provider)) this.#lastProvider = provider
    const asked = [...want.peers].filter(([peer, standing]) => peer !== provider && standing !== 'has not')
    return asked.map(([peer]) => ask(peer, want, 'block', true))
  }

  /** Repeats the wants to a peer that reconnects, since it may have dropped them. */
  onConnect(peer: PeerId, now: number): OutgoingWant[] {
    this.#peers.add(peer)
    const asks: OutgoingWant[] = []
    for (const want of this.#wants.values()) {
      // An untrusted peer gains neither time nor another turn by reconnecting.
      const isTried = want.peers.get(peer) === 'tried' && !this.#isTrusted(peer)
      if (isTried) asks.push(ask(peer, want, 'block'))
      else if (want.sender?.peer === peer) asks.push(this.#askBlock(want, peer, now))
      else if (want.askedAllAt !== undefined) asks.push(this.#askPresence(want, peer))
    }
    return asks
  }

  onDisconnect(peer: PeerId, now: number): OutgoingWant[] {
    this.#peers.delete(peer)
    if (this.#lastProvider === peer) this.#lastProvider = undefined
    return [...this.#wants.values()].flatMap((want) => {
      want.peers.delete(peer)
      return want.sender?.peer === peer ? this.#askNext(want, now) : []
    })
  }

  /** Handles the reply of a peer about the presence of a block. */
  onPresence(peer: PeerId, id: BlockId, isThere: boolean, now: number): OutgoingWant[] {
    const want = this.#wants.get(id)
    if (want?.peers.has(peer) !== true) return []
    // Without this check, a peer could claim the block again and again, and always be asked next.
    if (want.peers.get(peer) === 'tried' && (isThere || want.sender?.peer !== peer) && !this.#isTrusted(peer)) return []
    want.peers.set(peer, isThere ? 'has' : 'has not')
    if (!isThere) return want.sender?.peer === peer ? this.#askNext(want, now) : []
    const { sender } = want
    if (sender === undefined) return [this.#askBlock(want, peer, now)]
    const isPreferred = this.#isTrusted(peer) && !this.#isTrusted(sender.peer)
    const isNext = isPreferred || now - sender.since >= HEDGE_DELAY
    return isNext && sender.peer !== peer ? [this.#askBlock(want, peer, now)] : []
  }

  /** Handles timeouts and rebroadcasts. Call it periodically while there are wants. */
  tick(now: number): OutgoingWant[] {
    return [...this.#wants.values()].flatMap((want) => this.#tickWant(want, now))
  }

  #tickWant(want: Want, now: number): OutgoingWant[] {
    const { sender, askedAllAt } = want
    if (askedAllAt === undefined) {
      return sender === undefined || now - sender.since >= HEDGE_DELAY ? this.#askAll(want, now) : []
    }
    if (sender !== undefined && now - sender.since >= (this.#isTrusted(sender.peer) ? BLOCK_TIMEOUT : HEDGE_DELAY)) {
      want.peers.set(sender.peer, 'tried')
      return this.#askNext(want, now)
    }
    if (sender !== undefined || now - askedAllAt < REBROADCAST_DELAY) return []
    want.peers.clear()
    return this.#askAll(want, now)
  }

  /** Replaces a sender that failed: asks another peer that reported the block or, if there is none, all peers. */
  #askNext(want: Want, now: number): OutgoingWant[] {
    want.sender = undefined
    const holders = [...want.peers].filter(([, standing]) => standing === 'has').map(([peer]) => peer)
    const next = holders.find(this.#isTrusted) ?? holders[0]
    if (next !== undefined) return [this.#askBlock(want, next, now)]
    return want.askedAllAt === undefined ? this.#askAll(want, now) : []
  }

  #askAll(want: Want, now: number): OutgoingWant[] {
    want.askedAllAt = now
    const others = [...this.#peers].filter((peer) => !want.peers.has(peer))
    const [only] = others
    if (others.length === 1 && only !== undefined && want.sender === undefined) return [this.#askBlock(want, only, now)]
    return others.map((peer) => this.#askPresence(want, peer))
  }

  #askPresence(want: Want, peer: PeerId): OutgoingWant {
    want.peers.set(peer, 'asked')
    return ask(peer, want, 'have')
  }

  #askBlock(want: Want, peer: PeerId, now: number): OutgoingWant {
    want.peers.set(peer, 'tried')
    want.sender = { peer, since: now }
    return ask(peer, want, 'block')
  }
}

function ask(peer: PeerId, { cid }: Want, kind: WantKind, cancel: boolean = false): OutgoingWant {
  return { peer, entry: { cid, kind, cancel, sendDontHave: !cancel } }
}
