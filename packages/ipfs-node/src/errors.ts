import { KuboError } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'

/** A block is not stored, and must not or cannot be fetched. */
export class BlockNotFoundError extends KuboError {
  constructor(cid: CID, options: ErrorOptions = {}) {
    super(`block was not found locally (offline): ipld: could not find ${cid.toString()}`, options)
    this.name = 'BlockNotFoundError'
  }
}

/**
 * Kinds of failures of a bucket. `conflict` means that the prefix belongs to another node or is in another format, and
 * `disk` is a local error.
 */
export type BucketFault = 'unavailable' | 'slow' | 'denied' | 'full' | 'damaged' | 'conflict' | 'disk'

/** The bucket has failed. This is never evidence that a block is lost. */
export class BucketError extends KuboError {
  readonly fault: BucketFault
  /** Error code of the service, if it would reject the same request again. */
  readonly rejection: string | undefined

  constructor(fault: BucketFault, message: string, rejection?: string) {
    super(message)
    this.name = 'BucketError'
    this.fault = fault
    this.rejection = rejection
  }
}

export function isBucketFault(err: unknown, fault: BucketFault): boolean {
  return err instanceof BucketError && err.fault === fault
}

/** Rejection handler for reads that have another source if the bucket fails. */
export function ignoreBucketError(err: unknown): undefined {
  if (err instanceof BucketError) return undefined
  throw err
}

/** `onMissing` of a DAG walk that skips missing blocks. It fails the walk if the bucket fails. */
export function skipMissing(_cid: CID, err: unknown): void {
  if (err instanceof BucketError) throw err
}

/** The node cannot start until the user changes something. The message describes the change. */
export class StartError extends Error {
  override readonly name = 'StartError'
}

export { KuboError, NoLinkError } from '@ipfs-cluster/dag/read'
export { DeniedError } from '@ipfs-cluster/denylist'
export { messageOf } from '@ipfs-cluster/runtime'

/** The `code` of a system or library error, undefined for others. */
export function codeOf(err: unknown): string | undefined {
  const code = (err as { code?: unknown } | null)?.code
  return typeof code === 'string' ? code : undefined
}
