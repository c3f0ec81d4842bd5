import { compareText, isDefined, peerIdFromBytes, peerIdToBytes, UNDEFINED_CID } from '@ipfs-cluster/api'
import type { Pin, Time } from '@ipfs-cluster/api'
import { multiaddrFromBytes, multiaddrToBytes } from '@ipfs-cluster/p2p/multiaddr'
import { ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import type { CID } from 'multiformats/cid'
import { OptionsField, PIN_TYPES, PinField } from './pin-fields.ts'
import { tryCid, readPinSpans } from './pin-spans.ts'
import type { Span } from './pin-spans.ts'

/** The stored fields of a pin: binary CIDs and peer IDs, times in Unix seconds. */
export interface PinFields extends Pick<
  Pin,
  'type' | 'maxDepth' | 'replicationFactorMin' | 'replicationFactorMax' | 'name' | 'shardSize'
> {
  cid: Uint8Array | undefined
  allocations: readonly Uint8Array[]
  reference: Uint8Array | undefined
  /** The metadata entries, sorted by key, so that equal pins have equal encodings. */
  metadata: readonly (readonly [key: string, value: string])[]
  pinUpdate: Uint8Array | undefined
  /** The expiry; 0 if the pin never expires. */
  expireAt: number
  origins: readonly Uint8Array[]
  /** The time of the pin; 0 if unknown. */
  timestamp: number
}

/**
 * Encodes a pin for the datastore and for CRDT deltas. The mode and the user's preferred peers are not stored, and
 * times are truncated to seconds.
 *
 * @throws ClusterError if a peer ID or an origin is malformed
 */
export function encodePin(pin: Pin): Uint8Array<ArrayBuffer> {
  const writer = new ProtobufWriter()
  writePin(writer, pinFields(pin))
  return writer.finish()
}

/** @throws ClusterError if a peer ID or an origin is malformed */
export function pinFields(pin: Pin): PinFields {
  return {
    cid: isDefined(pin.cid) ? pin.cid.bytes : undefined,
    type: pin.type,
    allocations: pin.allocations?.map(peerIdToBytes) ?? [],
    maxDepth: pin.maxDepth,
    reference: pin.reference?.bytes,
    replicationFactorMin: pin.replicationFactorMin,
    replicationFactorMax: pin.replicationFactorMax,
    name: pin.name,
    shardSize: pin.shardSize,
    metadata: Object.entries(pin.metadata ?? {}).sort(([a], [b]) => compareText(a, b)),
    pinUpdate: pin.pinUpdate?.bytes,
    expireAt: storedSeconds(pin.expireAt),
    origins: pin.origins?.map(multiaddrToBytes) ?? [],
    timestamp: storedSeconds(pin.timestamp)
  }
}

/** Appends an encoded pin. */
export function writePin(writer: ProtobufWriter, pin: PinFields): void {
  if (pin.cid !== undefined) writer.bytes(PinField.CID, pin.cid)
  writer.uint64(PinField.TYPE, Math.max(0, PIN_TYPES.indexOf(pin.type)))
  for (const peer of pin.allocations) writer.alwaysBytes(PinField.ALLOCATIONS, peer)
  writer.sint32(PinField.MAX_DEPTH, pin.maxDepth)
  if (pin.reference !== undefined) writer.bytes(PinField.REFERENCE, pin.reference)
  writer.message(PinField.OPTIONS, () => writeOptions(writer, pin))
  writer.int64(PinField.TIMESTAMP, pin.timestamp)
}

function writeOptions(writer: ProtobufWriter, pin: PinFields): void {
  writer
    .sint32(OptionsField.REPLICATION_MIN, pin.replicationFactorMin)
    .sint32(OptionsField.REPLICATION_MAX, pin.replicationFactorMax)
    .string(OptionsField.NAME, pin.name)
    .uint64(OptionsField.SHARD_SIZE, Math.min(pin.shardSize, Number.MAX_SAFE_INTEGER))
  if (pin.pinUpdate !== undefined) writer.bytes(OptionsField.PIN_UPDATE, pin.pinUpdate)
  writer.int64(OptionsField.EXPIRE_AT, pin.expireAt)
  for (const origin of pin.origins) writer.alwaysBytes(OptionsField.ORIGINS, origin)
  for (const [key, value] of pin.metadata) {
    writer.message(OptionsField.SORTED_METADATA, () => writer.string(1, key).string(2, value))
  }
}

/** Unix seconds; 0 for the zero time. */
function storedSeconds(time: Time): number {
  return time.isZero ? 0 : time.seconds
}

/**
 * Decodes a stored pin.
 *
 * @param cid - CID from the key of the pin, which takes precedence over the encoded one
 * @throws ClusterError if the bytes are malformed
 */
export function decodePin(bytes: Uint8Array, cid?: CID): Pin {
  const value = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const textAt = ({ start, end }: Span): string => value.toString('utf8', start, end)
  const view = readPinSpans(value)
  return {
    replicationFactorMin: view.replicationFactorMin,
    replicationFactorMax: view.replicationFactorMax,
    name: textAt(view.name),
    mode: view.maxDepth === 0 ? 'direct' : 'recursive',
    shardSize: view.shardSize,
    userAllocations: null,
    expireAt: view.expireAt,
    metadata:
      view.metadata.length === 0
        ? null
        : Object.fromEntries(view.metadata.map((entry) => [textAt(entry.key), textAt(entry.value)])),
    pinUpdate: view.pinUpdate,
    origins: view.origins?.map(multiaddrFromBytes) ?? [],
    cid: cid ?? tryCid(value.subarray(view.cid.start, view.cid.end)) ?? UNDEFINED_CID,
    type: view.type,
    allocations: view.allocations.map(peerIdFromBytes),
    maxDepth: view.maxDepth,
    reference: view.reference,
    timestamp: view.timestamp
  }
}

/** True if two pins are stored as the same bytes. */
export function isSamePin(a: Pin | undefined, b: Pin): boolean {
  return a !== undefined && Buffer.compare(encodePin(a), encodePin(b)) === 0
}
