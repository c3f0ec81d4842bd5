import { absentable, boolean, integer, list, text } from '../json/codec.ts'
import { peerId } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** State of the change history of one replicated set on one peer. */
export interface HistoryInfo extends Infer<typeof HistoryInfo> {}
export const HistoryInfo = struct('History', {
  /** How long the peer is configured to keep old changes: `all`, or a duration such as `168h0m0s`. */
  keep: field('keep', text),
  /** True if the peer has removed old changes, and stores only their summary, which is called the base. */
  pruned: field('pruned', boolean),
  /** Number of changes that the base summarizes. */
  baseChanges: field('base_changes', integer),
  /** Approximate size of the base in bytes. */
  baseBytes: field('base_bytes', integer),
  /** True while the peer fetches or applies the base of another peer. */
  joining: field('joining', boolean),
  /** Why the peer could not fetch or apply the base of another peer. */
  joinError: optional('join_error', text),
  /** Why the last compaction failed. */
  compactionError: optional('compaction_error', text),
  /**
   * Go peers and archives for which the peer keeps old changes, because no archive has confirmed that it stores them.
   */
  heldFor: field('held_for', list(peerId)),
  /** Connected Go peers that cannot fetch old changes, because no connected archive stores them. */
  stranded: field('stranded', list(peerId)),
  /** Number of entries that were recovered from a damaged base, and that no other peer has confirmed. */
  salvaged: field('salvaged', integer)
})

/** State of the change histories of a peer. */
export interface Histories extends Infer<typeof Histories> {}
export const Histories = struct('Histories', {
  /** History of the pinset. Omitted with Raft. */
  pinset: optional('pinset', absentable(HistoryInfo)),
  /** History of the users, tokens and other records. */
  records: field('records', HistoryInfo)
})
