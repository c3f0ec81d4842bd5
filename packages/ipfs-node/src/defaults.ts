import { LIMITS } from '@ipfs-cluster/api'
import manifest from '../package.json' with { type: 'json' }

/** The name by which embedded nodes recognize each other. */
export const AGENT_NAME = 'ipfs-cluster-node'

/** Version of Kubo whose RPC API is implemented. Clients use it to detect features. */
export const KUBO_VERSION = '0.40.0'
/** Version of Kubo's repo format that the RPC API reports. */
export const REPO_VERSION = '18'
/** Agent version, as reported by identify and the RPC API. */
export const AGENT_VERSION = `${AGENT_NAME}/${manifest.version}`

/** Default address of the RPC API. It is on loopback, because the API gives full control of the node. */
export const DEFAULT_API = '/ip4/127.0.0.1/tcp/5001'
export const DEFAULT_GATEWAY = '/ip4/127.0.0.1/tcp/8080'
export const DEFAULT_SWARM_LOOPBACK = ['/ip4/127.0.0.1/tcp/4001']
export const DEFAULT_SWARM = ['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001']

/** Delegated routers of the public network, as in Kubo's automatic configuration. */
export const DEFAULT_ROUTERS = ['https://delegated-ipfs.dev', 'https://cid.contact']

/** Percentage of the capacity above which garbage is collected. */
export const DEFAULT_GC_WATERMARK = 90
/**
 * Milliseconds for which automatic garbage collection spares new blocks: they may belong to an add in several calls.
 */
export const GC_GRACE_PERIOD = 60 * 60_000

/** Maximum size of a segment in bytes: small enough to rewrite quickly, large enough for few files. */
export const SEGMENT_SIZE = 64 << 20
/**
 * Free disk space that blocks never use, so that the index, the datastore of the peer and a compaction can always
 * write: a share of the file system, within bounds in bytes.
 */
export const DISK_RESERVE = { share: 0.05, min: 64 << 20, max: 1 << 30 } as const

/** Maximum size of a block that other nodes accept, in bytes. */
export const MAX_BLOCK_SIZE: number = LIMITS.block
/** Milliseconds for the gateway to find the requested content, and then to send each further part of it. */
export const GATEWAY_TIMEOUT_MS = 60_000
