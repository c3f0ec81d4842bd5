import * as fc from 'fast-check'
import type { Attack, Input } from '../attack.ts'
import { sample } from '../attack.ts'
import { anyBytes, anyFields, framed, HUGE_NUMBERS, mutated, preview, varint } from '../bytes.ts'
import type { Ending, HostilePeer } from '../hostile-peer.ts'

const ENDINGS: readonly Ending[] = ['closeWrite', 'abort', 'close', 'leave']

/** A protocol with one stream per exchange. */
export interface StreamProtocol extends Pick<Attack, 'name' | 'verifyDelivery'> {
  protocol: string
  /** True if messages have a varint length prefix. */
  isFramed: boolean
  /** Valid messages without the length prefix, which are mutated. */
  valid: readonly Uint8Array[]
  /** Malformed messages without the length prefix. */
  malformed: readonly Uint8Array[]
}

/** Inputs that apply to any stream protocol, and those of the given one. */
export function streamAttack({ name, verifyDelivery, protocol, isFramed, valid, malformed }: StreamProtocol): Attack {
  const wrap = isFramed ? framed : (bytes: Uint8Array): Uint8Array => bytes
  const made: Uint8Array[] = [
    new Uint8Array(0),
    ...(isFramed ? invalidLengths() : []),
    ...malformed.map(wrap),
    ...valid.flatMap((message) => [Buffer.concat([wrap(message), wrap(message)]), wrap(message).subarray(0, -1)])
  ]
  const input = (bytes: Uint8Array, ending: Ending): Input => ({
    description: `${protocol}, ${ending}: ${preview(bytes)}`,
    send: (peer: HostilePeer) => peer.send(protocol, bytes, ending)
  })
  const random = fc.oneof(
    anyBytes,
    anyBytes.map(wrap),
    anyFields.map(wrap),
    mutated(valid.length > 0 ? valid : [new Uint8Array(4)]).map(wrap),
    mutated(valid.map(wrap))
  )
  return {
    name,
    verifyDelivery,
    inputs: async (seed, count) => [
      ...made.map((bytes, i) => input(bytes, ENDINGS[i % ENDINGS.length] ?? 'abort')),
      ...(await sample(fc.tuple(random, fc.constantFrom(...ENDINGS)), seed, Math.max(0, count - made.length))).map(
        ([bytes, ending]) => input(bytes, ending)
      )
    ]
  }
}

/** Length prefixes that are malformed or do not match the data. */
function invalidLengths(): Uint8Array[] {
  return [
    ...HUGE_NUMBERS.map(varint),
    ...HUGE_NUMBERS.map((length) => Buffer.concat([varint(length), new Uint8Array(1000)])),
    new Uint8Array(12).fill(0x80),
    new Uint8Array(1000).fill(0xff),
    varint(0n),
    new Uint8Array(5000)
  ]
}
