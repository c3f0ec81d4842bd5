import * as dagCbor from '@ipld/dag-cbor'
import type { CID } from 'multiformats/cid'
import { encode as varintOf } from 'uint8-varint'

/** Encodes the [header](https://ipld.io/specs/transport/car/carv1/#header) of a CARv1, including its length. */
export function encodeCarHeader(roots: readonly CID[]): Uint8Array {
  const header = dagCbor.encode({ version: 1, roots })
  return Buffer.concat([varintOf(header.length), header])
}

/** Encodes the start of a block's [section](https://ipld.io/specs/transport/car/carv1/#data): length and CID. */
export function encodeSectionHeader(cid: Uint8Array, blockSize: number): Uint8Array {
  return Buffer.concat([varintOf(cid.length + blockSize), cid])
}
