import { ClusterError, parseJSON, Pin } from '@ipfs-cluster/api'
import { assertDigestLimit } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import { pinKey, pinKeyToCid } from './pin-key.ts'
import { decodePin, encodePin } from './pin.ts'

/** Returns the reason why a pin would not come back unchanged from the pinset and from a backup; undefined if it would. */
export function whyUnstorable(pin: Pin): string | undefined {
  try {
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

/** @throws ClusterError `ERR_BAD_REQUEST` with the result of {@link whyUnstorable} */
export function checkStorable(pin: Pin): void {
  const reason = whyUnstorable(pin)
  if (reason !== undefined)
    throw new ClusterError('ERR_BAD_REQUEST', `cannot store the pin: ${reason}. Check its CID and its options`)
}
