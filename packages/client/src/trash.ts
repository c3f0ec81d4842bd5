import { cidToText, EmptiedTrash, PinResult, TrashEntry } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { AbortOptions } from './abort-options.ts'
import { listOf } from './decoders.ts'
import type { Requester } from './requester.ts'

/** Manages removed pins whose content the peers still keep. Go peers respond to these requests with status 404. */
export class TrashClient {
  readonly #requester: Requester

  /** Use `ClusterClient.trash` instead of this constructor. */
  constructor(requester: Requester) {
    this.#requester = requester
  }

  /** Lists the entries of the peers that are up. The role `user` gets only its own entries. */
  list(options: AbortOptions = {}): AsyncIterable<TrashEntry> {
    return this.#requester.stream('GET', '/trash', TrashEntry, options)
  }

  /**
   * Restores a pin with its options, shards and owners, but without an expiry that has passed.
   *
   * @throws ApiError with status 404 if the CID is not in the trash, or 410 if it is denied
   */
  async restore(cid: CID, options: AbortOptions = {}): Promise<PinResult> {
    return this.#requester.document('POST', `/trash/${cidToText(cid)}/restore`, PinResult, options)
  }

  /** Unpins trash from the IPFS nodes, which cannot be undone. Check the `error` of each peer in the result. */
  async empty(target: CID | 'all', options: AbortOptions = {}): Promise<EmptiedTrash[]> {
    const path = target === 'all' ? '/trash?all=true' : `/trash/${cidToText(target)}`
    return this.#requester.document('DELETE', path, listOf(EmptiedTrash), options)
  }
}
