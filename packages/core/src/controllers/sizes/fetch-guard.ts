import { ClusterError, controlOf } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pinKey } from '../../state/codec/index.ts'
import { RELEASES, SIZES } from '../../consensus/records/index.ts'
import type { SizesComponents } from './interface.ts'

/**
 * True if no quota bounds the fetch of a pin, because all of its requests have failed or were removed. The absence of
 * requests is not enough, because a pin can arrive before them.
 */
export async function isAbandoned({ records, consensus }: SizesComponents, { cid }: Pin): Promise<boolean> {
  const key = pinKey(cid)
  if (!(await records.has(RELEASES, key)) || (await records.has(SIZES, key))) return false
  // An operator can have pinned the CID since the fetch began.
  const pin = await consensus.state.get(cid)
  const { isRequested = false, isImported = false } = controlOf(pin)
  return isRequested && !isImported && (await records.index.owners(key)).length === 0
}

export function abandonedError(): ClusterError {
  return new ClusterError(
    'ERR_QUOTA',
    'the fetch was stopped: all requests for this pin exceeded their quotas or were removed. The pin expires automatically'
  )
}

/** Checks the progress of one fetch against the quotas. Disposal waits for the check that is running. */
export class FetchGuard implements AsyncDisposable {
  /** Aborts when the pin is abandoned, and with the signal of the caller. */
  readonly signal: AbortSignal
  readonly #components: SizesComponents
  readonly #pin: Pin
  readonly #abandoned = new AbortController()
  /** The latest progress in bytes, until it is checked. */
  #unchecked: number | undefined
  #checking: Promise<void> | undefined
  readonly #attempt: AsyncDisposable

  constructor(components: SizesComponents, pin: Pin, { signal }: AbortOptions) {
    this.#components = components
    this.#pin = pin
    this.#attempt = components.requests.fetches.begin(pinKey(pin.cid))
    this.signal = signal === undefined ? this.#abandoned.signal : AbortSignal.any([signal, this.#abandoned.signal])
  }

  readonly onBytes = (bytes: number): void => {
    this.#unchecked = bytes
    this.#checking ??= this.#check()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#checking
    await this.#attempt[Symbol.asyncDispose]()
  }

  async #check(): Promise<void> {
    const { log, requests } = this.#components
    while (this.#unchecked !== undefined) {
      const bytes = this.#unchecked
      this.#unchecked = undefined
      try {
        await requests.enforce(pinKey(this.#pin.cid), bytes)
        if (await isAbandoned(this.#components, this.#pin)) this.#abandoned.abort(abandonedError())
      } catch (err) {
        log.debug(`could not check the quotas of a fetch: ${messageOf(err)}`)
      }
    }
    this.#checking = undefined
  }
}
