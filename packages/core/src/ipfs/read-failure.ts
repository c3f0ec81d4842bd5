/** The only place that interprets the error of a block read. Kubo reports the cause only as text. */
import { ClusterError } from '@ipfs-cluster/api'
import { isNodeUnreachable } from './kubo-error.ts'

/**
 * Why an IPFS node has not returned a block:
 *
 * - `missing`: the node does not store the block;
 * - `corrupt`: the stored bytes have the wrong hash;
 * - `unreadable`: the node's storage has failed, so the block may be intact;
 * - `denied`: a denylist or the node's access control refuses the block;
 * - `outage`: the node or its bucket does not respond;
 * - `unknown`: the error does not concern the block.
 *
 * Only `missing` and `corrupt` are evidence of loss.
 */
export type ReadFailure = BlockDamage | 'denied' | 'outage' | 'unknown'

/** The failures that keep a replica from being whole. */
export type BlockDamage = 'missing' | 'corrupt' | 'unreadable'

/** The messages of Kubo and of the embedded node. The first match applies. */
const MESSAGES: readonly (readonly [RegExp, ReadFailure])[] = [
  [/^cannot read block /, 'unreadable'],
  [/ in s3:|context (canceled|deadline exceeded)$/, 'outage'],
  [/blocked/, 'denied'],
  [/command not found/, 'unknown'],
  [/different hash/, 'corrupt'],
  [/not found|could not find/, 'missing']
]

/** The text of a `KuboError`, which is all that the response of another peer preserves. */
const RELAYED = /IPFS error \(.*?\)\. Code: (\d+)\. Message: (.*)/s

/**
 * Classifies the error of a read from the IPFS node of this peer or of another one. Any unrecognized error of the node
 * counts as `unreadable`, which neither passes for a replica nor proves a loss.
 */
export function readFailureOf(error: unknown): ReadFailure {
  if (isNodeUnreachable(error)) return 'outage'
  if (!(error instanceof ClusterError)) return 'unknown'
  if (error.code === 'ERR_IPFS_AUTH') return 'denied'
  if (error.code === 'ERR_IPFS_TIMEOUT') return 'outage'
  const [, status, message] = RELAYED.exec(error.message) ?? []
  if (message === undefined) return 'unknown'
  if (status === '401' || status === '403') return 'denied'
  return MESSAGES.find(([pattern]) => pattern.test(message))?.[1] ?? 'unreadable'
}

/** @returns the damage that a failed read shows; undefined if the error is no evidence about the block */
export function damageOf(error: unknown): BlockDamage | undefined {
  const failure = readFailureOf(error)
  return failure === 'missing' || failure === 'corrupt' || failure === 'unreadable' ? failure : undefined
}

/** True for the error of a node that neither stores a block nor searches for it. */
export function isMissingBlock(error: unknown): boolean {
  return readFailureOf(error) === 'missing'
}
