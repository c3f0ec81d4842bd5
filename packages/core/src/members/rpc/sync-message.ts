import { msgpack } from '../../state/codec/index.ts'
import type { PeerId } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/** The state of a peer, as two removal gates exchange it. */
export interface SyncMessage {
  /** The peer's clock, in Unix milliseconds. */
  time: number
  /** CRDT heads of the pinset. Empty with Raft. */
  pinset: CID[]
  /** Heads of the records. Empty while they hold no users or pin requests. */
  records: CID[]
  /** The members that can write, according to this peer. */
  writers: PeerId[]
  /** In a reply: true if the peer has merged the heads of the caller. */
  hasMerged: boolean
}

const { boolean, cid, int, list, optional, peerId, struct } = msgpack

export const syncMsgpack: msgpack.MsgpackCodec<SyncMessage> = struct<SyncMessage>({
  time: optional('t', int),
  pinset: optional('p', list(cid)),
  records: optional('r', list(cid)),
  writers: optional('w', list(peerId)),
  hasMerged: optional('m', boolean)
})
