/**
 * @packageDocumentation
 *
 * Blocks, hashes, CAR files, and a streaming UnixFS importer that gives Kubo's CIDs. The adder and the embedded IPFS
 * node share them.
 *
 * @example
 * const profile = importProfile(defaultAddParams())
 * const session = new UnixfsSession({ profile, target, wrap: false, progress: false, signal })
 * for await (const { cid } of session.add({ path: 'a.txt', kind: 'file', content })) console.log(cid)
 */
export { blockKey, blockOfParts, cborBlock, lengthOf, partsOf, rawAlias, rawBlock, sizeOf, withPin } from './block.ts'
export type { Block } from './block.ts'
export { encodeCarHeader, encodeSectionHeader } from './car/encode-car.ts'
export { parseCar } from './car/parse-car.ts'
export type { Car } from './car/parse-car.ts'
export type { Chunker } from './chunkers/chunker.ts'
export { MIN_DIGEST_BYTES, ROOT_BYTES } from './defaults.ts'
export { splitEntryPath } from './entry-path.ts'
export type { EntryPath } from './entry-path.ts'
export { fingerprint, FingerprintSet } from './fingerprint-set.ts'
export { digestByCode, hasherOf } from './hashers.ts'
export type { Hasher } from './hashers.ts'
export type { AddEntry, BlockTarget } from './interface.ts'
export { assertDigestLimit, decodeBlock } from './links.ts'
export { metadataOfField } from './metadata.ts'
export type { FileMetadata } from './metadata.ts'
export * from './multicodec.ts'
export { importProfile } from './profile.ts'
export type { ImportProfile } from './profile.ts'
export { directoryBlocks, sortByName } from './unixfs/directory.ts'
export { FileBuilder } from './unixfs/file-builder.ts'
export { NodeBuilder } from './unixfs/nodes.ts'
export { UnixfsSession } from './unixfs-session.ts'
export type { UnixfsSessionInit } from './unixfs-session.ts'
export { verifyBlock } from './verify-block.ts'
export { PART_HEADER_LIMIT, pathOfFileName, unescapeBytes } from './entry-path.ts'
