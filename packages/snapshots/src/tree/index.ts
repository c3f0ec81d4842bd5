/** Reads plain and encrypted content through one interface, and verifies it. */
export type {
  ByteRange,
  Collection,
  Difference,
  FileResource,
  Properties,
  Resource,
  Selection,
  Tree
} from './interface.ts'
export { openTree } from './open.ts'
export type { Sink } from './sink.ts'
