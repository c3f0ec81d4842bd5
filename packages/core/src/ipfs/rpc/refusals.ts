/**
 * Tells an error about one CID from a fault of the node. Kubo resolves all arguments before it runs a command, so a
 * single CID, such as one on its denylist, fails the whole call with the same status as a broken datastore does.
 */
import { randomBytes } from 'node:crypto'
import { cidToText, withHint } from '@ipfs-cluster/api'
import { rawBlock } from '@ipfs-cluster/dag'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isNodeUnreachable, isNotPinnedResponse, KuboError } from '../kubo-error.ts'
import { readFailureOf } from '../read-failure.ts'
import type { KuboRpc } from './kubo-rpc.ts'

/** An error about one CID, from a node that works for others. Its message ends with the next step. */
export class RefusedCidError extends KuboError {
  constructor(cid: string, error: KuboError) {
    super(error.path, error.kuboStatus, error.kuboMessage)
    const fix =
      readFailureOf(error) === 'denied'
        ? 'A denylist of the IPFS node blocks this content. To pin or unpin it, remove the rule, restart the node,'
        : 'The IPFS node works for other CIDs. Fix the cause that it logs,'
    this.message = withHint(this.message, `${fix} and run "ipfs-cluster-ctl recover ${cid}"`)
  }
}

/** True if the node has returned an error while it is running. */
export function isErrorResponse(error: unknown): error is KuboError {
  return error instanceof KuboError && !isNodeUnreachable(error)
}

/** Returns a CID that no node stores or denies. */
export function randomCid(): CID {
  return rawBlock(randomBytes(16)).cid
}

/** True if the node can look up a pin. */
export async function canLookUp(rpc: KuboRpc, { signal }: AbortOptions): Promise<boolean> {
  const cid = cidToText(randomCid())
  return isNotPinnedResponse((await rpc.response(`pin/ls?stream=true&arg=${cid}&type=recursive`, { signal })).body)
}

/**
 * Interprets the error of a lookup of one pin.
 *
 * @throws the error, unless it concerns only this CID
 */
export async function refusalOf(
  rpc: KuboRpc,
  cid: string,
  error: unknown,
  options: AbortOptions
): Promise<RefusedCidError> {
  if (!isErrorResponse(error) || !(await canLookUp(rpc, options))) throw error
  return new RefusedCidError(cid, error)
}

/** Lets a loop over CIDs continue after the node has returned an error for one of them. */
export class Refusals {
  #first: KuboError | undefined

  /** A handler for `catch`, which rethrows any other error. */
  readonly skip = (error: unknown): undefined => {
    if (!isErrorResponse(error)) throw error
    this.#first ??= error
  }

  /** @throws KuboError the first one that was skipped */
  throwIfAny(): void {
    if (this.#first !== undefined) throw this.#first
  }
}
