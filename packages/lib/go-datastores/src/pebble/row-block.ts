import { ByteReader } from '@ipfs-cluster/leveldb-verify/format'

/** An entry of a row block. In data blocks, the key ends in a trailer. */
export interface Row {
  readonly key: Buffer
  readonly value: Buffer
}

/**
 * Decodes a row block, whose keys are stored without the prefix that they share with the previous one
 * (docs/dev/spec/datastores.md#45-row-blocks).
 */
export function* rowsOf(block: Buffer): Generator<Row> {
  if (block.length < 4) throw new RangeError('a block has no entries')
  const end = block.length - 4 - 4 * block.readUInt32LE(block.length - 4)
  if (end < 0) throw new RangeError('a block has no entries')
  const reader = new ByteReader(block.subarray(0, end))
  let key = Buffer.alloc(0)
  while (!reader.isAtEnd) {
    const shared = reader.varint()
    const own = reader.varint()
    const length = reader.varint()
    if (shared > key.length) throw new RangeError('a shared key prefix is longer than the previous key')
    key = Buffer.concat([key.subarray(0, shared), reader.bytes(own)])
    yield { key, value: reader.bytes(length) as Buffer }
  }
}
