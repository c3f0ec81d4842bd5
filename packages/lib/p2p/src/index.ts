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
export type { ByteStream } from './streams/byte-stream.ts'
export { ChunkQueue } from './streams/chunk-queue.ts'
export { frame, frameHeader, FrameReader, readFrames } from './streams/frames.ts'
export { libp2pByteStream, PAUSE_ABOVE, someSent, STREAM_OPTIONS } from './streams/libp2p-byte-stream.ts'
export { followLowerStream } from './streams/lower-stream.ts'
export { protocolNetwork } from './streams/protocol-peers.ts'
export type { ProtocolNetwork, ProtocolPeers, ProtocolPeersInit } from './streams/protocol-peers.ts'
