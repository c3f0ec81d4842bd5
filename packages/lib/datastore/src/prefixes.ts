/**
 * Layout of the keys. One store holds all persistent data of a peer, and the first segment of a key identifies the
 * program that defines its format.
 *
 * | Prefix | Defined by | Content |
 * |---|---|---|
 * | `/c` | Go release | CRDT consensus: set, heads, delta blocks (`merkle-crdt/set/keys.ts`); the prefix is configurable |
 * | `/dht` | Go release | DHT records |
 * | `/ts/crdt` | ours | bookkeeping of the CRDT consensus: number of pins, index by creation time and peer, pages of the pinset, missing blocks, history base, journal, reallocations that met concurrent changes |
 * | `/ts/staged`, `/ts/replacing`, `/ts/cleaning` | ours | an unfinished import or cleanup of the CRDT |
 * | `/ts/raft` | ours | the pinset of a Raft peer |
 * | `/ts/synced` | ours | written by the pin tracker to force a sync |
 * | other keys in `/ts` | ours | the ledgers that `packages/core/src/state/ledger.ts` lists |
 *
 * A Go peer may replace this one on the same directory, and vice versa: it reads the first two and ignores everything
 * under `/ts`. Therefore our entries must be derivable from Go's keys, with seven exceptions: missing blocks are found
 * again by a repair, other peers repeat marks, missing members are no longer noticed, recently added content is
 * checked, and pending unpins, webhook deliveries and journaled changes are executed when this program next runs. Our
 * entries must also detect that Go's keys have changed without them. Once compaction has deleted blocks, the history
 * base is not derivable either, and the Go release refuses the directory.
 */
export const DHT_PREFIX = '/dht'

/** Prefix of all entries that Go peers ignore. Deleting them loses no pin that is part of a delta. */
export const OWN_PREFIX = '/ts'
