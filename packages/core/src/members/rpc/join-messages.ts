import type { Multiaddr } from '@ipfs-cluster/api'
import { msgpack } from '../../state/codec/index.ts'

/** The reply to a peer that redeems the code of an invitation. */
export interface JoinReply {
  /** Why the invitation is not valid. If it is set, the other fields are empty. */
  refusal: string
  /** A service.json with the shared settings. */
  config: string
  /** `ClusterFacts` as JSON. */
  facts: string
  /** Addresses of the trusted peers, each ending in `/p2p/<id>`. */
  addresses: Multiaddr[]
}

const { list, optional, struct, text } = msgpack

export const joinReplyMsgpack: msgpack.MsgpackCodec<JoinReply> = struct<JoinReply>({
  refusal: optional('r', text),
  config: optional('c', text),
  facts: optional('f', text),
  addresses: optional('a', list(text))
})
