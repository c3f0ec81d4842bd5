import type { PinLabels, PinRequest, PinResult, Usage } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { CreationRange } from '../../state/index.ts'

/** The fields of a request that its owner chooses. */
export type RequestLabels = Pick<PinRequest, keyof PinLabels>

/** A request, joined with the pinset. */
export interface OwnedPin {
  readonly request: PinRequest
  /** The placement of the shared pin, with the labels of the request. */
  readonly pin: PinResult
  /** Set if the request has failed or has no pin. Otherwise, the status of the shared pin applies. */
  readonly verdict?: { readonly status: 'pin_queued' | 'pin_error'; readonly error: string }
}

/** Selection of requests by creation time. */
export type RequestRange = Omit<CreationRange, 'behind'>

/**
 * Quota that an upload holds. Dispose of it after its roots are pinned, or have failed. Unless {@link keep} was called,
 * all that it has stored then counts like removed content.
 */
export interface Reservation extends AsyncDisposable {
  /**
   * Counts more bytes of the upload, before they are stored.
   *
   * @throws ClusterError `ERR_QUOTA` above the quota of the user, or above the limit of the token
   */
  grow(bytes: number): void
  /** Sets the number of roots so far. @throws ClusterError `ERR_QUOTA` above the quota on pins */
  countRoots(count: number): void
  /** Ends the upload, so that the requests for its roots can use its quota. */
  release(): void
  /** Reports that these roots are pinned, and link to all stored blocks. Has no effect if one has an unknown size. */
  keep(roots: readonly CID[]): Promise<void>
}

/** The requests of one user by their IDs, as the Pinning Service API addresses them. A CID can have several. */
export interface OwnedRequests {
  /** Name of the user. */
  readonly owner: string
  /** @throws ClusterError `ERR_NOT_PINNED` if the user has no pin request with this ID */
  get(id: string): Promise<OwnedPin>
  /** The requests for a CID, oldest first. */
  find(cid: CID): Promise<OwnedPin[]>
  /** True if the user has a live request for a CID, in either CID version. */
  owns(cid: CID): Promise<boolean>
  /** The requests that only keep their content pinned until the CID that replaces it is replicated. */
  replaced(): AsyncIterable<readonly OwnedPin[]>
  /** Sorted by creation time, in batches of bounded size. */
  list(range?: RequestRange): AsyncIterable<readonly OwnedPin[]>
  usage(): Promise<Usage>
  /**
   * Starts an upload that does not pass through `Cluster.add`.
   *
   * @throws ClusterError `ERR_QUOTA` if the quota on bytes or pins is used up
   */
  reserve(): Promise<Reservation>
  /**
   * @param options - `replaces` is the ID of a request to remove when the new CID has its minimum number of replicas
   * @throws ClusterError `ERR_QUOTA` if a quota of the user is exceeded, `ERR_FORBIDDEN` if the caller may not pin the
   *   CID, and the errors of `Cluster.pin`
   */
  add(cid: CID, labels: RequestLabels, options?: AbortOptions & { replaces?: string }): Promise<OwnedPin>
  /**
   * Also removes the requests that this one has replaced.
   *
   * @throws ClusterError `ERR_NOT_PINNED` if the user has no pin request with this ID
   */
  remove(id: string, options?: AbortOptions): Promise<void>
}
