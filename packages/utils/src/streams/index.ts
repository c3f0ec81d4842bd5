/**
 * @packageDocumentation
 *
 * Streams of bytes between peers, with back-pressure in both directions, and length-prefixed messages on them.
 *
 * @example
 * const stream = libp2pByteStream(await connection.newStream('/example/1.0.0'))
 * await stream.write(frame(message))
 * for await (const answer of readFrames(stream, 1024 * 1024)) console.log(answer.length)
 */
export type { ByteStream } from './byte-stream.ts'
export { ChunkQueue } from './chunk-queue.ts'
export { frame, frameHeader, readFrames } from './frames.ts'
export { guardYamux } from './guard-yamux.ts'
export { libp2pByteStream, PAUSE_ABOVE, someSent, STREAM_OPTIONS } from './libp2p-byte-stream.ts'
export { followLowerStream } from './lower-stream.ts'
