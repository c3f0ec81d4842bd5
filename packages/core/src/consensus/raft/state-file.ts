import type { StoredPin } from '../../state/index.ts'
import { msgpack, pinKeyToCid } from '../../state/codec/index.ts'

const { decodeMsgpack, field, MsgpackFramer, MsgpackWriter, struct, text, view } = msgpack

interface StateEntry {
  key: string
  value: Uint8Array
}

/** A pin in a snapshot: key and protobuf message. Pins follow one another without framing. */
const codec = struct<StateEntry>({ key: field('k', text), value: field('v', view) })

/** Encodes some pins of a snapshot. */
export function encodeStatePins(pins: readonly StoredPin[]): Uint8Array {
  const writer = new MsgpackWriter()
  for (const pin of pins) codec.write(writer, pin)
  return writer.finish()
}

/**
 * Decodes the pins of a snapshot.
 *
 * @param bytes - in chunks of any size
 * @returns the pins in batches, one per chunk
 * @throws ClusterError `ERR_BAD_ENCODING` if the bytes are malformed
 */
export async function* decodeStatePins(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<readonly StoredPin[]> {
  const framer = new MsgpackFramer()
  for await (const piece of bytes) {
    framer.push(piece)
    const pins: StoredPin[] = []
    for (;;) {
      const value = framer.next()
      if (value === undefined) break
      const pin = decodeMsgpack(codec, value)
      // Some datastores of the Go release add a leading slash.
      pins.push(pin.key.startsWith('/') ? { key: pin.key.slice(1), value: pin.value } : pin)
    }
    if (pins.length > 0) yield pins
  }
  if (framer.pending > 0) throw new Error('the snapshot is truncated in the middle of a pin')
}

/** @throws ClusterError `ERR_BAD_ENCODING` if the state does not consist of pins */
export async function verifyStatePins(state: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const pins of decodeStatePins(state)) for (const { key } of pins) pinKeyToCid(key)
}
