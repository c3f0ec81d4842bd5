import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { EventBus, limitedLogger, messageOf, RateLimiter } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { TopicValidatorResult } from '@libp2p/gossipsub'
import type { GossipSubEvents, Message } from '@libp2p/gossipsub'
import type { PrivateKey } from '@libp2p/interface'
import { MAX_MESSAGE_BYTES, MESSAGE_OVERHEAD } from './gossip-options.ts'
import type { ValidatingGossipSub } from './gossip-options.ts'
import type { PublishOptions, Pubsub, PubsubMessage, Topic, TopicOptions } from './interface.ts'
import { forward, LazyForwarder } from './lazy-forwarder.ts'
import { sendTo, signedMessage } from './send-to.ts'

/**
 * Limit for new messages of one neighbour, in bytes: several hundred times the traffic of a large cluster. Accepted
 * messages stay in memory for a minute.
 */
const NEIGHBOUR_RATE = { perSecond: 2 * 1024 * 1024, burst: 32 * 1024 * 1024 }

/**
 * Limits in bytes for the messages that untrusted peers sign. `usual` is a follower's normal traffic, and `total` caps
 * its sum. Traffic beyond that is capped by `perPeer` and `totalUnusual`, so heavy senders cannot use up the share of
 * the others.
 */
const UNTRUSTED_RATES = {
  usual: { perSecond: 512, burst: 16 * 1024 },
  perPeer: { perSecond: 16 * 1024, burst: 1024 * 1024 },
  total: { perSecond: 512 * 1024, burst: 8 * 1024 * 1024 },
  totalUnusual: { perSecond: 64 * 1024, burst: 2 * 1024 * 1024 }
}

/** One subscription to a topic. A topic may have several. */
interface Subscription {
  handler: (message: PubsubMessage) => void
  accept: ((from: PeerId) => boolean) | undefined
}

export interface GossipPubsubInit {
  log: Logger
  /** Milliseconds since some fixed time. */
  now: () => number
  isTrusted: (peer: PeerId) => boolean
  privateKey: PrivateKey
  isFollower: boolean
}

/** Pubsub on gossipsub. Messages of topics without a local subscription are not forwarded, as in the Go release. */
export class GossipPubsub implements Pubsub {
  readonly #log: Logger
  readonly #warnings: Logger
  readonly #isTrusted: (peer: PeerId) => boolean
  readonly #privateKey: PrivateKey
  readonly #isFollower: boolean
  readonly #flow: RateLimiter<PeerId>
  readonly #untrusted: Record<keyof typeof UNTRUSTED_RATES, RateLimiter<PeerId>>
  /**
   * Frames that already count toward a rate limit. A cached message keeps its whole frame in memory, with any padding.
   */
  readonly #charged = new WeakSet<ArrayBufferLike>()
  readonly #subscriptions = new Map<string, Set<Subscription>>()
  readonly #subscribers = new EventBus<Record<string, PeerId>>((err) => this.#log.error(messageOf(err)))
  /** The forward delay of each topic whose messages are not forwarded at once. */
  readonly #lazyTopics = new Map<string, TopicOptions & { forwardDelay: number }>()
  readonly #forwarders = new Map<string, LazyForwarder>()
  #gossip: ValidatingGossipSub | undefined
  #isEnding = false

