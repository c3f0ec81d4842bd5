import type { Pin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { decodePin, PinLine, readPinPlacement } from '../../codec/index.ts'
import type { UnreadablePin } from '../../state/interface.ts'

/** A pin as a line, or as stored (docs/spec/wire.md#31-protobuf). */
export type EncodedPin = PinLine | UnreadablePin | Uint8Array

/** @throws ClusterError, SyntaxError if the pin is malformed */
export function decodeAnyPin(pin: EncodedPin, cid: CID): Pin {
  if (pin instanceof PinLine) return pin.decode()
  if ('cause' in pin) throw pin.cause
  return decodePin(pin, cid)
}

/** Timestamp of a pin in Unix seconds; undefined if the pin is malformed. */
export function secondsOf(pin: EncodedPin): number | undefined {
  if (pin instanceof PinLine) return pin.seconds
  if ('cause' in pin) return undefined
  try {
    return readPinPlacement(pin).timestamp.seconds
  } catch {
    return undefined
  }
}
