/**
 * @packageDocumentation
 *
 * Binary encodings of the api types: protobuf for stored pins and CRDT deltas, msgpack for the RPC, and the datastore
 * keys of pins.
 *
 * @example
 * const bytes = encodePin(pin)
 * await store.put(pinKey(pin.cid), bytes)
 *
 * const message = msgpack.encodeMsgpack(msgpack.pinMsgpack, pin)
 *
 * interface Header { service: string, method: string }
 * const header = msgpack.struct<Header>({
 *   service: msgpack.field('Name', msgpack.text),
 *   method: msgpack.field('Method', msgpack.text)
 * })
 */
export { peerIdFromBytes, peerIdToBytes } from '@ipfs-cluster/api'
export * as msgpack from './msgpack/index.ts'
export { multiaddrFromBytes, multiaddrToBytes } from '@ipfs-cluster/p2p/multiaddr'
export { cidTextOfKey, isPinKey, keyOfCidText, keyToText, pinKey, pinKeyToCid } from './pin-key.ts'
export { decodePin, encodePin, pinFields, writePin } from './pin.ts'
export type { PinFields } from './pin.ts'
export { ProtobufReader, WireType } from '@ipfs-cluster/p2p/protobuf'
export { ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
export { LineBuffer } from './line-buffer.ts'
export { putStoredPin } from './stored-pin-line.ts'
export { readPinPlacement } from './pin-placement.ts'
export type { PinPlacement } from './pin-placement.ts'
