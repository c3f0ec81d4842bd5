import { encodeBase32Upper, peerIdToBytes, statusFromBits, Time } from '@ipfs-cluster/api'
import type { PeerId, PinInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import type { StreamingMethod } from '@ipfs-cluster/gorpc'
import { messageOf } from '@ipfs-cluster/utils'
import { isPinKey, msgpack, pinKey, pinKeyToCid } from '../codec/index.ts'
import type { DetailedStatus, PeerPin, SettledStatus } from '../pintracker/index.ts'
import { detailedPin, settledStatuses, unpinnedInfo } from '../pintracker/index.ts'
import { SERVICES } from '../rpc/services.ts'

const { decodeMsgpack, encodeMsgpack, pinInfoMsgpack, text } = msgpack
const { StatusAll } = SERVICES.PinTracker

/** `PinTracker.StatusAll` of the Go release, with each `PinInfo` of the reply left encoded. */
export const STATUS_ALL: StreamingMethod<StatusFilter, Uint8Array> = {
  ...StatusAll,
  reply: { ...msgpack.view, read: (reader) => reader.rest() }
}

/** Statuses of settled pins. Go peers report `unexpectedly_unpinned` with an error. */
const SETTLED: ReadonlySet<TrackerStatus> = new Set<TrackerStatus>(['pinned', 'remote', 'sharded'])

/** Encoded keys of a `PinInfo` (docs/spec/wire.md#24-types). */
const KEY = {
  cid: keyOf('c'),
  peer: keyOf('p'),
  /** Fields of the pin, which the receiver has itself. */
  pin: ['m', 'o', 'g', 't', 'md'].map(keyOf),
  /** Fields of the reporting peer, in this order. */
  source: ['pn', 'i', 'ia'].map(keyOf),
  status: keyOf('st'),
  timestamp: keyOf('ts')
}

/** Encoded entries without information: no error, no attempts, no priority. */
const EMPTY_ENTRIES = [
  Buffer.concat([keyOf('e'), encodeMsgpack(text, '')]),
  Buffer.concat([keyOf('a'), encodeMsgpack(msgpack.int, 0)]),
  Buffer.concat([keyOf('y'), encodeMsgpack(msgpack.boolean, false)])
]

function keyOf(key: string): Uint8Array {
  return encodeMsgpack(text, key)
}

/**
 * Decodes the listing of a Go peer. It has half a kilobyte per pin, nearly all of which is known here or the same for
 * all pins. So only the fields that can differ are decoded for settled pins.
 *
 * @throws ClusterError `ERR_BAD_ENCODING` if a status with details is malformed
 */
export async function* decodeGoListing(
  peer: PeerId,
  batches: AsyncIterable<readonly Uint8Array[]>
): AsyncGenerator<readonly PeerPin[], void, undefined> {
  const decoder = new GoStatusDecoder(peer)
  for await (const batch of batches) yield batch.map((bytes) => decoder.decode(bytes))
}

/** The fields of a settled `PinInfo` that can differ. */
interface SettledFields {
  /** Key of the pin in the pinset. */
  readonly key: string
  readonly status: TrackerStatus
  /** Unix seconds. */
  readonly timestamp: number
  /** Encoded fields of the reporting peer. */
  readonly source: Uint8Array
}

class GoStatusDecoder {
  readonly #peer: PeerId
  readonly #peerBytes: Uint8Array
  /** Encoded fields of the reporting peer that {@link #settled} was created from. */
  #source: Uint8Array | undefined
  #settled: ReturnType<typeof settledStatuses>

  constructor(peer: PeerId) {
    this.#peer = peer
    this.#peerBytes = peerIdToBytes(peer)
    this.#settled = settledStatuses({ peerId: peer, peername: '', ipfsPeerId: '', ipfsPeerAddresses: [] })
  }

  decode(bytes: Uint8Array): PeerPin {
    const fields = this.#tryReadSettled(bytes)
    if (fields === undefined) {
      const info = decodeMsgpack(pinInfoMsgpack, bytes)
      return detailedPin(pinKey(info.cid), { ...info, peer: this.#peer })
    }
    const { key, status, timestamp, source } = fields
    if (this.#source === undefined || Buffer.compare(this.#source, source) !== 0) {
      const { peername, ipfsPeerId, ipfsPeerAddresses } = decodeMsgpack(pinInfoMsgpack, bytes)
      this.#settled = settledStatuses({ peerId: this.#peer, peername, ipfsPeerId, ipfsPeerAddresses, isRemote: true })
      this.#source = new Uint8Array(source)
    }
    const [settled] = this.#settled(status)
    return { key, value: undefined, peers: [new EncodedStatus(key, bytes, settled, timestamp)] }
  }

  /** @returns undefined if it has to be decoded completely, which reports the error if it is malformed */
  #tryReadSettled(bytes: Uint8Array): SettledFields | undefined {
    try {
      return this.#readSettled(bytes)
    } catch {
      return undefined
    }
  }

  /** @returns undefined if there are details */
  #readSettled(bytes: Uint8Array): SettledFields | undefined {
    const reader = new msgpack.MsgpackReader(bytes)
    if (reader.peek() !== msgpack.Kind.MAP) return undefined
    let cid: Uint8Array | undefined
    let status: TrackerStatus | undefined
    let timestamp: number | undefined
    let sourceStart = 0
    let sourceEnd = 0
    for (let left = reader.mapHeader(); left > 0; left--) {
      const start = reader.offset
      if (reader.tryEncoded(KEY.cid)) cid = reader.bytes()
      else if (reader.tryEncoded(KEY.status)) status = statusFromBits(reader.integer())
      else if (reader.tryEncoded(KEY.timestamp)) timestamp = readSeconds(reader.bytes())
      else if (reader.tryEncoded(KEY.peer)) {
        if (Buffer.compare(reader.bytes(), this.#peerBytes) !== 0) return undefined
      } else if (skipEntry(reader, KEY.source)) {
        if (sourceEnd === 0) sourceStart = start
        sourceEnd = reader.offset
      } else if (!skipEntry(reader, KEY.pin) && !EMPTY_ENTRIES.some((entry) => reader.tryEncoded(entry)))
        return undefined
    }
    if (cid === undefined || status === undefined || timestamp === undefined || !SETTLED.has(status)) return undefined
    const key = encodeBase32Upper(cid)
    if (!isPinKey(key)) return undefined
    return { key, status, timestamp, source: bytes.subarray(sourceStart, sourceEnd) }
  }
}

/** Status of a settled pin, whose `PinInfo` is decoded only on access. */
class EncodedStatus implements DetailedStatus {
  readonly settled: SettledStatus
  readonly settledAt: number
  readonly #key: string
  readonly #bytes: Uint8Array
  #info: PinInfo | undefined

  constructor(key: string, bytes: Uint8Array, settled: SettledStatus, settledAt: number) {
    this.settled = settled
    this.settledAt = settledAt
    this.#key = key
    this.#bytes = bytes
  }

  get info(): PinInfo {
    return (this.#info ??= this.#decode())
  }

  /** If it is malformed, the error becomes the status of this pin, since the listing has already begun. */
  #decode(): PinInfo {
    try {
      return { ...decodeMsgpack(pinInfoMsgpack, this.#bytes), peer: this.settled.source.peerId }
    } catch (err) {
      const unknown = unpinnedInfo(pinKeyToCid(this.#key), this.settled.source, Time.ZERO)
      return { ...unknown, status: 'cluster_error', error: messageOf(err) }
    }
  }
}

/** Skips the next entry of a map if it has one of these keys. */
function skipEntry(reader: msgpack.MsgpackReader, keys: readonly Uint8Array[]): boolean {
  for (const key of keys) {
    if (!reader.tryEncoded(key)) continue
    reader.skip()
    return true
  }
  return false
}

/** @returns undefined for a time with a fraction or after 2106, which has another encoding */
function readSeconds(bytes: Uint8Array): number | undefined {
  if (bytes.length !== 4) return undefined
  return new DataView(bytes.buffer, bytes.byteOffset, 4).getUint32(0)
}
