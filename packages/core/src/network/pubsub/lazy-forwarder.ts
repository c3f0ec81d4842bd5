import type { PeerId } from '@ipfs-cluster/api'
import { TopicValidatorResult } from '@libp2p/gossipsub'
import type { GossipsubMessage } from '@libp2p/gossipsub'
import { idOfText, MAX_MESSAGE_BYTES, MESSAGE_OVERHEAD } from './gossip-options.ts'
import type { ValidatingGossipSub } from './gossip-options.ts'
import type { TopicOptions } from './interface.ts'
import { sendTo } from './send-to.ts'

/** The time for which messages are collected into one announcement, as a multiple of the forward delay. */
const ANNOUNCE_DELAY = { min: 2, max: 3 }

/** Half of the control messages per heartbeat after which a Go peer ignores `IHAVE` (`MaxIHaveMessages`). */
const MAX_ANNOUNCEMENTS_PER_HEARTBEAT = 5

/** A neighbor may request all announced messages, and the response must fit into one frame. */
const MAX_ANNOUNCED_BYTES = MAX_MESSAGE_BYTES / 2

/** Options of a {@link LazyForwarder}. */
export interface LazyForwarderInit extends Pick<TopicOptions, 'reachesTrusted'> {
  topic: string
  /** Maximum milliseconds before a message is forwarded in full. */
  forwardDelay: number
  isTrusted: (peer: PeerId) => boolean
  isFollower: boolean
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
 *
 * The messages of untrusted peers are passed on only toward the trusted ones. Otherwise, the traffic of each follower
 * would grow with their number.
 */
export class LazyForwarder {
  readonly #gossip: ValidatingGossipSub
  readonly #init: LazyForwarderInit
  readonly #toForward: Batcher
  readonly #toRelay: Batcher
  /** Absent if the gossipsub settings would make announcements unreliable. */
  readonly #toAnnounce: Batcher | undefined

  constructor(gossip: ValidatingGossipSub, init: LazyForwarderInit) {
    this.#gossip = gossip
    this.#init = init
    this.#toForward = batcher(0, init.forwardDelay, (messages) => this.#forward(messages))
    this.#toRelay = batcher(0, init.forwardDelay, (messages) => this.#relay(messages))
    const min = ANNOUNCE_DELAY.min * init.forwardDelay
    const max = ANNOUNCE_DELAY.max * init.forwardDelay
    const { heartbeatInterval, mcacheLength } = gossip.opts
    const isWithinLimit = heartbeatInterval / min <= MAX_ANNOUNCEMENTS_PER_HEARTBEAT
    const staysCached = (mcacheLength - 1) * heartbeatInterval >= 2 * max
    if (isWithinLimit && staysCached) this.#toAnnounce = batcher(min, max, (messages) => this.#announce(messages))
  }

  add(message: GossipsubMessage): void {
    const { msg, propagationSource } = message
    if (msg.type !== 'signed' || !this.#init.isTrusted(msg.from.toString())) this.#toRelay(message)
    else if (this.#toAnnounce && msg.from.equals(propagationSource)) this.#toAnnounce(message)
    else this.#toForward(message)
  }

  #forward(messages: readonly GossipsubMessage[]): void {
    for (const message of messages) forward(this.#gossip, message)
  }

  /** A trusted peer sends to all other trusted peers. A follower sends to one, unless one has the message. */
  #relay(messages: readonly GossipsubMessage[]): void {
    const { topic, isTrusted, isFollower, reachesTrusted } = this.#init
    const trusted = this.#gossip.getSubscribers(topic).map(String).filter(isTrusted)
    if (isFollower && trusted.length === 0) return this.#forward(messages)
    const isUnheard = ({ msg, propagationSource }: GossipsubMessage): boolean =>
      !isTrusted(propagationSource.toString()) &&
      msg.type === 'signed' &&
      reachesTrusted?.(msg.from.toString()) !== true
    if (isFollower) this.#forwardTo(trusted.slice(0, 1), messages.filter(isUnheard))
    else this.#forwardTo(trusted, messages)
    for (const { msgId } of messages) this.#gossip.mcache.remove(msgId)
  }

  /** Accepts messages. Gossipsub forwards each accepted message to its mesh, so that is replaced meanwhile. */
  #forwardTo(peers: readonly PeerId[], messages: readonly GossipsubMessage[]): void {
    const { topic } = this.#init
    const mesh = this.#gossip.mesh.get(topic)
    if (mesh === undefined) return
    this.#gossip.mesh.set(topic, new Set(peers))
    try {
      this.#forward(messages)
    } finally {
      this.#gossip.mesh.set(topic, mesh)
    }
  }

  #announce(messages: readonly GossipsubMessage[]): void {
    const { topic } = this.#init
    const mesh = this.#gossip.mesh.get(topic)
    const bytes = messages.reduce((sum, { msg }) => sum + msg.data.length + MESSAGE_OVERHEAD, 0)
    if (mesh === undefined || bytes > MAX_ANNOUNCED_BYTES) return this.#forward(messages)

    // Gossipsub advertises only accepted messages outside the mesh.
    this.#forwardTo([], messages)
    const ihave = [{ topicID: topic, messageIDs: messages.map(({ msgId }) => idOfText(msgId)) }]
    sendTo(this.#gossip, mesh, { control: { ihave, iwant: [], graft: [], prune: [], idontwant: [] } })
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
