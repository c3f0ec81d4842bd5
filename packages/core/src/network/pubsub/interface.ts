import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** A published message. */
export interface PubsubMessage {
  /** The signer. Other peers may have forwarded the message. */
  readonly from: PeerId
  readonly data: Uint8Array
}

export interface PublishOptions extends AbortOptions {
  /**
   * The only subscribers to send the message to. They can still pass it on.
   *
   * @default the message is meant for all subscribers
   */
  readonly to?: readonly PeerId[] | undefined
}

/** A named channel between all peers that subscribe to it. */
export interface Topic {
  readonly name: string

  /**
   * Sends to the other subscribers, if any.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if the message is too large for other peers, `ERR_NOT_RUNNING`
   */
  publish(data: Uint8Array, options?: PublishOptions): Promise<void>

  /**
   * Subscribes until the returned function is called. The handler receives messages of other peers, and returns at
   * once.
   *
   * @param accept - true if messages of this signer are valid; others are not forwarded either. By default, all signers
   *   are valid.
   */
  subscribe(handler: (message: PubsubMessage) => void, accept?: (from: PeerId) => boolean): () => void

  /** Connected peers that are subscribed. */
  subscribers(): PeerId[]

  /** Reports new subscribers. They miss messages until the mesh includes them, so important ones should be repeated. */
  onSubscriber(listener: (peer: PeerId) => void): () => void
}

/** Options of a topic. */
export interface TopicOptions {
  /**
   * Maximum delay in milliseconds before a message of another peer is forwarded. The first peer that passes a message
   * on may take three times as long. With a delay, a publisher sends directly to all connected subscribers, and they
   * exchange few duplicates. Set it for messages that are frequent and not urgent, before you subscribe. The
   * messages of untrusted peers are then passed on only to trusted ones.
   *
   * @default 0
   */
  readonly forwardDelay?: number

  /**
   * Returns true if an untrusted publisher sends to a trusted peer itself. A follower with a `forwardDelay` then does
   * not pass its messages on.
   *
   * @default always false
   */
  readonly reachesTrusted?: (publisher: PeerId) => boolean
}

/** Publish and subscribe by topic. */
export interface Pubsub {
  topic(name: string, options?: TopicOptions): Topic
}
