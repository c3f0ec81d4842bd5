import { cidToText, clientMetadata, escapeControls, parseIpfsPath } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'

/** Milliseconds to wait for the existing pin, as it is only needed for a hint. */
const REQUEST_TIMEOUT = 1000

/** Reports options that a pin loses when it is added again. */
export class OverwrittenReport {
  readonly #stderr: TextSink
  #hasAny = false

  constructor(stderr: TextSink) {
    this.#stderr = stderr
  }

  /** @param before - undefined if there was no pin */
  add(before: Pin | undefined, after: Pin | undefined): void {
    const lost = before === undefined || after === undefined ? [] : lostBetween(before, after)
    if (before === undefined || lost.length === 0) return
    this.#hasAny = true
    this.#stderr.write(`replaced: ${cidToText(before.cid)} had ${lost.join(', ')}\n`)
  }

  /** Prints a hint if options were lost. */
  finish(): void {
    if (this.#hasAny)
      this.#stderr.write('hint: To keep the existing options of a pin, use "pin set" or "pin add --keep".\n')
  }
}

/** Existing pin of a CID; undefined if there is none, or the peer does not respond in time. */
export async function existingPin(client: ClusterClient, cid: CID): Promise<Pin | undefined> {
  // The next request reports errors of the peer.
  return client.allocation(cid, { signal: AbortSignal.timeout(REQUEST_TIMEOUT) }).catch(() => undefined)
}

/** Existing pin of a path; undefined if the peer has to resolve the path. */
export async function pinAt(client: ClusterClient, path: string): Promise<Pin | undefined> {
  const { cid } = parseIpfsPath(path)
  return cid === undefined ? undefined : existingPin(client, cid)
}

function lostBetween(before: Pin, after: Pin): string[] {
  const lost: string[] = []
  if (before.name !== '' && before.name !== after.name) lost.push(`the name ${quoted(before.name)}`)
  const entries = Object.entries(clientMetadata(before.metadata) ?? {}).filter(
    ([key, value]) => after.metadata?.[key] !== value
  )
  if (entries.length > 0)
    lost.push(`the metadata ${entries.map(([key, value]) => quoted(`${key}=${value}`)).join(' ')}`)
  if (!before.expireAt.isZero && after.expireAt.isZero) lost.push(`the expiry ${before.expireAt.toString()}`)
  return lost
}

function quoted(text: string): string {
  return `"${escapeControls(text)}"`
}
