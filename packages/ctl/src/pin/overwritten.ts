import { cidToText, clientMetadata, escapeControls, expiryWarning, parseIpfsPath } from '@ipfs-cluster/api'
import type { Pin, PinOptions, PinResult } from '@ipfs-cluster/api'
import { isWatched } from '@ipfs-cluster/cli-kit'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { pinLabel } from '../output/pin.ts'

/** Milliseconds to wait for the existing pin, if it is only needed for a hint. */
const REQUEST_TIMEOUT = 1000

/** Reports options that a pin loses when it is added again, and warns if it expires sooner. */
export class OverwrittenReport {
  readonly #stderr: TextSink
  readonly #isExpiryOnly: boolean
  #hasAny = false

  constructor(stderr: TextSink, { isExpiryOnly = false } = {}) {
    this.#isExpiryOnly = isExpiryOnly
    this.#stderr = stderr
  }

  /** @param before - undefined if there was no pin */
  add(before: Pin | undefined, after: PinResult | undefined): void {
    const warning = expiryWarning(before, after)
    if (warning !== undefined) this.#stderr.write(`warning: ${warning}\n`)
    printWarning(this.#stderr, after)
    // Lost options are reported only on a terminal. A script that adds a pin again means to replace its options, and
    // cron would mail the report.
    if (this.#isExpiryOnly || !isWatched(this.#stderr)) return
    const lost = before === undefined || after === undefined ? [] : lostBetween(before, after)
    if (before === undefined || lost.length === 0) return
    this.#hasAny = true
    this.#stderr.write(`replaced: ${cidToText(before.cid)} had ${lost.join(', ')}\n`)
  }

  /** Prints a hint if options were lost. */
  finish(): void {
    if (this.#hasAny) this.#stderr.write('hint: To keep the existing options of a pin, use "pin set".\n')
  }
}

/**
 * Prints the warning that the peer returned with a pin, if any. It explains why the pin differs from the given options.
 */
export function printWarning(stderr: TextSink, pin: Pick<PinResult, 'cid' | 'name' | 'warning'> | undefined): void {
  if (pin?.warning !== undefined) stderr.write(`warning: ${escapeControls(`${pinLabel(pin)}: ${pin.warning}`)}\n`)
}

/** The pin that pinning a path with these options would overwrite; undefined if there is none, or it is unknown. */
export async function pinAt(
  client: ClusterClient,
  path: string,
  options: Partial<PinOptions>
): Promise<Pin | undefined> {
  const { cid } = parseIpfsPath(path)
  const mayExpire = options.expireAt?.isZero === false || options.pinUpdate !== undefined
  try {
    if (cid !== undefined)
      return await client.allocation(cid, mayExpire ? {} : { signal: AbortSignal.timeout(REQUEST_TIMEOUT) })
    // The dry run of an unpin is the only request that returns the pin of a path without changing it.
    return mayExpire ? await client.unpinPath(path, { dryRun: true }) : undefined
  } catch {
    // The error is ignored, because the caller pins the path next, and that request reports a failing peer.
    return undefined
  }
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
