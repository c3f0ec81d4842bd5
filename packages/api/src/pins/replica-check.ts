import { absentable, integer, list, text, word } from '../json/codec.ts'
import { cid, peerId } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { DamagedBlockInfo } from './erasure.ts'

/** Result of verifying and repairing the replica of a pin on one peer. */
export interface ReplicaCheckInfo extends Infer<typeof ReplicaCheckInfo> {}
export const ReplicaCheckInfo = struct('ReplicaCheck', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** CID of the shard or of the list of shards. Omitted unless the pin is sharded or erasure-coded. */
  shard: optional('shard', absentable(cid)),
  /** ID of the peer. Empty if no peer could be queried. */
  peer: field('peer', peerId),
  /** Name of the peer. */
  peername: field('peername', text),
  /**
   * Result of the check. `damaged` means that the replica is not completely repaired. `incomplete` means that the
   * replica lacks only blocks whose loss is accepted. `running` is not a result: it is sent every 10 seconds during a
   * long check, so that proxies keep the connection open.
   */
  state: field('state', word('intact', 'repaired', 'damaged', 'incomplete', 'unchecked', 'running')),
  /** Number of blocks that were checked. */
  blocks: field('blocks', integer),
  /** Total size of the intact blocks in bytes. */
  size: field('size', integer),
  /** Number of corrupt or missing blocks that were found. */
  found: field('found', integer),
  /** Number of blocks that were repaired. */
  repaired: field('repaired', integer),
  /** Number of blocks whose loss is accepted. They do not count as found. */
  accepted: optional('accepted', integer),
  /** The first 1,000 corrupt or missing blocks that were found. Blocks without an intact copy come first. */
  damaged: field('damaged', list(DamagedBlockInfo)),
  /** Reason why the replica could not be checked or repaired. */
  error: optional('error', text)
})
