import { hash } from 'node:crypto'
import { decodeBase32, encodeBase32Upper } from '@ipfs-cluster/api'
import { code as DAG_PB } from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

/**
 * Key of a block in the datastore: its multihash in upper case base32, without slash and padding
 * (docs/dev/spec/wire.md#41-topic-keys-and-block-names). The codec is not part of it, since all these blocks are
 * dag-pb.
 */
export type BlockId = string

/** Code of `sha2-256` in a multihash, and the size of its digest in bytes. */
const SHA2_256 = 0x12
const SHA2_256_SIZE = 32

export function blockIdOf(cid: CID): BlockId {
  return encodeBase32Upper(cid.multihash.bytes)
}

/**
 * The CID of the delta block with this ID: version 1, dag-pb.
 *
 * @throws SyntaxError, Error if the ID is malformed
 */
export function cidOfBlockId(id: BlockId): CID {
  return CID.createV1(DAG_PB, Digest.decode(decodeBase32(id)))
}

/** The CID of the delta block with these bytes. */
export function cidOfBytes(bytes: Uint8Array): CID {
  return CID.createV1(DAG_PB, Digest.create(SHA2_256, hash('sha256', bytes, 'buffer')))
}

/** True if the CID may belong to a delta block. Other peers may send CIDs of any kind and size. */
export function isDeltaBlockCid({ multihash: { code, digest } }: CID): boolean {
  return code === SHA2_256 && digest.length === SHA2_256_SIZE
}

/** True if the bytes match the CID. Delta blocks use no hash function but sha2-256. */
export function matches(cid: CID, bytes: Uint8Array): boolean {
  return isDeltaBlockCid(cid) && hash('sha256', bytes, 'buffer').equals(cid.multihash.digest)
}
