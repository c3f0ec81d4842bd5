/**
 * @packageDocumentation
 *
 * Transfers blocks between embedded nodes, several times as fast as Bitswap. Bitswap remains for other peers, and for
 * blocks that no embedded node stores.
 *
 * @example
 * const direct = new DirectExchange({ libp2p, store, reputation, log })
 * await direct.start()
 * const bytes = await direct.fetch(cid, signal) // undefined if no peer has the block: try Bitswap
 *
 * ## The protocol `/ipfscluster-ts/blocks/1.0.0`
 *
 * Messages are protobuf with a varint length prefix. Unknown fields are ignored.
 *
 * ```proto
 * message Wants {                  // from the client, any number, up to 64 KiB each
 *   repeated bytes cids = 1;
 * }
 * message Response {               // one for each CID, in their order, up to 2 MiB and 64 bytes
 *   uint32 status = 1;             // 1 block, 2 not found, 3 busy: ask another peer, or later
 *   bytes block = 2;
 * }
 * ```
 *
 * - The client walks the DAG, and the server looks up blocks. So no request makes the server walk, blocks that the
 *   client stores are not sent, an interrupted pin resumes, and wants are distributed among all peers that store the
 *   DAG.
 * - A client has at most 256 wants without a response, which limits the memory of both sides. If it does not read, the
 *   server pauses.
 * - The block of a response must match the CID of its want, and other fields must not exceed 64 bytes. After a
 *   violation, the client ignores the server for ten minutes.
 * - A busy server closes the stream after its responses.
 * - The next response, or 16 KiB of it, must arrive within 30 seconds. Without wants, the client closes the stream
 *   after 5 seconds, and the server after a minute.
 *
 * Protocols of this project are named `/ipfscluster-ts/SUBJECT/VERSION`. They are optional: peers learn from identify
 * which ones the other side supports.
 */
export { BLOCKS_PROTOCOL } from './defaults.ts'
export { DirectExchange } from './exchange.ts'
