import { KuboError } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'

/** A block is not stored, and must not or cannot be fetched. */
export class BlockNotFoundError extends KuboError {
  constructor(cid: CID, options: ErrorOptions = {}) {
    super(`block was not found locally (offline): ipld: could not find ${cid.toString()}`, options)
    this.name = 'BlockNotFoundError'
  }
}

/** The node cannot start until the user changes something. The message says what. */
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
