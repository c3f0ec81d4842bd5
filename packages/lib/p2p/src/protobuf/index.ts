/**
 * @packageDocumentation
 *
 * Protobuf messages read and written field by field, for messages that are too many for generated code.
 *
 * @example
 * const bytes = new ProtobufWriter().string(1, 'name').uint64(2, 7).finish()
 * const reader = new ProtobufReader(bytes)
 * while (reader.next()) reader.skip()
 */
export { ProtobufReader, WireType } from './reader.ts'
export { ProtobufWriter } from './writer.ts'