  constructor({ log, now, isTrusted, privateKey, isFollower }: GossipPubsubInit) {
    this.#privateKey = privateKey
    this.#isFollower = isFollower
    this.#log = log
    this.#warnings = limitedLogger(log, 1, now)
    this.#isTrusted = isTrusted
    this.#untrusted = {
      usual: new RateLimiter(UNTRUSTED_RATES.usual, now),
      perPeer: new RateLimiter(UNTRUSTED_RATES.perPeer, now),
      total: new RateLimiter(UNTRUSTED_RATES.total, now),
      totalUnusual: new RateLimiter(UNTRUSTED_RATES.totalUnusual, now)
    }
    this.#flow = new RateLimiter(NEIGHBOUR_RATE, now)
  }

  topic(name: string, { forwardDelay = 0, ...options }: TopicOptions = {}): Topic {
    if (forwardDelay > 0) this.#lazyTopics.set(name, { ...options, forwardDelay })
    return {
      name,
      publish: (data, options) => this.#publish(name, data, options),
      subscribe: (handler, accept) => this.#subscribe(name, { handler, accept }),
      subscribers: () => this.#gossip?.getSubscribers(name).map(String) ?? [],
      onSubscriber: (listener) => this.#subscribers.on(name, listener)
    }
  }

  /** Connects to a started host, and subscribes to earlier topics. */
  attach(gossip: ValidatingGossipSub): void {
    this.#gossip = gossip
    this.#isEnding = false
    gossip.addEventListener('gossipsub:message', ({ detail }) => {
      this.#deliver(detail.msg)
      const forwarder = this.#forwarders.get(detail.msg.topic)
      if (forwarder === undefined) forward(gossip, detail)
      else forwarder.add(detail)
    })
    gossip.addEventListener('subscription-change', (event) => this.#onSubscriptionChange(event))
    for (const name of this.#subscriptions.keys()) this.#join(name)
  }

  /**
   * Suppresses unsubscribe messages while the host stops. After such a message, neighbours would refuse this peer for
   * ten seconds, and for another minute if it tried to rejoin earlier. A peer that only restarts would then miss
   * messages.
   */
  beginStop(): void {
    this.#isEnding = true
  }

  /** Disconnects from a stopping host. Subscriptions are kept for the next one. */
  detach(): void {
    this.#gossip = undefined
  }

  /** True if the topic has a subscription. */
  isSubscribed(topic: string): boolean {
    return this.#subscriptions.has(topic)
  }

  /** Reports a neighbour as a new subscriber of its topics, because it may have missed messages. */
  onReopened(peer: PeerId): void {
    for (const name of this.#subscriptions.keys()) {
      if (this.topic(name).subscribers().includes(peer)) this.#subscribers.emit(name, peer)
    }
  }

  /** Drops the rate limit of a disconnected neighbour. */
  forget(peer: PeerId): void {
    this.#flow.forget(peer)
  }

  async #publish(name: string, data: Uint8Array, { signal, to }: PublishOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    if (this.#gossip === undefined) throw new ClusterError('ERR_NOT_RUNNING', 'the network is not running')
    if (data.length > MAX_MESSAGE_BYTES - MESSAGE_OVERHEAD) {
      throw new ClusterError('ERR_BAD_REQUEST', `a message of ${data.length} bytes is too large for other peers`)
    }
    const gossip = this.#gossip
    if (to !== undefined) return sendTo(gossip, to, { messages: [await signedMessage(this.#privateKey, name, data)] })
    if (this.#lazyTopics.has(name)) {
      await gossip.publish(name, data, { floodPublish: true })
      return
    }
    const outside = this.#trustedOutsideMesh(gossip, name)
    // The peers are direct only for this message, because gossipsub keeps direct peers out of the mesh, on which Go
    // peers rely.
    for (const peer of outside) gossip.direct.add(peer)
    try {
      await gossip.publish(name, data)
    } finally {
      for (const peer of outside) gossip.direct.delete(peer)
    }
  }

  /**
   * Returns the trusted subscribers outside the mesh, if it includes untrusted peers. Untrusted peers may have filled
   * the mesh, and may forward nothing.
   */
  #trustedOutsideMesh(gossip: ValidatingGossipSub, name: string): PeerId[] {
    const mesh = gossip.getMeshPeers(name)
    if (mesh.every(this.#isTrusted)) return []
    return this.topic(name)
      .subscribers()
      .filter((peer) => this.#isTrusted(peer) && !mesh.includes(peer))
  }

  #subscribe(name: string, subscription: Subscription): () => void {
    const subscriptions = this.#subscriptions.get(name) ?? new Set()
    this.#subscriptions.set(name, subscriptions.add(subscription))
    if (subscriptions.size === 1) this.#join(name)
    return () => {
      if (!subscriptions.delete(subscription) || subscriptions.size > 0) return
      this.#subscriptions.delete(name)
      if (this.#isEnding) return
      this.#gossip?.unsubscribe(name)
      this.#gossip?.topicValidators.delete(name)
    }
  }

  #join(topic: string): void {
    const gossip = this.#gossip
    const lazy = this.#lazyTopics.get(topic)
    if (gossip === undefined) return
    if (lazy !== undefined) {
      this.#forwarders.set(
        topic,
        new LazyForwarder(gossip, { ...lazy, topic, isTrusted: this.#isTrusted, isFollower: this.#isFollower })
      )
    }
    gossip.topicValidators.set(topic, (neighbour, message) => this.#validate(neighbour.toString(), message))
    gossip.subscribe(topic)
  }

  /**
   * Decides whether a message is accepted and forwarded. Its signature has been verified already; the signer need not
   * be the neighbour that forwarded it.
   */
  #validate(neighbour: PeerId, message: Message): TopicValidatorResult {
    const subscriptions = this.#subscriptions.get(message.topic)
    if (subscriptions === undefined || message.type !== 'signed') return TopicValidatorResult.Ignore
    const from = message.from.toString()
    const isAccepted = [...subscriptions].some(({ accept }) => accept?.(from) ?? true)
    if (!isAccepted) {
      this.#log.debug(`rejected a message from ${from}, which is not trusted`)
      return TopicValidatorResult.Reject
    }
    // Trusted and untrusted signers have separate limits, because a message that is ignored once is ignored from all
    // neighbours.
    const isTrusted = this.#isTrusted(from)
    const isWithinLimit = isTrusted
      ? this.#flow.tryConsume(neighbour, message.data.length + MESSAGE_OVERHEAD)
      : this.#chargeUntrusted(from, message.data)
    if (isWithinLimit) return TopicValidatorResult.Accept
    this.#warnings.warn(`too many pubsub messages: dropping some from ${isTrusted ? neighbour : from}`)
    return TopicValidatorResult.Ignore
  }

  #chargeUntrusted(from: PeerId, { buffer }: Uint8Array): boolean {
    const { usual, perPeer, total, totalUnusual } = this.#untrusted
    const cost = MESSAGE_OVERHEAD + (this.#charged.has(buffer) ? 0 : buffer.byteLength)
    const isAllowed = usual.tryConsume(from, cost)
      ? total.tryConsume('', cost)
      : perPeer.tryConsume(from, cost) && totalUnusual.tryConsume('', cost)
    if (isAllowed) this.#charged.add(buffer)
    return isAllowed
  }

  #deliver(message: Message): void {
    if (message.type !== 'signed') return
    const from = message.from.toString()
    for (const { handler, accept } of this.#subscriptions.get(message.topic) ?? []) {
      if (accept?.(from) === false) continue
      try {
        handler({ from, data: message.data })
      } catch (err) {
        this.#log.error(`could not handle a message from ${from} on ${message.topic}: ${messageOf(err)}`)
      }
    }
  }

  #onSubscriptionChange({ detail }: GossipSubEvents['subscription-change']): void {
    const peer = detail.peerId.toString()
    for (const { topic, subscribe } of detail.subscriptions) if (subscribe) this.#subscribers.emit(topic, peer)
  }
}
