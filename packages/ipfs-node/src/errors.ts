import type { CID } from 'multiformats/cid'

/**
 * Error that clients of the RPC API receive. Messages that Kubo has, too, are the same, as clients match them.
 *
 * @example
 * throw new KuboError('not pinned or pinned indirectly')
 */
export class KuboError extends Error {
  /** Error code of Kubo: 0 for a failed command, 1 for an invalid request (HTTP status 400). */
  readonly rpcCode: 0 | 1

  constructor(message: string, options: ErrorOptions & { rpcCode?: 0 | 1 } = {}) {
    super(message, options)
    this.name = 'KuboError'
    this.rpcCode = options.rpcCode ?? 0
  }
}

/** A block is not stored, and must not or cannot be fetched. */
export class BlockNotFoundError extends KuboError {
  constructor(cid: CID, options: ErrorOptions = {}) {
    super(`block was not found locally (offline): ipld: could not find ${cid.toString()}`, options)
    this.name = 'BlockNotFoundError'
  }
}

/** A part of a path does not exist. */
export class NoLinkError extends KuboError {
  constructor(name: string, under: CID) {
    super(`no link named ${JSON.stringify(name)} under ${under.toString()}`)
    this.name = 'NoLinkError'
  }
}

/** The node cannot start until the user changes something. The message says what. */
export class StartError extends Error {
  override readonly name = 'StartError'
}

export { messageOf } from '@ipfs-cluster/runtime'

/** The `code` of a system or library error, undefined for others. */
export function codeOf(err: unknown): string | undefined {
  const code = (err as { code?: unknown } | null)?.code
  return typeof code === 'string' ? code : undefined
}
