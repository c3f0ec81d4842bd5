import { PinTypeBits, statusFromBits, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PinMode, PinType, TrackerStatus } from '@ipfs-cluster/api'
import { int, uint } from '@ipfs-cluster/gorpc/msgpack'
import type { MsgpackCodec } from '@ipfs-cluster/gorpc/msgpack'

export const pinMode: MsgpackCodec<PinMode> = {
  write: (writer, value) => writer.int(value === 'direct' ? 1 : 0),
  read: (reader) => (reader.integer() === 1 ? 'direct' : 'recursive'),
  zero: () => 'recursive',
  isEmpty: (value) => value === 'recursive'
}

const PIN_TYPE_BY_BITS = new Map(
  (Object.entries(PinTypeBits) as [PinType, number][]).map(([type, bits]) => [bits, type])
)

export const pinType: MsgpackCodec<PinType> = {
  write: (writer, value) => uint.write(writer, PinTypeBits[value]),
  read: (reader) => PIN_TYPE_BY_BITS.get(reader.integer()) ?? 'bad-type',
  zero: () => 'bad-type',
  isEmpty: () => false
}

export const trackerStatus: MsgpackCodec<TrackerStatus> = {
  write: (writer, value) => int.write(writer, TrackerStatusBits[value]),
  read: (reader) => statusFromBits(reader.integer()),
  zero: () => 'undefined',
  isEmpty: (value) => value === 'undefined'
}
