import type { MethodName } from './service.ts'

/**
 * Protocol for calls between cluster peers, with one stream per call (docs/dev/spec/wire.md#21-streams-and-headers).
 */
export const RPC_PROTOCOL = '/ipfscluster/1.0/rpc'

/** Protocol for the methods that the Go release lacks, used only with peers that support it. */
export const EXTENSION_PROTOCOL = '/ipfscluster-ts/rpc/1.0.0'

/** Limits of the server. Times are in milliseconds. */
export interface RpcServerInit {
  /** @default RPC_PROTOCOL */
  protocol?: string
  /**
   * Concurrent calls; further ones are reset. Untrusted peers get at most `maxUntrustedCalls` of them.
   *
   * @default 4096
   */
  maxCalls?: number
  /**
   * Concurrent calls of one trusted peer.
   *
   * @default 1024
   */
  maxCallsPerPeer?: number
  /**
   * Concurrent calls of one untrusted peer.
   *
   * @default 64
   */
  maxCallsPerUntrustedPeer?: number
  /**
   * Concurrent calls of all untrusted peers together. Above the limit, the peer with the most calls loses its oldest
   * call.
   *
   * @default 256
   */
  maxUntrustedCalls?: number
  /**
   * Largest argument in bytes. A block can be 2 MiB.
   *
   * @default 16_777_216
   */
  maxArgumentBytes?: number
  /**
   * Largest argument of an open method in bytes.
   *
   * @default 65_536
   */
  maxOpenArgumentBytes?: number
  /**
   * Time for a caller to send method name and argument; streamed arguments are not limited.
   *
   * @default 30_000
   */
  requestTimeout?: number
  /**
   * Time for a caller to read a batch of replies.
   *
   * @default 300_000
   */
  replyTimeout?: number
  /**
   * Total time of a call to an open method.
   *
   * @default 120_000
   */
  openCallTimeout?: number
  /**
   * Methods that other peers may not call, whatever their policy.
   *
   * @default []
   */
  closed?: readonly MethodName[]
  /**
   * The name of the cluster. A call that names another one is refused.
   *
   * @default '', which accepts all calls
   */
  cluster?: string
}

export const SERVER_DEFAULTS: Required<RpcServerInit> = {
  protocol: RPC_PROTOCOL,
  maxCalls: 4096,
  maxCallsPerPeer: 1024,
  maxCallsPerUntrustedPeer: 64,
  maxUntrustedCalls: 256,
  maxArgumentBytes: 16 * 1024 * 1024,
  maxOpenArgumentBytes: 64 * 1024,
  requestTimeout: 30_000,
  replyTimeout: 5 * 60_000,
  openCallTimeout: 2 * 60_000,
  closed: [],
  cluster: ''
}

/** Options of the client. */
export interface RpcClientInit {
  /** The name of the cluster, which each call then carries. @default none */
  cluster?: string | undefined
  /** @default RPC_PROTOCOL */
  protocol?: string
  /**
   * Largest reply in bytes. The longest replies list the blocks that a garbage collection removed.
   *
   * @default 67_108_864
   */
  maxReplyBytes?: number
  /**
   * Returns the maximum total bytes of the replies of a streaming call. Called for each call.
   *
   * @default no limit
   */
  maxStreamBytes?: () => Promise<number>
}

export const DEFAULT_MAX_REPLY_BYTES = 64 * 1024 * 1024
