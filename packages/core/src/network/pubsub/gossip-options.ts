import type { PeerId } from '@ipfs-cluster/api'
import type { GossipSub, GossipsubOpts, PublishResult, TopicValidatorResult } from '@libp2p/gossipsub'
import type { PublishOpts } from '@libp2p/gossipsub/types'
import { DEFAULT_PUBSUB } from '../defaults.ts'
import type { NetworkInit } from '../interface.ts'
import { messageId } from '../message-id.ts'
import { trustsAll } from '../trust.ts'

/** Gossipsub with public members that its types lack (docs/upstream/README.md). */
export interface ValidatingGossipSub extends GossipSub {
  reportMessageValidationResult(msgId: string, propagationSource: string, acceptance: TopicValidatorResult): void
  publish(topic: string, data?: Uint8Array, options?: PublishOpts): Promise<PublishResult>
  getMeshPeers(topic: string): string[]
  readonly opts: Required<GossipsubOpts>
  /** Peers by topic. */
  readonly mesh: Map<string, Set<string>>
  /** The outbound streams by peer. `push()` sends an encoded `RPC`, and throws if the stream is not writable. */
  readonly streamsOutbound: ReadonlyMap<string, { push(rpc: Uint8Array): void }>
  /** Peers that get each message, whether they are in the mesh or not. */
  readonly direct: Set<string>
  /** The messages that are advertised, and that neighbors can request. */
  readonly mcache: { remove(msgId: string): unknown }
}

/** Maximum size of an encoded message: Go peers reset the stream of a peer that exceeds it. */
export const MAX_MESSAGE_BYTES = 1024 * 1024

/** Bytes for sender, topic and signature of a message. */
export const MESSAGE_OVERHEAD = 1024

/** Unsent bytes at which a peer that does not read is dropped. */
const MAX_UNSENT = 8 * 1024 * 1024

/**
 * The maximum bytes of the subscriptions of one neighbour. Each counts with an overhead of 1 KiB, and a cluster peer
 * needs only a handful.
 */
const MAX_TOPIC_BYTES = 64 * 1024

/** Maximum number of items of one kind in a message between neighbours; Go announces up to 10,000 messages at once. */
const MAX_ITEMS = 10_000

const RPC_LIMITS = {
  maxSubscriptions: MAX_ITEMS,
  maxMessages: MAX_ITEMS,
  maxIhaveMessageIDs: MAX_ITEMS,
  maxIwantMessageIDs: MAX_ITEMS,
  maxIdontwantMessageIDs: MAX_ITEMS,
  maxControlMessages: MAX_ITEMS,
  maxPeerInfos: 16
}

/**
 * Go peers do not use peer scoring. By default js-libp2p does, and would avoid peers that share an IP address or
 * reconnect soon, so all weights are 0.
 */
const NO_SCORES = {
  scoreParams: { IPColocationFactorWeight: 0, behaviourPenaltyWeight: 0, decayInterval: 60_000, retainScore: 1 },
  scoreThresholds: { acceptPXThreshold: 0 }
}

/** The mesh of a follower. It hears the trusted peers directly, so its neighbors are only a fallback. */
const FOLLOWER_MESH = { D: 3, Dlo: 2, Dhi: 4, Dscore: 2, Dout: 1, Dlazy: 2 }

/**
 * Gossipsub options that match Go peers of v1.1.6 (docs/dev/spec/wire.md#47-broadcasts-and-pubsub).
 *
 * @param host - `isSubscribed` is true if this peer is subscribed to the topic
 */
export function gossipOptions(
  { pubsub = {}, followerMode = false }: NetworkInit,
  { isSubscribed, isTrusted }: { isSubscribed: (topic: string) => boolean; isTrusted: (peer: PeerId) => boolean }
): Partial<GossipsubOpts> {
  const { heartbeatInterval, dFactor, historyGossip, historyLength, floodPublish } = { ...DEFAULT_PUBSUB, ...pubsub }
  return {
    ...NO_SCORES,
    globalSignaturePolicy: 'StrictSign',
    msgIdFn: (message) => {
      if (message.type !== 'signed') throw new Error('an unsigned message has no message ID')
      return messageId(message.from.toMultihash().bytes, message.sequenceNumber)
    },
    msgIdToStrFn: textOfId,
    // This ID must equal msgIdToStrFn(msgIdFn()), because both are looked up in the same cache.
    fastMsgIdFn: ({ from, seqno }) =>
      from !== undefined && seqno?.length === 8 ? textOfId(messageId(from, Buffer.from(seqno).readBigUInt64BE())) : '',
    emitSelf: false,
    allowPublishToZeroTopicPeers: true,
    fallbackToFloodsub: true,
    // Followers find their neighbors themselves, and each exchange would cost kilobytes.
    doPX: !followerMode && trustsAll(isTrusted),
    floodPublish,
    heartbeatInterval,
    D: 6 * dFactor,
    Dlo: 5 * dFactor,
    Dhi: 12 * dFactor,
    Dscore: 4 * dFactor,
    Dout: 2 * dFactor,
    Dlazy: 6 * dFactor,
    ...(followerMode && !trustsAll(isTrusted) && FOLLOWER_MESH),
    mcacheLength: historyLength,
    mcacheGossip: historyGossip,
    maxInboundDataLength: MAX_MESSAGE_BYTES,
    maxOutboundBufferSize: MAX_UNSENT,
    maxTopicBytesPerPeer: MAX_TOPIC_BYTES,
    decodeRpcLimits: RPC_LIMITS,
    dataTransform: {
      // Gossipsub would keep the messages of other topics for a minute, and forward them to some peers.
      inboundTransform: (topic, data) => {
        if (!isSubscribed(topic)) throw new Error('not subscribed to this topic')
        return data
      },
      outboundTransform: (_topic, data) => data
    },
    // GossipPubsub decides when a message is forwarded.
    asyncValidation: true,
    // Handles the messages of a neighbour one by one, with back-pressure.
    awaitRpcHandler: true,
    awaitRpcMessageHandler: true
  }
}

function textOfId(id: Uint8Array): string {
  return Buffer.from(id.buffer, id.byteOffset, id.byteLength).toString('latin1')
}

/** Returns the binary form of a message ID from a gossipsub event. */
export function idOfText(text: string): Uint8Array {
  return Buffer.from(text, 'latin1')
}
