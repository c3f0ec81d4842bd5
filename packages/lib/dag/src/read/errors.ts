import type { CID } from 'multiformats/cid'

/**
 * Error that clients of a Kubo RPC API receive. Where Kubo reports the same error, the message is identical, as clients
 * match it.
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

/** A part of a path does not exist. */
export class NoLinkError extends KuboError {
  constructor(name: string, under: CID) {
    super(`no link named ${JSON.stringify(name)} under ${under.toString()}`)
    this.name = 'NoLinkError'
  }
}
