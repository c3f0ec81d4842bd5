import { DAG_PB } from '@ipfs-cluster/dag'
import { canLink, KuboError } from '@ipfs-cluster/dag/read'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** A block is not stored, and must not or cannot be fetched. */
export class BlockNotFoundError extends KuboError {
  constructor(cid: CID, options: ErrorOptions = {}) {
    super(`block was not found locally (offline): ipld: could not find ${cid.toString()}`, options)
    this.name = 'BlockNotFoundError'
  }
}

/**
 * A block is indexed, but its file cannot be read. This is never evidence that the block is lost. The cluster peer
 * matches the start of the message.
 */
export class UnreadableBlockError extends KuboError {
  /** True if the index lists the block as a dag-pb leaf. */
  readonly isLeaf: boolean

  constructor(cid: CID, { cause, isLeaf }: { cause?: unknown; isLeaf: boolean }) {
    super(`cannot read block ${cid.toString()}: ${messageOf(cause)}`, { cause })
    this.name = 'UnreadableBlockError'
    this.isLeaf = isLeaf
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

/** True if a read has failed because of the disk or the bucket, although the block is indexed. */
export function isStorageError(err: unknown): err is BucketError | UnreadableBlockError {
  return err instanceof BucketError || err instanceof UnreadableBlockError
}

/** Rejection handler for reads that have another source if the disk or the bucket fails. */
export function ignoreStorageError(err: unknown): undefined {
  if (isStorageError(err)) return undefined
  throw err
}

/** Rejection handler for scans that continue after an unreadable block, which the store has recorded. */
export function ignoreUnreadable(err: unknown): undefined {
  if (err instanceof UnreadableBlockError) return undefined
  throw err
}

/** True if `err` means that the block `cid` is unreadable, and the block may link other blocks. */
export function hidesLinks({ code }: CID, err: unknown): boolean {
  return err instanceof UnreadableBlockError && canLink(code) && !(code === DAG_PB && err.isLeaf)
}

/** `onMissing` of a DAG walk that skips missing and unreadable blocks. It fails the walk if the bucket fails. */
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
