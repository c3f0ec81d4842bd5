import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import { UNNUMBERED_FORMAT } from '../legacy/unnumbered.ts'
import { checkFormat, FORMAT_NAME } from '../repo/format.ts'
import type { Bucket } from './interface.ts'

/**
 * Format version of a new prefix, and the highest one that this release supports. It covers the lease, the manifests
 * and the object names. To raise the version of a prefix, hold its lease, and first raise the format version of the
 * repo, which stores copies of the manifests.
 */
export const BUCKET_FORMAT = 1

/** Maximum number of bytes to read from the object with the format version. */
const MAX_SIZE = 64

/**
 * @returns false if the format version is missing, because the prefix is unused or unnumbered
 * @throws BucketError with the fault `conflict` if this release must not use the prefix
 */
export async function checkBucketFormat(bucket: Bucket, options: AbortOptions): Promise<boolean> {
  const text = (await bucket.get(FORMAT_NAME, { ...options, length: MAX_SIZE }))?.toString()
  if (text === undefined) return false
  const refusal = checkFormat(bucket.url, text, BUCKET_FORMAT)
  if (refusal !== undefined) throw new BucketError('conflict', `${refusal.problem}. ${refusal.advice}`)
  return true
}

/** @param isUsed - true if a node has used the prefix before */
export async function writeBucketFormat(bucket: Bucket, isUsed: boolean, options: AbortOptions): Promise<void> {
  await bucket.put(FORMAT_NAME, Buffer.from(`${isUsed ? UNNUMBERED_FORMAT : BUCKET_FORMAT}\n`), options)
}
