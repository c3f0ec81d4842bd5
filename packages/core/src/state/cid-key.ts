import { cidFromBytes, encodeBase32Upper } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { pinKeyToCid } from './codec/index.ts'

/**
 * A CID as a map key: its bytes, one character each. A key takes 56 bytes of memory, the text form 80, and a CID object
 * about 700, which matters for a million CIDs.
 */
export type CidKey = string

export function keyOfCid(cid: CID): CidKey {
  return keyOfBytes(cid.bytes)
}

/** {@link CidKey} of an encoded CID. */
export function keyOfBytes({ buffer, byteOffset, byteLength }: Uint8Array): CidKey {
  return Buffer.from(buffer, byteOffset, byteLength).toString('latin1')
}

/** {@link CidKey} of a key in the pinset; undefined if it encodes no CID, since other peers may add any key. */
export function keyOfPinKey(key: string): CidKey | undefined {
  try {
    return keyOfCid(pinKeyToCid(key))
  } catch {
    return undefined
  }
}

/** Inverse of {@link keyOfBytes}. */
export function bytesOfKey(key: CidKey): Uint8Array {
  return new Uint8Array(Buffer.from(key, 'latin1'))
}

export function cidOfKey(key: CidKey): CID {
  return cidFromBytes(Buffer.from(key, 'latin1'))
}

/** The key of a CID in the pinset. */
export function pinKeyOf(key: CidKey): string {
  return encodeBase32Upper(bytesOfKey(key))
}
