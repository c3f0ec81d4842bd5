import { ClusterError } from './errors.ts'

const KIB = 1024
const MIB = 1024 * KIB

/**
 * The largest inputs that the programs accept, in bytes unless a comment names another unit. `docs/reference/limits.md`
 * is generated from this table, and `e2e/api/limits.system.test.ts` tries each entry.
 */
export const LIMITS = {
  /**
   * The name, metadata and origins of a pin. Twice the largest request, and small enough for the pin to fit in a CRDT
   * delta, however it is split into entries.
   */
  pinLabels: 128 * KIB,
  /** Peers that a pin is allocated to. */
  allocations: 10_000,
  /** The `labelsSize` of a pin request. With the quota on pins, it bounds the records of a user. */
  userLabels: 16 * KIB,
  /** The name, metadata and origins of a version of an alias, as JSON. Every peer holds all aliases in memory. */
  versionLabels: KIB,
  /** Characters of a name in the Pinning Service API, by its specification. */
  serviceName: 255,
  /** The URL and headers of a request, with the default `max_header_bytes`. */
  requestHeaders: 8 * KIB,
  /** A request body that is not a stream. */
  requestBody: 64 * KIB,
  /** A line of a batch. */
  batchLine: 64 * KIB,
  /** Characters of a line in a list that `ipfs-cluster-ctl` reads. */
  listLine: 64 * KIB,
  /** Characters of one pin in a file for `state import`. Without a limit, a file of `{` would fill the memory. */
  importedPin: 16 * MIB,
  /** Characters of an entry in the listing of a source of `pin import`. */
  listedPin: MIB,
  /** Groups in the totals of pins. */
  totalGroups: 10_000,
  /** Arguments in the body of a request to the IPFS proxy, and roots in an import. */
  proxyArguments: 100_000,
  /** CIDs in a query for missing blocks. */
  queriedBlocks: 1000,
  /** The path of an entry in an upload: four times the longest path on Linux. */
  uploadPath: 16 * KIB,
  /** The headers of a part of an upload. They hold the longest path, even if each of its bytes is percent-encoded. */
  partHeaders: 64 * KIB,
  /** The target of a symlink. */
  symlinkTarget: 64 * KIB,
  /** A path below a source of `add`. Linux opens no longer path in one call. */
  sourcePath: 4095,
  /** Characters of the path of an edit. */
  editPath: 4096,
  /** Names in the path of an edit. */
  editDepth: 256,
  /** A name in the path of an edit, so that common file systems can restore it. */
  editName: 255,
  /** Levels of lists and maps in a new block: `defaultMaxDepth` of go-ipld-prime, which Kubo decodes with. */
  nesting: 1024,
  /** A block that IPFS nodes exchange. */
  block: 2 * MIB,
  /** A block with `allow-big-block`. Several must fit in memory. */
  bigBlock: 64 * MIB,
  /** A block that the proxy holds in memory, as it does for the role `user`. */
  userBlock: 8 * MIB,
  /** The header of a CAR, which lists its roots. */
  carHeader: MIB,
  /** A section of a CAR, which is a CID and its block. Same limit as in Kubo. */
  carSection: 8 * MIB,
  /** The digest of a CID, and so an inline (identity) block. Kubo rejects longer ones. */
  digest: 128,
  /** Entries of a directory that one request selects for a CAR. */
  selectedEntries: 256,
  /** Segments of a path that the role `user` resolves. */
  userSegments: 32,
  /** Characters of a placement policy as JSON. Every trusted peer keeps all policies in memory. */
  policy: 8192,
  /** A plan for rebalancing. */
  plan: 4 * MIB,
  /** A line of a backup. An entry includes the shards of its pin. */
  backupLine: 256 * MIB,
  /** Characters of the name of a token. */
  tokenName: 255,
  /** Characters of the reason for a denial. */
  denialReason: 1024,
  /** Characters of the URL of a webhook. */
  webhookUrl: 2048,
  /** The URL and headers of a request to the gateway. */
  gatewayHeaders: 32 * KIB,
  /** Segments of a path in a request to the gateway. */
  gatewaySegments: 128
} as const

/** Name of a limit. */
export type LimitName = keyof typeof LIMITS

/** The error for a value that exceeds `LIMITS.nesting`. */
export function nestedTooDeeply(): ClusterError {
  return new ClusterError(
    'ERR_TOO_LARGE',
    `the value is nested more than ${LIMITS.nesting} levels deep. Flatten it, or split it into linked blocks`
  )
}

/** True if a recursive decoder has run out of stack, which takes several times `LIMITS.nesting` levels. */
export function isStackOverflow(error: unknown): boolean {
  // The error can come from another realm, so its class is not tested.
  return /^RangeError: Maximum call stack/.test(String(error))
}

/** Returns the `ERR_TOO_LARGE` that is an error or one of its causes; undefined if there is none. */
export function exceededLimit(error: unknown): ClusterError | undefined {
  if (error instanceof ClusterError && error.code === 'ERR_TOO_LARGE') return error
  return error instanceof Error ? exceededLimit(error.cause) : undefined
}
