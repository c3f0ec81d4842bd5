/** Prefix of the keys in the datastore, as in the Go release. */
export const DEFAULT_NAMESPACE = '/c'

/**
 * Milliseconds between rebroadcasts of heads that no replica has announced meanwhile. A shorter interval brings new
 * replicas up to date sooner.
 */
export const DEFAULT_REBROADCAST_INTERVAL = 60_000

/** Share of the interval by which rebroadcasts are shifted at random, so that replicas do not send all at once. */
export const REBROADCAST_JITTER = 0.3

/** Milliseconds between checks for missing blocks. */
export const DEFAULT_REPAIR_INTERVAL = 3_600_000

/**
 * Largest delta in bytes of protobuf, unless a single change is larger. Go's replicas start a new block at the same
 * size; bitswap carries blocks of up to 2 MiB.
 */
export const MAX_DELTA_SIZE = 1024 * 1024

/**
 * Bytes of changes in a delta of a set that is loaded as a whole: some 2,000 pins. Every other replica merges a delta
 * at once, and delays its own changes and other tasks for that long.
 */
export const MAX_LOADED_DELTA_SIZE = MAX_DELTA_SIZE / 4

/** Bytes of changes in one commit. Its writes may occupy several times as much memory. */
export const MAX_GROUP_SIZE = MAX_DELTA_SIZE

/** Maximum number of changes that wait for the current commit. Further callers wait for capacity. */
export const MAX_WAITING_CHANGES = 10_000

/**
 * Maximum milliseconds that a commit waits for the clients of the previous commit, if they are many. Every other
 * replica merges each commit: with 32 clients, fewer and larger commits save a sixth of the CPU time of all replicas.
 */
export const MAX_COALESCE_TIME = 5

/** Milliseconds to fetch a block before it counts as missing. */
export const FETCH_TIMEOUT = 120_000

/** Milliseconds to fetch a block while other blocks wait for a slot. */
export const CONTENDED_FETCH_TIMEOUT = 10_000

/** Concurrent fetches: of announced heads, of blocks below them, and retries. Each may hold up to 2 MiB. */
export const MAX_FETCHES = { head: 24, link: 48, retry: 8 } as const

/** Concurrent fetches of heads announced by one peer, and of blocks below them. */
export const MAX_FETCHES_PER_PEER = { head: 8, link: 16 } as const

/**
 * Maximum number of wanted CIDs and of known CIDs in a range request, and of heads in a response. There are as many
 * heads as writers.
 */
export const MAX_CIDS = 512

/** Milliseconds without progress after which blocks of a range are also requested from other peers. */
export const RANGE_STALL_TIMEOUT = 2000

/** Milliseconds for which a peer is not asked for a range after a failure, or a response without new blocks. */
export const PROVIDER_COOLDOWN = 30_000

/** Maximum number of single blocks that a peer must provide to end its {@link PROVIDER_COOLDOWN} early. */
export const MAX_SINGLE_BLOCKS = 64

/** Milliseconds between attempts to get missing blocks that no peer provides. */
export const RETRY_PAUSE = { initial: 10_000, max: 600_000 } as const

/** Maximum number of blocks, and of their bytes, that are merged in one write. */
export const MAX_MERGED_BLOCKS = 256
export const MAX_MERGED_SIZE = MAX_DELTA_SIZE

/**
 * Maximum number of key changes that are merged in one write, unless a single block contains more. A change of this
 * replica waits for that write, about 0.05 ms per merged change.
 */
export const MAX_MERGED_CHANGES = 1000

/**
 * Changes that are processed before other tasks get a turn of the event loop, since a delta of another replica may
 * contain tens of thousands: the limit for each call of the hooks, and for a commit without breaks.
 */
export const MAX_CHANGES_PER_TURN = 500

/**
 * Received blocks, and bytes of them, that may wait to be merged: enough for the next write while one is running. Above
 * the limit, ranges are not read, and pushed blocks are fetched later.
 */
export const MAX_BUFFERED_BLOCKS = 2 * MAX_MERGED_BLOCKS
export const MAX_BUFFERED_SIZE = 2 * MAX_MERGED_SIZE

/**
 * Maximum number of announced heads that wait to be fetched. Above it the oldest are dropped, since peers rebroadcast
 * them.
 */
export const MAX_WAITING_HEADS = 1024

/**
 * Maximum number of heads that are tracked as announced between two rebroadcasts. Above it, some heads are sent
 * redundantly.
 */
export const MAX_SEEN_HEADS = 4096

/** Milliseconds between progress lines of a long sync, and the fewest changes for which its end is logged. */
export const PROGRESS_INTERVAL = 5000
export const MIN_LOGGED_CHANGES = 100

/** Milliseconds that a starting replica waits for another one to announce its heads. */
export const FIRST_HEADS_TIMEOUT = 5000

/** Maximum number of damaged blocks in the repair queue. The next check finds further ones again. */
export const MAX_DAMAGED = 4096

/** Concurrent repairs of damaged blocks, and milliseconds for each. */
export const MAX_BLOCK_REPAIRS = 8
export const BLOCK_REPAIR_TIMEOUT = 10_000

/** Blocks that an integrity check holds in memory. */
export const CHECK_BATCH_SIZE = 8

/** Milliseconds from the start to the first check of all blocks, unless the interval is shorter. */
export const FIRST_CHECK_DELAY = 30_000

/** Milliseconds that a stopping replica allows for the last announcement of its heads. */
export const FINAL_BROADCAST_TIMEOUT = 1000

/**
 * Milliseconds by which a new head is announced later if the delta was pushed to all connected subscribers: only peers
 * farther away need the announcement then, and it must not delay the delta.
 */
export const DEFERRED_ANNOUNCEMENT_DELAY = 20

/** Minimum milliseconds between two such announcements: each is signed, and verified twice by every peer. */
export const DEFERRED_ANNOUNCEMENT_INTERVAL = 200

/**
 * Milliseconds from a new subscriber to the rebroadcast of our heads; random jitter makes it up to three times as long.
 */
export const NEW_SUBSCRIBER_DELAY = 100

/** Minimum milliseconds between two such rebroadcasts, however many peers subscribe. */
export const NEW_SUBSCRIBER_INTERVAL = 1500

/** Rebroadcasts for a new subscriber. */
export const NEW_SUBSCRIBER_REBROADCASTS = 2

/**
 * Maximum number of links in a delta block: one for each head at the time. Missing links are kept in memory, so a block
 * of invented links must be refused. There are as many heads as replicas that write concurrently.
 */
export const MAX_LINKS = 4096

/**
 * Maximum height. A greater height is read as this one, so that a peer that claims an absurd height cannot make all
 * later changes impossible.
 */
export const MAX_HEIGHT = 2 ** 52

/** Maximum log lines per minute about invalid messages of other peers, which may send any number of them. */
export const MAX_WARNINGS_PER_MINUTE = 20

/** Bytes of missing blocks that an untrusted peer has to send per {@link RANGE_STALL_TIMEOUT}, or its range is hedged. */
export const MIN_UNTRUSTED_PROGRESS = 32 * 1024

/** Milliseconds after which a merge that failed on a full disk is repeated. */
export const MERGE_RETRY_DELAY = 30_000
