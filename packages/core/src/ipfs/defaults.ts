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

/** The maximum number of origins that the node connects to before it pins. */
export const MAX_ORIGINS = 10

/** The maximum number of node addresses that are kept. A node in many networks reports a few dozen. */
export const MAX_ADDRESSES = 1000

/** The maximum length of the stored agent version. */
export const MAX_AGENT_VERSION = 100

/** Milliseconds for which callers share a pending request for the node's identity. */
export const ID_SHARING = 1000

/** Delays between attempts to reach the node. */
export const READY_BACKOFF = { initial: 100, max: 1000, jitter: 0 } as const

/** The maximum number of concurrent `swarm/connect` or `block/put` calls. */
export const PARALLEL_CALLS = 8

/** Milliseconds for which a reader can pause a response during which Kubo blocks pins. */
export const READER_TIMEOUT = 30_000

/**
 * Probe times in milliseconds: `interval` between two probes of the node, `retry` between probes after a failure, and
 * `timeout` for which a probe or a read must keep failing before the node gets no new pins. Including the poll of the
 * holdings, all peers learn of a fault within about a minute.
 */
export const PROBE_TIMES = { interval: 15_000, retry: 2000, timeout: 30_000 } as const

/**
 * Milliseconds after a passed test write in which stalled pins cause no further one. Content that no node provides can
 * stall for months, and each test leaves a block behind.
 */
export const STORAGE_PROBE_GAP = 5 * 60_000

/** Milliseconds after which a garbage collection is logged, and after which it fails a health check. */
export const LONG_COLLECTION = { log: 60_000, check: 10 * 60_000 } as const

/** Default of `GetContentOptions.timeout`. */
export const DEFAULT_CONTENT_TIMEOUT = 30_000

/** Milliseconds between two checks whether a slow read waits behind other blocks. */
export const READ_CHECK_INTERVAL = 1000

/**
 * Milliseconds for which a pin that the node had already is searched for empty blocks. Each change of its options
 * repeats the pin, which must not read all its content.
 */
export const REPIN_CHECK_TIME = 2000

/** Milliseconds between two reports of progress while a pin is searched for empty blocks. Kubo has the same pace. */
export const PROGRESS_INTERVAL = 500

/** The number of uploaded roots that are remembered until the pin tracker pins them. */
export const MAX_UPLOADED_ROOTS = 1000

/** The number of CIDs in one call. The URL is then 6 KiB long, which proxies allow. */
export const CIDS_PER_CALL = 100
