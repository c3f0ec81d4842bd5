/**
 * @packageDocumentation
 *
 * Reads `.deny` files in the [compact denylist format](https://specs.ipfs.tech/compact-denylist-format/) (IPIP-383).
 */
export { DenylistFiles, standardDirectories } from './denylist-files.ts'
export * from './interface.ts'
