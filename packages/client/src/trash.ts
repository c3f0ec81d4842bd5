import { cidToText, EmptiedTrash, PinResult, TrashEntry } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { AbortOptions } from './abort-options.ts'
import { listOf } from './decoders.ts'
import { ApiError } from './errors.ts'
import { queryOf } from './query.ts'
import type { Requester } from './requester.ts'

/** Options of {@link TrashClient.list}. */
export interface ListTrashOptions extends AbortOptions {
  /** Lists only entries whose name, owner or CID contains this text, in any letter case. @default all entries */
  readonly search?: string | undefined
  /** Lists only entries that were removed within this many milliseconds, by the peer's clock. @default all entries */
  readonly since?: number | undefined
  /** Lists one page of 1 to 1000 entries. @default all entries */
  readonly limit?: number | undefined
  /** The `next` cursor of the previous page. @default the first page */
  readonly cursor?: string | undefined
  /** Called before the first entry. */
  readonly onSummary?: (summary: TrashSummary) => void
}

/** Facts about a listing of the trash. */
export interface TrashSummary {
  /** The number of selected entries on all pages. */
  readonly total: number
  /** The peers whose entries are missing, because they did not respond. */
  readonly silentPeers: readonly PeerId[]
  /** The cursor of the next page; undefined on the last one. */
  readonly next: string | undefined
}

/** Manages removed pins whose content the peers still keep. Go peers respond to these requests with status 404. */
export class TrashClient {
  readonly #requester: Requester

  /** Use `ClusterClient.trash` instead of this constructor. */
  constructor(requester: Requester) {
    this.#requester = requester
  }

  /** Lists the entries of the peers that respond, the newest first. The role `user` gets only its own entries. */
  list({ search, since, limit, cursor, onSummary, ...options }: ListTrashOptions = {}): AsyncIterable<TrashEntry> {
    const query = queryOf({ search: search || undefined, since: since && Math.ceil(since / 1000), limit, cursor })
    return this.#requester.stream('GET', `/trash${query}`, TrashEntry, {
      ...options,
      onAnswer(header) {
        // A caller that restores the selection would otherwise restore the whole trash.
        if (query !== '' && header('x-total-count') === undefined)
          throw new ApiError(501, 'the peer cannot select entries of the trash. Upgrade it, or use another peer')
        onSummary?.({
          total: Number(header('x-total-count') ?? 0),
          silentPeers: header('x-silent-peers')?.split(',') ?? [],
          next: header('x-next-cursor')
        })
      }
    })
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
