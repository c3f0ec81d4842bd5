import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { ChangeOptions } from '@ipfs-cluster/merkle-crdt'
import type { CID } from 'multiformats/cid'
import { isSamePin } from '../state/codec/pin.ts'
import { checkStorable, whyUnstorable } from '../state/codec/storable.ts'
import {
  addNameOf,
  asNewRequest,
  checkPinSize,
  isChildPin,
  isOversized,
  restamped,
  withRequestTimeOf,
  withUnknownControl
} from '../state/index.ts'
import type { Cause, Consensus, PutOptions, UnpinOptions } from './interface.ts'

/**
 * Maximum attempts of one update. Each conflict means that another change has succeeded, so only a fault or a very busy
 * pin reaches this limit.
 */
const MAX_ATTEMPTS = 1000

/** Result of {@link PinWriter.update}. */
export interface Outcome<P extends Pin | undefined> {
  /** The last result of the edit. */
  readonly pin: P
  /** False if the edit has changed nothing. */
  readonly isWritten: boolean
}

export interface UpdateOptions extends ChangeOptions {
  /** True if a client requests the content again, so that accepted losses no longer cover the pin. @default false */
  isRequest?: boolean | undefined
  /** The removed version of a pin that the update brings back. Its accepted losses still cover it. @default none */
  restores?: Pin | undefined
  /** True if the pin comes from a backup or the trash, so that it may exceed the size limit. @default if `restores` is set */
  isRestore?: boolean | undefined
}

/**
 * The only code that changes the pinset; lint forbids other callers of the consensus. `put` and `remove` are
 * unconditional and can be batched, as in the Go release. Everything else is a compare-and-swap that reports its
 * result. A pin that could not be read back is refused with `ERR_BAD_REQUEST`, and one that grows beyond its size limit with `ERR_TOO_LARGE`.
 */
export class PinWriter {
  readonly #consensus: Pick<Consensus, 'state' | 'logPin' | 'swapPin' | 'logUnpin'>
  readonly #checkWritable: (before?: Pin) => void
  readonly #lastLoss: () => number | undefined

  /**
   * @param checkWritable - throws if this peer must not change the pinset, or the pin that an edit has read
   * @param lastLoss - returns the Unix seconds of the latest accepted loss, or undefined if there is none
   */
  constructor(
    consensus: Pick<Consensus, 'state' | 'logPin' | 'swapPin' | 'logUnpin'>,
    checkWritable: (before?: Pin) => void = () => {},
    lastLoss: () => number | undefined = () => undefined
  ) {
    this.#lastLoss = lastLoss
    this.#checkWritable = checkWritable
    this.#consensus = consensus
  }

  /** Adds a pin for a client, and replaces any existing pin of its CID. */
  async put(pin: Pin, options?: PutOptions): Promise<void> {
    this.#checkWritable()
    // A child pin has the labels of its sharded pin, with a longer name.
    const sized = isChildPin(pin) ? { ...pin, name: addNameOf(pin) ?? pin.name } : pin
    if (isOversized(sized)) checkPinSize(sized, await this.#consensus.state.get(pin.cid, options))
    checkStorable(pin)
    return this.#consensus.logPin(asNewRequest(pin, this.#lastLoss()), options)
  }

  /**
   * Removes a pin. Controllers must set `ifUnchanged`, because they decide on a pin that they have read earlier.
   *
   * @returns false if that condition was not met
   */
  async removePin(pin: Pin, options?: UnpinOptions): Promise<boolean> {
    this.#checkWritable()
    return this.#consensus.logUnpin(pin, options)
  }

  /**
   * Reads a pin, edits it and writes it, and retries if another change came in between. An unchanged pin is written
   * only for the cause `keep`.
   *
   * @param cause - a function if the cause depends on the edit
   * @param edit - receives undefined for an absent or unreadable pin, and returns undefined to write nothing
   * @throws ClusterError `ERR_BUSY` after 1,000 conflicts, and the errors of `edit` and of the consensus
   */
  async update<P extends Pin | undefined>(
    cid: CID,
    cause: Cause | ((before: Pin | undefined, after: Pin) => Cause),
    edit: (pin: Pin | undefined) => P | Promise<P>,
    { isRequest = false, restores, isRestore = restores !== undefined, ...options }: UpdateOptions = {}
  ): Promise<Outcome<P>> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const before = await this.#consensus.state.get(cid, options)
      const edited = await edit(before)
      if (edited === undefined) return { pin: edited, isWritten: false }
      const lastLoss = this.#lastLoss()
      const dated = isRequest ? asNewRequest(edited, lastLoss) : withRequestTimeOf(before ?? restores, edited, lastLoss)
      const pin = withUnknownControl(dated, before) as P & Pin
      const wanted = typeof cause === 'string' ? cause : cause(before, pin)
      if (wanted !== 'keep' && isSamePin(before, pin)) return { pin, isWritten: false }
      this.#checkWritable(before)
      if (!isRestore) checkPinSize(pin, before)
      // The check is skipped if the stored pin already fails it. A Go peer can have written such a pin, which must
      // still be repaired and moved.
      if (before === undefined || whyUnstorable(before) === undefined) checkStorable(pin)
      const isSwapped = await this.#consensus.swapPin(before, restamped(pin, before), { ...options, cause: wanted })
      if (isSwapped) return { pin, isWritten: true }
    }
    throw new ClusterError('ERR_BUSY', `cannot change ${cidToText(cid)}: other changes keep overwriting it. Try again`)
  }

  /**
   * Writes the result of a decision that holds only for the pin as it was read.
   *
   * @returns false if the pin has changed since
   */
  async swap(before: Pin, after: Pin, cause: Cause, options?: ChangeOptions): Promise<boolean> {
    const { pin } = await this.update(before.cid, cause, (now) => (isSamePin(now, before) ? after : undefined), options)
    return pin !== undefined
  }
}
