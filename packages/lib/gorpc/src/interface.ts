import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions, WaitOptions } from '@ipfs-cluster/runtime'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { StreamingMethod, UnaryMethod } from './service.ts'

/** Connections to other peers, as the RPC needs them. */
export interface RpcNetwork {
  /**
   * Opens a stream over an existing or a new connection.
   *
   * @throws ClusterError `ERR_PEER_UNREACHABLE` if the peer is unreachable or does not support the protocol
   */
  open(peer: PeerId, protocol: string, options?: AbortOptions): Promise<ByteStream>

  /**
   * Registers a handler for inbound streams, with the peer ID as authenticated by the connection. It must not throw.
   * Peers make many concurrent calls, so a limit of streams per connection must be high.
   *
   * @returns a function that removes the handler
   */
  handle(protocol: string, handler: (stream: ByteStream, peer: PeerId) => void): Promise<() => Promise<void>>

  /** True if a peer is known to run this implementation. If the method is absent, no peer is assumed to. */
  isExtended?(peer: PeerId): boolean
}

/**
 * Calls methods of other peers and of this one. Calls to an empty or the own ID go directly to the handler, without
 * network, codec and policy.
 *
 * All calls throw ClusterError: `ERR_PEER_UNREACHABLE` if the peer cannot be reached, `ERR_NOT_TRUSTED` if it refuses
 * the call, `ERR_RPC_REMOTE` with the peer's message if the method failed, `ERR_RPC_SERVER` if the peer does not serve
 * the method or cannot decode the argument, and `ERR_STREAM` or `ERR_BAD_ENCODING` if the response is incomplete or
 * malformed. Aborting throws the signal's reason and cancels the remote handler.
 */
export interface RpcClient {
  /** @param options - `onProgress` is called after every 16 KiB of the reply */
  call<A, R>(peer: PeerId, method: UnaryMethod<A, R>, argument: A, options?: WaitOptions): Promise<R>

  /**
   * Starts when the first reply is requested. Arguments are sent as fast as the peer reads them; leaving the loop ends
   * the call on both sides.
   */
  stream<A, R>(
    peer: PeerId,
    method: StreamingMethod<A, R>,
    args: AsyncIterable<A> | Iterable<A>,
    options?: AbortOptions
  ): AsyncIterable<R>
  /** Like {@link stream}, with replies that arrived together in one batch: faster for thousands of small ones. */
  streamBatches<A, R>(
    peer: PeerId,
    method: StreamingMethod<A, R>,
    args: AsyncIterable<A> | Iterable<A>,
    options?: AbortOptions
  ): AsyncIterable<readonly R[]>
}
