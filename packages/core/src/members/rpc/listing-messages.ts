import type { PeerId, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import { ClusterError, compareText } from '@ipfs-cluster/api'
import { isPinKey, msgpack, pinKeyToCid } from '../../state/codec/index.ts'
import type { MemberEntry, StatusSource } from '../../tracker/index.ts'
import { detailedEntry, infoOf, settledStatuses } from '../../tracker/index.ts'

// Peers of this implementation list many pins in one message. A settled pin takes its key, its time and one byte, a
// fraction of the bytes that the Go release sends (docs/dev/decisions/0031-compact-status-messages.md).

/** Pins to list, sorted by key. */
export interface ListingQuery {
  filter: StatusFilter
  /** Keys of the pins in the pinset. An empty list selects all pins. */
  keys: readonly string[]
  /** Set if the caller lacks the pins. */
  withPins: boolean
}

/** A batch of pins, and the peer that lists them. */
export interface ListingMessage extends Pick<StatusSource, 'peername' | 'ipfsPeerId' | 'ipfsPeerAddresses'> {
  /** Keys of the settled pins, separated by commas. */
  keys: string
  /** Time of each settled pin: Unix seconds as a little-endian double. */
  times: Uint8Array
  /** Status of each settled pin: a byte, the index in {@link STATUSES}. */
  statuses: Uint8Array
  /** Pins with details: for each, a header, the key and a msgpack `PinInfo`. */
  pins: Uint8Array
}

const { boolean, field, int, list, multiaddr, optional, peerId, struct, text, view } = msgpack

export const listingQuery: msgpack.MsgpackCodec<ListingQuery> = struct<ListingQuery>({
  filter: field('f', int),
  keys: optional('k', list(text)),
  withPins: optional('p', boolean)
})

export const listingMessage: msgpack.MsgpackCodec<ListingMessage> = struct<ListingMessage>({
  peername: optional('pn', text),
  ipfsPeerId: optional('i', peerId),
  ipfsPeerAddresses: optional('ia', list(multiaddr)),
  keys: optional('k', text),
  times: optional('t', view),
  statuses: optional('s', view),
  pins: field('p', view)
})

/** Statuses of settled pins, indexed by their byte. */
const STATUSES: readonly TrackerStatus[] = ['pinned', 'unexpectedly_unpinned', 'remote', 'sharded', 'pin_queued']
/** Status byte of a pin that is sent as a msgpack `PinInfo`. */
const DETAILED = 0xff

/** Length of the header of a pin: its status, then the lengths of key and value in four bytes each. */
const HEADER = 9

const KEY = /^[A-Z2-7]+$/

/**
 * Encodes a listing.
 *
 * @param withPins - if true, sends every pin with all details, for a receiver that lacks them
 */
export async function* encodeListing(
  batches: AsyncIterable<readonly MemberEntry[]>,
  withPins: boolean
): AsyncGenerator<ListingMessage, void, undefined> {
  for await (const pins of batches) {
    const [first] = pins
    if (first === undefined) continue
    const [peer] = first.peers
    const { peername, ipfsPeerId, ipfsPeerAddresses } = peer.info === undefined ? peer.source : peer.info
    yield { peername, ipfsPeerId, ipfsPeerAddresses, ...encodePins(pins, withPins) }
  }
}

/** @throws ClusterError `ERR_BAD_ENCODING` if a message is malformed */
export async function* decodeListing(
  peer: PeerId,
  messages: AsyncIterable<ListingMessage>
): AsyncGenerator<readonly MemberEntry[], void, undefined> {
  let source: StatusSource = { peerId: peer, peername: '', ipfsPeerId: '', ipfsPeerAddresses: [], isRemote: true }
  let settled = settledStatuses(source)
  for await (const { peername, ipfsPeerId, ipfsPeerAddresses, ...pins } of messages) {
    const header = { peername, ipfsPeerId, ipfsPeerAddresses }
    if (!isSame(header, source)) {
      source = { ...source, ...header }
      settled = settledStatuses(source)
    }
    yield decodePins(peer, pins, settled)
  }
}

type Pins = Pick<ListingMessage, 'keys' | 'times' | 'statuses' | 'pins'>
type Header = Omit<ListingMessage, keyof Pins>

function isSame(a: Header, b: Header): boolean {
  const addresses = ({ ipfsPeerAddresses }: Header): string => ipfsPeerAddresses.join()
  return a.peername === b.peername && a.ipfsPeerId === b.ipfsPeerId && addresses(a) === addresses(b)
}

/** Encodes a batch. Unreadable pins are omitted: the receiver stores the same pinset, and reports them itself. */
function encodePins(pins: readonly MemberEntry[], withPins: boolean): Pins {
  const keys: string[] = []
  const times: number[] = []
  const statuses: number[] = []
  const detailed: Uint8Array[] = []
  for (const entry of pins) {
    const status = entry.peers[0]
    if (withPins || entry.pin?.isDamaged !== false || status.info !== undefined) {
      detailed.push(...tryEncodePin(entry))
      continue
    }
    keys.push(entry.key)
    times.push(entry.pin.seconds)
    statuses.push(STATUSES.indexOf(status.status))
  }
  return {
    // The fields are sent as columns, because V8 joins and splits columns faster than a loop reads and writes rows.
    keys: keys.join(),
    times: new Uint8Array(new Float64Array(times).buffer),
    statuses: Uint8Array.from(statuses),
    pins: Buffer.concat(detailed)
  }
}

/** Encodes a pin with its details. Returns an empty list for a pin that cannot be decoded. */
function tryEncodePin(entry: MemberEntry): Uint8Array[] {
  try {
    const value = msgpack.encodeMsgpack(msgpack.pinInfoMsgpack, infoOf(entry))
    const header = Buffer.allocUnsafe(HEADER)
    header[0] = DETAILED
    header.writeUInt32BE(entry.key.length, 1)
    header.writeUInt32BE(value.length, 5)
    return [header, Buffer.from(entry.key, 'latin1'), value]
  } catch {
    return []
  }
}

function decodePins(
  peer: PeerId,
  { pins, ...columns }: Pins,
  settled: ReturnType<typeof settledStatuses>
): MemberEntry[] {
  const rows = decodeRows(peer, pins)
  if (columns.keys === '') return rows
  const settledPins = decodeColumns(columns, settled)
  if (rows.length === 0) return settledPins
  return [...settledPins, ...rows].sort((a, b) => compareText(a.key, b.key))
}

function decodeColumns(
  { keys, times, statuses }: Omit<Pins, 'pins'>,
  settled: ReturnType<typeof settledStatuses>
): MemberEntry[] {
  const pins: MemberEntry[] = []
  const each = keys.split(',')
  if (times.length !== each.length * 8 || statuses.length !== each.length) throw malformed('truncated')
  const seconds = new Float64Array(Uint8Array.from(times).buffer)
  each.forEach((key, i) => {
    const status = statusAt(statuses[i] ?? DETAILED)
    if (isKeyOfPin(key)) pins.push({ key, pin: undefined, peers: settled(status), pinnedAt: seconds[i] ?? 0 })
  })
  return pins
}

function decodeRows(peer: PeerId, { buffer, byteOffset, byteLength }: Uint8Array): MemberEntry[] {
  const bytes = Buffer.from(buffer, byteOffset, byteLength)
  const pins: MemberEntry[] = []
  for (let at = 0; at < bytes.length;) {
    if (bytes.length - at < HEADER) throw malformed('truncated')
    const status = bytes[at] ?? DETAILED
    const keyEnd = at + HEADER + bytes.readUInt32BE(at + 1)
    const end = keyEnd + bytes.readUInt32BE(at + 5)
    if (end > bytes.length) throw malformed('truncated')
    const key = bytes.toString('latin1', at + HEADER, keyEnd)
    const value = bytes.subarray(keyEnd, end)
    const isPin = isKeyOfPin(key)
    if (status !== DETAILED) throw malformed(`invalid status ${status}`)
    const info = msgpack.decodeMsgpack(msgpack.pinInfoMsgpack, value)
    if (isPin) pins.push(detailedEntry(key, { ...info, cid: pinKeyToCid(key), peer }))
    at = end
  }
  return pins
}

function statusAt(byte: number): TrackerStatus {
  const status = STATUSES[byte]
  if (status === undefined) throw malformed(`invalid status ${byte}`)
  return status
}

/** False for a key that any member can put into the pinset, but that encodes no CID. */
function isKeyOfPin(key: string): boolean {
  if (isPinKey(key)) return true
  if (!KEY.test(key)) throw malformed('invalid key')
  return false
}

function malformed(reason: string): ClusterError {
  return new ClusterError('ERR_BAD_ENCODING', `malformed list of pins: ${reason}`)
}
