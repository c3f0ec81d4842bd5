/**
 * @packageDocumentation
 *
 * Reads `.deny` files in the [compact denylist format](https://specs.ipfs.tech/compact-denylist-format/) (IPIP-383).
 */
export { DenylistFiles } from './denylist-files.ts'
export { isEmptyBlock } from './empty-blocks.ts'
export * from './format.ts'
export * from './interface.ts'
export * from './locations.ts'
export { COMMON_CODECS } from './subject.ts'
