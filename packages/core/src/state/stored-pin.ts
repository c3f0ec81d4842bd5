import { PinTypeBits } from '@ipfs-cluster/api'
import { ProtobufReader } from '@ipfs-cluster/p2p/protobuf'
import { PIN_TYPES, PinField } from './codec/pin-fields.ts'

/**
 * Returns the type bit of a stored pin, or the bit of `bad-type` if no type is stored. Listings by type call this for
 * every pin. The type is one of the first fields, so this takes an eighth of the time of `readPinSpans`.
 */
export function storedPinTypeBit(value: Uint8Array): number {
  return PinTypeBits[PIN_TYPES[typeNumber(value)] ?? 'bad-type']
}

function typeNumber(value: Uint8Array): number {
  try {
    const reader = new ProtobufReader(value)
    while (reader.next()) {
      if (reader.field === PinField.TYPE) return reader.uint32()
      reader.skip()
    }
  } catch {
    // The pin is damaged, which is reported when it is decoded.
  }
  return 0
}

/** @param types - sum of `PinTypeBits`; 0 selects all types */
export function isOfType(type: number, types: number): boolean {
  return isEvery(types) || (type & types) !== 0
}

/** True if a selection by type includes all pins. */
export function isEvery(types: number): boolean {
  return types === 0 || (types & PinTypeBits.all) === PinTypeBits.all
}
