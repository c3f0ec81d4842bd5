/**
 * @packageDocumentation
 *
 * The yamux muxers of all hosts: a plain one, and one for many short calls
 * (docs/dev/decisions/0014-rpc-write-coalescing.md).
 */
export { DHT_PROTOCOL } from './defaults.ts'
export { coalescingYamux, muxerOf } from './coalescing-yamux.ts'
export { MuxedStream } from './muxed-stream.ts'
export { createYamux, expectBulk } from './yamux.ts'
