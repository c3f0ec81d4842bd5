import { generateKeyPair } from '@libp2p/crypto/keys'
import type { CID } from 'multiformats/cid'
import { blockIdOf, DELTAS_PROTOCOL } from '@ipfs-cluster/merkle-crdt'
import { encodeRequest, encodeResponse, EndStatus } from '../../../packages/lib/merkle-crdt/src/exchange/messages.ts'
import { encodeBroadcast } from '../../../packages/lib/merkle-crdt/src/sync/broadcast.ts'
import { peerIdToBytes } from '../../../packages/core/src/state/codec/index.ts'
import { crdtTopic } from '../../../packages/core/src/consensus/crdt/topic.ts'
import { cidOf, field, framed, preview, text } from './bytes.ts'
import type { HostilePeer } from './hostile-peer.ts'
import { sendUntil } from './send-until.ts'

/** Fields of a pubsub message. */
const FROM = 1
const DATA = 2
const SEQNO = 3
const TOPIC = 4
const SIGNATURE = 5
const KEY = 6

/** Defect of a message. */
export type Flaw =
  | 'none'
  | 'unsigned'
  | 'badly signed'
  | 'signed by another'
  | 'of another'
  | 'no sender'
  | 'short seqno'

let seqno = 1n

/** Encodes a pubsub message with its length prefix. */
export async function gossip(
  peer: HostilePeer,
  topic: string,
  data: Uint8Array,
  flaw: Flaw = 'none'
): Promise<Uint8Array> {
  const number = Buffer.alloc(flaw === 'short seqno' ? 3 : 8)
  number.writeUIntBE(Number(seqno++ & 0xffffffn), number.length - 3, 3)
  const from = flaw === 'of another' ? (peer.target.address.split('/').at(-1) ?? '') : peer.id
  const sender = flaw === 'no sender' ? [] : [field(FROM, peerIdToBytes(from))]
  const fields = Buffer.concat([...sender, field(DATA, data), field(SEQNO, number), field(TOPIC, text(topic))])
  const toSign = Buffer.concat([text('libp2p-pubsub:'), fields])
  if (flaw === 'unsigned') return framed(field(2, fields))
  const other = await generateKeyPair('Ed25519')
  const key = flaw === 'signed by another' ? other : peer.privateKey
  const signature = flaw === 'badly signed' ? new Uint8Array(64) : await key.sign(toSign)
  const tail = flaw === 'signed by another' ? [field(KEY, other.publicKey.raw)] : []
  return framed(field(2, Buffer.concat([fields, field(SIGNATURE, signature), ...tail])))
}

/**
 * Announces a block as a head, and serves it.
 *
 * @throws Error if the target neither has nor requests it
 */
export async function announceHead(peer: HostilePeer, bytes: Uint8Array): Promise<void> {
  const cid = cidOf(bytes)
  const id = blockIdOf(cid)
  peer.blocks.bytes.set(id, bytes)
  let isThere = false
  const announce = async (): Promise<void> => {
    isThere = await isKnown(peer, cid)
    if (!isThere) await peer.publish(await gossip(peer, crdtTopic(peer.target.clusterName), encodeBroadcast([cid])))
  }
  const what = `the target requests the announced block, ${preview(bytes)}`
  await sendUntil(what, announce, () => isThere || peer.blocks.read.includes(id))
}

/** True if the target has the block: another attacker may have announced the same one. */
async function isKnown(peer: HostilePeer, cid: CID): Promise<boolean> {
  const request = framed(encodeRequest({ kind: 'range', wanted: [cid], known: [] }))
  const nothing = framed(encodeResponse({ end: EndStatus.DONE }))
  return !(await peer.request(DELTAS_PROTOCOL, request, nothing.length)).equals(nothing)
}
