/**
 * @packageDocumentation
 *
 * Encodings of LevelDB that other databases share: varints, snappy blocks, checksums.
 */
export { ByteReader } from './byte-reader.ts'
export { crc32c, mask } from './crc32c.ts'
export { unsnappy } from './snappy.ts'
