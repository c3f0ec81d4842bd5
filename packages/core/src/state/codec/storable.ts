import { ClusterError, parseJSON, peerIdToBytes, Pin } from '@ipfs-cluster/api'
import { assertDigestLimit, SHA2_256 } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey, pinKeyToCid } from './pin-key.ts'
import { decodePin, encodePin } from './pin.ts'

const MAX_ORDINARY = 1_000_000

/**
 * Returns the reason why a pin would not survive a round trip through the pinset and a backup unchanged; undefined if
 * it would.
 */
export function whyUnstorable(pin: Pin): string | undefined {
  try {
    if (isOrdinary(pin)) return undefined
    assertDigestLimit(pin.cid)
    const bytes = encodePin(pin)
    const stored = decodePin(bytes, pinKeyToCid(pinKey(pin.cid)))
    const factors = ['replicationFactorMin', 'replicationFactorMax'] as const
    if (factors.some((factor) => stored[factor] !== pin[factor])) return 'a replication factor is out of range'
    const restored = Pin.fromJSON(parseJSON(Pin.toText(stored)))
    return Buffer.compare(encodePin(restored), bytes) === 0 ? undefined : 'a value changes when it is decoded'
  } catch (err) {
    return messageOf(err)
  }
}

/**
 * True if each field is far from the limits of the encodings, which is much cheaper to check than a round trip.
 *
 * @throws ClusterError for a malformed peer ID
 */
function isOrdinary(pin: Pin): boolean {
  const { cid, pinUpdate, reference, origins, metadata, timestamp, expireAt } = pin
  const numbers = [pin.replicationFactorMin, pin.replicationFactorMax, pin.maxDepth]
  for (const peer of pin.allocations ?? []) peerIdToBytes(peer)
  return (
    pin.type === 'pin' &&
    [cid, pinUpdate, reference].every((each) => each === null || isOrdinaryCid(each)) &&
    numbers.every((number) => Number.isInteger(number) && number >= -1 && number <= MAX_ORDINARY) &&
    Number.isSafeInteger(pin.shardSize) &&
    pin.shardSize >= 0 &&
    [timestamp, expireAt].every(({ isZero, seconds }) => isZero || (seconds > 0 && seconds < 2 ** 33)) &&
    (origins ?? []).length === 0 &&
    [pin.name, ...Object.entries(metadata ?? {}).flat()].every((text) => text.isWellFormed() && text !== '__proto__')
  )
}

function isOrdinaryCid({ code, multihash }: CID): boolean {
  return code > 0 && code <= MAX_ORDINARY && multihash.code === SHA2_256 && multihash.size === 32
}

/** @throws ClusterError `ERR_BAD_REQUEST` if {@link whyUnstorable} returns a reason */
export function checkStorable(pin: Pin): void {
  const reason = whyUnstorable(pin)
  if (reason !== undefined)
    throw new ClusterError('ERR_BAD_REQUEST', `cannot store the pin: ${reason}. Check its CID and its options`)
}
