/**
 * @packageDocumentation
 *
 * Msgpack as Go's codec package writes it by default: texts and bytes are both "raw", and structs are maps without
 * empty fields. A type is declared once, for both directions; input is bounded before it is kept.
 *
 * @example
 * interface Header { service: string, method: string }
 * const header = struct<Header>({ service: field('Name', text), method: field('Method', text) })
 * const same = decodeMsgpack(header, encodeMsgpack(header, { service: 'Cluster', method: 'ID' }))
 */
export * from './codec.ts'
export { MsgpackFramer } from './framer.ts'
export type { MsgpackFramerInit } from './framer.ts'
export { Kind } from './header.ts'
export { cid, multiaddr, peerId, time } from './kinds.ts'
export { MsgpackReader } from './reader.ts'
export { MsgpackWriter } from './writer.ts'
