import { createHash } from 'node:crypto'
import { encodeBase58 } from '@ipfs-cluster/api'

/** Multihash code of md5 as a varint, and the size of its digest. */
const MD5_MULTIHASH = Uint8Array.of(0xd5, 0x01, 0x10)

/**
 * Name of the pubsub topic of a cluster: base58btc of the md5 multihash of its name
 * (docs/dev/spec/wire.md#41-topic-keys-and-block-names).
 */
export function crdtTopic(clusterName: string): string {
  const digest = createHash('md5').update(clusterName).digest()
  return encodeBase58(Buffer.concat([MD5_MULTIHASH, digest]))
}
