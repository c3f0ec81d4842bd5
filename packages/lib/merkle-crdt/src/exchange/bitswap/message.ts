import { ClusterError } from '@ipfs-cluster/api'
import { decodeBitswap, Message, PresenceType, WANT_PRIORITY, WantType } from '@ipfs-cluster/p2p/bitswap'
import type { Entry } from '@ipfs-cluster/p2p/bitswap'
import { CID } from 'multiformats/cid'
import { MAX_CID_SIZE, MAX_WANTS } from './defaults.ts'

/** Request for a block, or only for its presence. */
export type WantKind = 'block' | 'have'

/** A want, or its cancellation. */
export interface WantEntry {
  readonly cid: CID
  readonly kind: WantKind
  readonly cancel: boolean
  /** Requests a reply if the block is absent. */
  readonly sendDontHave: boolean
}

/** Whether a peer stores a block. */
export interface Presence {
  readonly cid: CID
  readonly isThere: boolean
}

/** A block with the prefix of its CID: everything but the digest. */
export interface Payload {
  readonly prefix: Uint8Array
  readonly bytes: Uint8Array
}

/** A message of bitswap (docs/dev/spec/wire.md#48-bitswap). Any part may be empty. */
export interface BitswapMessage {
  readonly wants: readonly WantEntry[]
  /** True if the wants replace earlier ones instead of adding to them. */
  readonly full: boolean
  readonly presences: readonly Presence[]
  readonly blocks: readonly Payload[]
}

/** A received message. Blocks are identified by their hash, so their CID prefixes are ignored. */
export interface ReceivedMessage extends Omit<BitswapMessage, 'blocks'> {
  /** Views of the message. */
  readonly blocks: readonly Uint8Array[]
}

/** Capabilities of the negotiated protocol version. */
export interface Dialect {
  /** `/ipfs/bitswap/1.2.0`: `have` requests and their responses. */
  readonly presences: boolean
  /** True since `/ipfs/bitswap/1.1.0`, in which blocks carry a CID prefix. In older versions, all CIDs are CIDv0. */
  readonly prefixes: boolean
}

export function encodeMessage({ wants, full, presences, blocks }: BitswapMessage, dialect: Dialect): Uint8Array {
  const entries = wants.map((want) => entryOf(want, dialect))
  const blockPresences = presences.map(({ cid, isThere }) => ({
    cid: cid.bytes,
    type: isThere ? undefined : PresenceType.DONT_HAVE
  }))
  return Message.encode({
    wantlist: entries.length > 0 || full ? { entries, full } : undefined,
    blocks: dialect.prefixes ? [] : blocks.map(({ bytes }) => bytes),
    payload: dialect.prefixes ? blocks.map(({ prefix, bytes }) => ({ prefix, data: bytes })) : [],
    blockPresences: dialect.presences ? blockPresences : []
  })
}

/** Omits default values, as Go does. */
function entryOf({ cid, kind, cancel, sendDontHave }: WantEntry, { presences }: Dialect): Entry {
  return {
    cid: cid.bytes,
    priority: WANT_PRIORITY,
    cancel: cancel || undefined,
    wantType: presences && kind === 'have' ? WantType.HAVE : undefined,
    sendDontHave: (presences && sendDontHave) || undefined
  }
}

/**
 * Decodes a message. Wants, presences and blocks beyond {@link MAX_WANTS} each are ignored; peers repeat their wants.
 *
 * @throws Error if the message is malformed
 */
export function decodeMessage(bytes: Uint8Array): ReceivedMessage {
  const { entries, full, presences, blocks } = decodeBitswap(bytes, MAX_WANTS)
  return {
    wants: entries.map(wantOf),
    full,
    presences: presences.map(({ cid, type }) => ({ cid: copyCid(cid), isThere: type !== PresenceType.DONT_HAVE })),
    blocks: blocks.flatMap(({ data }) => (data === undefined ? [] : [data]))
  }
}

function wantOf({ cid, wantType, cancel = false, sendDontHave = false }: Entry): WantEntry {
  return { cid: copyCid(cid), kind: wantType === WantType.HAVE ? 'have' : 'block', cancel, sendDontHave }
}

/** Copies and decodes a CID, so that a retained CID does not keep a message of megabytes in memory. */
function copyCid(bytes: Uint8Array | undefined): CID {
  if (bytes === undefined) throw malformed('an entry without a CID')
  if (bytes.length > MAX_CID_SIZE) throw malformed(`a CID of ${bytes.length} bytes`)
  return CID.decode(new Uint8Array(bytes))
}

function malformed(reason: string): ClusterError {
  return new ClusterError('ERR_BAD_ENCODING', `malformed bitswap message: ${reason}`)
}
