import { cidToText, Denial, DenyResult } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { AbortOptions } from './abort-options.ts'
import { nothing } from './decoders.ts'
import type { Requester } from './requester.ts'

/** Options for denying a CID. */
export interface DenyOptions extends AbortOptions {
  /**
   * Note for operators, of at most 1,024 characters.
   *
   * @default the reason of the existing entry
   */
  readonly reason?: string | undefined
  /**
   * Also removes the pins of the content, and fails the requests of users for it.
   *
   * @default false
   */
  readonly unpin?: boolean
}

/**
 * Manages the CIDs that the cluster refuses to pin and to serve. Go peers respond to these requests with status 404.
 */
export class DenylistClient {
  readonly #requester: Requester

  /** Use `ClusterClient.denylist` instead of this constructor. */
  constructor(requester: Requester) {
    this.#requester = requester
  }

  /** Denies all CIDs with the multihash of a CID. It is safe to repeat the call. */
  async add(cid: CID, { reason, unpin = false, ...options }: DenyOptions = {}): Promise<DenyResult> {
    const query = new URLSearchParams({ unpin: String(unpin), ...(reason !== undefined && { reason }) })
    return this.#requester.document('PUT', `/denylist/${cidToText(cid)}?${query.toString()}`, DenyResult, options)
  }

  /**
   * Removes an entry. Removed pins are not restored.
   *
   * @throws ApiError with status 404 if the CID is not on the denylist
   */
  async remove(cid: CID, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', `/denylist/${cidToText(cid)}`, nothing, options)
  }

  /** Lists the entries. Excludes the rules of `.deny` files. */
  list(options: AbortOptions = {}): AsyncIterable<Denial> {
    return this.#requester.stream('GET', '/denylist', Denial, options)
  }

  /**
   * Streams the entries as a `.deny` file (IPIP-383).
   *
   * @param options - `hashed` writes double hashes, which do not reveal the CIDs
   * @throws ApiError with status 503 if the peer can lack entries
   */
  export({ hashed = false, ...options }: AbortOptions & { hashed?: boolean } = {}): AsyncIterable<Uint8Array> {
    return this.#requester.bytes(`/denylist/export?hashed=${hashed}`, options)
  }
}
