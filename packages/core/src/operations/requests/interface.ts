import type { Pin, PinRequest, Usage } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { CreationRange } from '../../state/index.ts'

/** The fields of a request that its owner chooses. */
export type RequestLabels = Pick<PinRequest, 'name' | 'metadata' | 'origins' | 'expireAt'>

/** A request, joined with the pinset. */
export interface OwnedPin {
  readonly request: PinRequest
  /** The placement of the shared pin, with the labels of the request. */
  readonly pin: Pin
  /** Set if the request has failed or has no pin. Otherwise, the status of the shared pin applies. */
  readonly verdict?: { readonly status: 'pin_queued' | 'pin_error'; readonly error: string }
}

/** Selection of requests by creation time. */
export type RequestRange = Omit<CreationRange, 'behind'>

/** Quota that an upload holds while it streams. Dispose of it when the upload ends, before its roots are pinned. */
export interface Reservation extends Disposable {
  /**
   * Counts more bytes of the upload.
   *
   * @throws ClusterError `ERR_QUOTA` above the quota of the user, or above the limit of the token
   */
  grow(bytes: number): void
}

/** The requests of one user by their IDs, as the Pinning Service API addresses them. A CID can have several. */
export interface OwnedRequests {
  /** Name of the user. */
  readonly owner: string
  /** @throws ClusterError `ERR_NOT_PINNED` */
  get(id: string): Promise<OwnedPin>
  /** The requests for a CID, oldest first. */
  find(cid: CID): Promise<OwnedPin[]>
  /** The requests that only keep their content pinned until the CID that replaces it is replicated. */
  replaced(): Promise<OwnedPin[]>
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
   * @throws ClusterError `ERR_QUOTA`, `ERR_FORBIDDEN`, and the errors of `Cluster.pin`
   */
  add(cid: CID, labels: RequestLabels, options?: AbortOptions & { replaces?: string }): Promise<OwnedPin>
  /** Also removes the requests that this one has replaced. @throws ClusterError `ERR_NOT_PINNED` */
  remove(id: string, options?: AbortOptions): Promise<void>
}
