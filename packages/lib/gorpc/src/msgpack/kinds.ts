import { cidFromBytes, isDefined, peerIdFromBytes, peerIdToBytes, Time, UNDEFINED_CID } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { multiaddrFromBytes, multiaddrToBytes } from '@ipfs-cluster/p2p/multiaddr'
import type { CID } from 'multiformats/cid'
import type { MsgpackCodec } from './codec.ts'
import type { MsgpackReader } from './reader.ts'
import type { MsgpackWriter } from './writer.ts'

/** A binary CID; nil is {@link UNDEFINED_CID}. */
export const cid: MsgpackCodec<CID> = {
  write(writer, value) {
    if (isDefined(value)) writer.bytes(value.bytes)
    else writer.nil()
  },
  read(reader) {
    const bytes = reader.bytes()
    try {
      return cidFromBytes(bytes)
    } catch (err) {
      throw reader.fail(`invalid cid: ${messageOf(err)}`)
    }
  },
  zero: () => UNDEFINED_CID,
  isEmpty: (value) => !isDefined(value)
}

/** A peer ID as its multihash. An unknown one is an empty text, which can be encoded but not decoded, as in Go. */
export const peerId: MsgpackCodec<PeerId> = {
  write(writer, value) {
    if (value === '') writer.text('')
    else writer.bytes(peerIdToBytes(value))
  },
  read: (reader) => peerIdFromBytes(reader.bytes()),
  zero: () => '',
  isEmpty: (value) => value === ''
}

export const multiaddr: MsgpackCodec<Multiaddr> = {
  write(writer, value) {
    if (value === '') writer.text('')
    else writer.bytes(multiaddrToBytes(value))
  },
  read: (reader) => multiaddrFromBytes(reader.bytes()),
  zero: () => '',
  isEmpty: (value) => value === ''
}

/** Times travel in UTC; the zero time is nil. */
export const time: MsgpackCodec<Time> = {
  write: writeTime,
  read: readTime,
  zero: () => Time.ZERO,
  isEmpty: (value) => value.isZero
}

const TWO_32 = 2 ** 32
const TWO_34 = 2 ** 34

/** Type of a timestamp extension, which Go reads but never writes. */
const TIMESTAMP = -1

/** 4 bytes for small whole seconds, 8 for seconds below 2^34 with a fraction, otherwise 12. */
function timeSize({ seconds, nanoseconds }: Time): number {
  if (seconds < 0 || seconds >= TWO_34) return 12
  return nanoseconds === 0 && seconds < TWO_32 ? 4 : 8
}

function writeTime(writer: MsgpackWriter, time: Time): void {
  const { seconds, nanoseconds } = time
  if (time.isZero) {
    writer.nil()
    return
  }
  const size = timeSize(time)
  const buffer = Buffer.alloc(size)
  if (size === 4) {
    buffer.writeUInt32BE(seconds)
  } else if (size === 8) {
    buffer.writeBigUInt64BE((BigInt(nanoseconds) << 34n) | BigInt(seconds))
  } else {
    buffer.writeUInt32BE(nanoseconds)
    buffer.writeBigInt64BE(BigInt(seconds), 4)
  }
  writer.bytes(buffer)
}

function readTime(reader: MsgpackReader): Time {
  const extension = reader.tryExtension()
  if (extension !== undefined && extension.type !== TIMESTAMP)
    throw reader.fail(`extension ${extension.type} is not a timestamp`)
  const bytes = extension?.data ?? reader.bytes()
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  switch (bytes.length) {
    case 4:
      return new Time(view.getUint32(0), 0, 0)
    case 8:
      return new Time(
        (view.getUint32(0) & 3) * TWO_32 + view.getUint32(4),
        checkFraction(reader, view.getUint32(0) >>> 2),
        0
      )
    case 12:
      return new Time(Number(view.getBigInt64(4)), checkFraction(reader, view.getUint32(0)), 0)
    default:
      throw reader.fail(`invalid length of bytes for decoding time - expecting 4 or 8 or 12, got ${bytes.length}`)
  }
}

function checkFraction(reader: MsgpackReader, nanoseconds: number): number {
  if (nanoseconds < 1e9) return nanoseconds
  throw reader.fail(`${nanoseconds} nanoseconds is out of range for a fraction of a second`)
}
