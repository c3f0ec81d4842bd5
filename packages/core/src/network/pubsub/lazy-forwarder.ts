import type { PeerId } from '@ipfs-cluster/api'
import { TopicValidatorResult } from '@libp2p/gossipsub'
import type { GossipsubMessage } from '@libp2p/gossipsub'
import { RPC } from '@libp2p/gossipsub/message'
import { idOfText, MAX_MESSAGE_BYTES, MESSAGE_OVERHEAD } from './gossip-options.ts'
import type { ValidatingGossipSub } from './gossip-options.ts'

/** The time for which messages are collected into one announcement, as a multiple of the forward delay. */
const ANNOUNCE_DELAY = { min: 2, max: 3 }

/** Half of the control messages per heartbeat after which a Go peer ignores `IHAVE` (`MaxIHaveMessages`). */
const MAX_ANNOUNCEMENTS_PER_HEARTBEAT = 5

/** A neighbor may request all announced messages, and the response must fit into one frame. */
const MAX_ANNOUNCED_BYTES = MAX_MESSAGE_BYTES / 2

/** Options of a {@link LazyForwarder}. */
export interface LazyForwarderInit {
  topic: string
  /** Maximum milliseconds before a message is forwarded in full. */
  forwardDelay: number
  isTrusted: (peer: PeerId) => boolean
}

/** Sends a message to the neighbors in the mesh that have not sent it to this peer. */
export function forward(gossip: ValidatingGossipSub, { msgId, propagationSource }: GossipsubMessage): void {
  gossip.reportMessageValidationResult(msgId, propagationSource.toString(), TopicValidatorResult.Accept)
}

/**
 * Passes on the messages of one topic with few duplicates (docs/dev/decisions/0044-idle-metrics-gossip.md).
 *
 * A message that comes directly from its publisher has probably reached the neighbors too. They receive only its ID
 * (`IHAVE`), and request the message if they lack it (`IWANT`). Other messages are forwarded in full after a random
 * delay, so that only one of two neighbors sends a message that both have received.
 */
export class LazyForwarder {
  readonly #gossip: ValidatingGossipSub
  readonly #init: LazyForwarderInit
  readonly #toForward: Batcher
  /** Absent if the gossipsub settings would make announcements unreliable. */
  readonly #toAnnounce: Batcher | undefined

  constructor(gossip: ValidatingGossipSub, init: LazyForwarderInit) {
    this.#gossip = gossip
    this.#init = init
    this.#toForward = batcher(0, init.forwardDelay, (messages) => this.#forward(messages))
    const min = ANNOUNCE_DELAY.min * init.forwardDelay
    const max = ANNOUNCE_DELAY.max * init.forwardDelay
    const { heartbeatInterval, mcacheLength } = gossip.opts
    const isWithinLimit = heartbeatInterval / min <= MAX_ANNOUNCEMENTS_PER_HEARTBEAT
    const staysCached = (mcacheLength - 1) * heartbeatInterval >= 2 * max
    if (isWithinLimit && staysCached) this.#toAnnounce = batcher(min, max, (messages) => this.#announce(messages))
  }

  add(message: GossipsubMessage): void {
    const { msg, propagationSource } = message
    const isDirect = msg.type === 'signed' && msg.from.equals(propagationSource)
    // Requested messages share a frame, and the receiver would charge all of it to the limit of an untrusted signer.
    if (this.#toAnnounce && isDirect && this.#init.isTrusted(propagationSource.toString())) this.#toAnnounce(message)
    else this.#toForward(message)
  }

  #forward(messages: readonly GossipsubMessage[]): void {
    for (const message of messages) forward(this.#gossip, message)
  }

  #announce(messages: readonly GossipsubMessage[]): void {
    const { topic } = this.#init
    const mesh = this.#gossip.mesh.get(topic)
    const bytes = messages.reduce((sum, { msg }) => sum + msg.data.length + MESSAGE_OVERHEAD, 0)
    if (mesh === undefined || bytes > MAX_ANNOUNCED_BYTES) return this.#forward(messages)

    // Gossipsub advertises only accepted messages outside the mesh, and cannot accept one without forwarding it. The
    // mesh is therefore hidden while the messages are accepted.
    this.#gossip.mesh.delete(topic)
    try {
      this.#forward(messages)
    } finally {
      this.#gossip.mesh.set(topic, mesh)
    }

    const ihave = [{ topicID: topic, messageIDs: messages.map(({ msgId }) => idOfText(msgId)) }]
    const rpc = RPC.encode({ control: { ihave, iwant: [], graft: [], prune: [], idontwant: [] } })
    for (const peer of mesh) {
      try {
        this.#gossip.streamsOutbound.get(peer)?.push(rpc)
      } catch {
        // The stream is closing. Gossipsub drops its own messages in that case too.
      }
    }
  }
}

type Batcher = (message: GossipsubMessage) => void

/** Collects messages for a random number of milliseconds. The rate limit of the neighbors bounds their number. */
function batcher(minDelay: number, maxDelay: number, flush: (messages: GossipsubMessage[]) => void): Batcher {
  const waiting: GossipsubMessage[] = []
  return (message) => {
    waiting.push(message)
    if (waiting.length > 1) return
    setTimeout(() => flush(waiting.splice(0)), minDelay + Math.random() * (maxDelay - minDelay)).unref()
  }
}
