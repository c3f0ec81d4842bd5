/** Reads plain and encrypted content through one interface, and verifies it. */
export type {
  ByteRange,
  Collection,
  Difference,
  FileResource,
  Member,
  Properties,
  Protection,
  Resource,
  Selection,
  Tree
} from './interface.ts'
export type { Sink } from './sink.ts'
export { Download } from './download.ts'
export { ReadCache } from './read-cache.ts'
