/** Values of `ipfs_connector.ipfshttp` as the Go release v1.1.6 writes them; durations in milliseconds. */
export const IPFS_HTTP_DEFAULTS = {
  nodeMultiaddress: '/ip4/127.0.0.1/tcp/5001',
  authSecret: '',
  connectSwarmsDelay: 30_000,
  ipfsRequestTimeout: 5 * 60_000,
  pinTimeout: 2 * 60_000,
  unpinTimeout: 3 * 60 * 60_000,
  repogcTimeout: 24 * 60 * 60_000,
  informerTriggerInterval: 0,
  unpinDisable: false
} as const

/** Origins of a pin that the node connects to before pinning. */
export const MAX_ORIGINS = 10

/** Addresses of the node that are kept. A node in many networks has some dozens. */
export const MAX_ADDRESSES = 1000

/** Characters of the agent version that are kept. */
export const MAX_AGENT_VERSION = 100

/** Milliseconds for which callers share a pending request for the node's identity. */
export const ID_SHARING = 1000

/** Delays between attempts to reach the node. */
export const READY_BACKOFF = { initial: 100, max: 1000, jitter: 0 } as const

/** Concurrent `swarm/connect` or `block/put` calls. */
export const PARALLEL_CALLS = 8

/** Milliseconds between checks that the node responds, during calls that report no progress. */
export const ALIVE_CHECK_INTERVAL = 60_000

/** Default of `GetContentOptions.timeout`. */
export const DEFAULT_CONTENT_TIMEOUT = 30_000

/** CIDs in one call. With them the URL has 6 KiB, which proxies allow. */
export const CIDS_PER_CALL = 100
