/**
 * @packageDocumentation
 *
 * Encryption of libp2p connections: private networks with a pre-shared key, and TLS that is loaded on first use.
 */
export { lazyTls } from './lazy-tls.ts'
export { privateStream } from './private-stream.ts'
export type { PrivateStreamInit } from './private-stream.ts'
