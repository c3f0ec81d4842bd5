import { DAG_PB, SHA2_256 } from '@ipfs-cluster/dag'
import { frameHeader } from '@ipfs-cluster/p2p'
import * as proto from '@ipfs-cluster/p2p/bitswap'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import { Uint8ArrayList } from 'uint8arraylist'
import { MAX_DIGEST_SIZE, MAX_WANTS } from './defaults.ts'

/** `block` requests a block, `have` only asks whether the peer stores it, and `cancel` withdraws either. */
export type WantKind = 'block' | 'have' | 'cancel'

export interface WantEntry {
  cid: CID
  kind: WantKind
  /** True if the peer should respond if it lacks the block. */
  sendDontHave: boolean
}

export interface BlockPresence {
  cid: CID
  have: boolean
}

/** A received block. Its CID is not sent, only what is needed to compute the multihash. */
export interface Payload {
  /** Multihash code of the hash function. */
  hash: number
  /** Size of the digest, in bytes. */
  digestSize: number
  /** View of the message. */
  bytes: Uint8Array
}

/** [Bitswap message](https://specs.ipfs.tech/bitswap-protocol/#bitswap-1-2-0-wire-format) */
export interface Message {
  wants: WantEntry[]
  /** True if the wants replace the wantlist of the peer, instead of extending it. */
  isFull: boolean
  presences: BlockPresence[]
  blocks: Payload[]
}

const { PresenceType, WantType } = proto

/** Prefix of a CIDv0, which is implicit. */
const V0_PREFIX = Uint8Array.of(0, DAG_PB, SHA2_256, 32)

/**
 * Decodes a message, up to {@link MAX_WANTS} wants, presences and blocks. Peers repeat wants that get no response.
 *
 * @throws Error if the message is malformed
 */
export function decodeMessage(bytes: Uint8Array): Message {
  const { entries, full, presences, blocks } = proto.decodeBitswap(bytes, MAX_WANTS)
  return {
    wants: entries.flatMap(readWant),
    isFull: full,
    presences: presences.flatMap(readPresence),
    blocks: blocks.map(readPayload)
  }
}

function readWant({ cid, cancel = false, wantType, sendDontHave = false }: proto.Entry): WantEntry[] {
  const kind = wantType === WantType.HAVE ? 'have' : 'block'
  return readCid(cid).map((each) => ({ cid: each, kind: cancel ? 'cancel' : kind, sendDontHave }))
}

function readPresence({ cid, type }: proto.BlockPresence): BlockPresence[] {
  return readCid(cid).map((each) => ({ cid: each, have: type !== PresenceType.DONT_HAVE }))
}

function readPayload({ prefix = V0_PREFIX, data = new Uint8Array(0) }: proto.Block): Payload {
  // The prefix consists of the CID version, the codec, the hash function and the digest size.
  const numbers: number[] = []
  for (let at = 0; at < prefix.length;) {
    const [value, size] = varint.decode(prefix, at)
    numbers.push(value)
    at += size
  }
  const [, , hash = SHA2_256, digestSize = 32] = numbers
  return { hash, digestSize, bytes: data }
}

/**
 * Copies the bytes: a stored CID would otherwise keep a message of up to 4 MiB in memory.
 *
 * @returns nothing if the CID is absent or too long
 */
function readCid(bytes: Uint8Array | undefined): CID[] {
  if (bytes === undefined) return []
  const cid = CID.decode(new Uint8Array(bytes))
  return cid.multihash.digest.length > MAX_DIGEST_SIZE ? [] : [cid]
}

/** Encodes a length-prefixed message with changes of our wantlist. */
export function encodeWants(wants: readonly WantEntry[]): Uint8ArrayList {
  const entries = wants.map(({ cid, kind, sendDontHave }) => ({
    cid: cid.bytes,
    priority: proto.WANT_PRIORITY,
    cancel: kind === 'cancel',
    wantType: kind === 'have' ? WantType.HAVE : WantType.BLOCK,
    sendDontHave
  }))
  return withLength(proto.Message.encode({ wantlist: { entries, full: false } }))
}

/** Builds a message with blocks and presences: concatenated protobuf messages are one message. */
export class ResponseBuilder {
  readonly #message = new Uint8ArrayList()

  /** Size so far, in bytes. */
  get length(): number {
    return this.#message.byteLength
  }

  addBlock({ version, bytes, multihash }: CID, block: Uint8Array): void {
    const prefix = version === 0 ? V0_PREFIX : bytes.subarray(0, bytes.length - multihash.digest.length)
    this.#message.append(proto.Message.encode({ payload: [{ prefix, data: block }] }))
  }

  addPresence({ cid, have }: BlockPresence): void {
    const type = have ? PresenceType.HAVE : PresenceType.DONT_HAVE
    this.#message.append(proto.Message.encode({ blockPresences: [{ cid: cid.bytes, type }] }))
  }

  /** @returns the length-prefixed message */
  finish(): Uint8ArrayList {
    return withLength(this.#message)
  }
}

function withLength(message: Uint8Array | Uint8ArrayList): Uint8ArrayList {
  return new Uint8ArrayList(frameHeader(message.byteLength), message)
}
