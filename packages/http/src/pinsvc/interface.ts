import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { ListQuery } from './parameters.ts'
import type { PinRequest } from './pin-request.ts'
import type { PinResults, PinStatus } from './pin-status.ts'

/**
 * The operations of the specification, for one caller. A method throws ClusterError `ERR_NOT_PINNED` for an unknown ID.
 */
export interface PinningService {
  /** Lists pins, newest first. */
  list(query: ListQuery, options?: AbortOptions): Promise<PinResults>
  get(id: string, options?: AbortOptions): Promise<PinStatus>
  add(request: PinRequest, options?: AbortOptions): Promise<PinStatus>
  /**
   * Replaces a pin, and keeps the options that the request omits. The old content is released when the new pin reaches
   * its minimum number of replicas.
   */
  replace(id: string, request: PinRequest, options?: AbortOptions): Promise<PinStatus>
  remove(id: string, options?: AbortOptions): Promise<void>
}
