import { Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Policies } from '../../allocation/policies/index.ts'
import type { Consensus, Freshness, PinWriter } from '../../consensus/index.ts'
import { RELEASES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { KnownMembers } from '../../members/known-members.ts'
import type { Pinning } from '../../operations/pin/pinning.ts'
import type { PinRequests } from '../../operations/requests/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import { asRequested, isExpired, isRequested, policyNameOf, withLabels } from '../../state/index.ts'

export interface RemovalsComponents {
  records: Records
  consensus: Pick<Consensus, 'versions'>
  freshness: Pick<Freshness, 'whyStale'>
  writer: PinWriter
  policies: Pick<Policies, 'find'>
  known: Pick<KnownMembers, 'lacksTrustedMember'>
  pinning: Pick<Pinning, 'pinRequested' | 'remove'>
  requests: Pick<PinRequests, 'exclusively'>
}

/** A pin is `kept` if it belongs to pin requests now. A `deferred` removal has to be decided again. */
export type RemovalResult = 'removed' | 'kept' | 'deferred'

/**
 * Decides each removal of a data pin or a sharded pin that no client has asked for directly. A pin goes only if it has
 * not changed since the controller read it, and no pin request needs it.
 */
export class Removals {
  readonly #components: RemovalsComponents
  readonly #gracePeriod: number

  /** @param gracePeriod - milliseconds between the removal of the last pin request and the expiry of its pin */
  constructor(components: RemovalsComponents, gracePeriod: number) {
    this.#components = components
    this.#gracePeriod = gracePeriod
  }

  /** Removes a pin that has expired. */
  async expire(pin: Pin, options: AbortOptions): Promise<RemovalResult> {
    const { records, requests, freshness, pinning, known } = this.#components
    const isFinal = isRequested(pin) && this.#isFinal(pin)
    if (isFinal && known.lacksTrustedMember()) return 'deferred'
    if (isRequested(pin)) {
      if (freshness.whyStale('pinset', 'records') !== undefined) return 'deferred'
      if (await this.#restoreOperatorPin(pin, Time.now(), options)) return 'deferred'
    }
    const key = pinKey(pin.cid)
    return requests.exclusively(key, async () => {
      if (await this.#hasOwners(key)) {
        await pinning.pinRequested(pin.cid, { ...options, isAccepted: true })
        return 'kept'
      }
      // A concurrent pin request deletes the earlier release, without which no peer would pin the content again.
      if (isFinal) await records.change([RELEASES.put(key, { at: Time.now() })])
      return this.#remove(pin, options)
    })
  }

  /** Removes a pin whose successor has its replicas. */
  async retire(pin: Pin, options: AbortOptions): Promise<RemovalResult> {
    const { records, requests, freshness, known } = this.#components
    if (this.#isFinal(pin) && known.lacksTrustedMember()) return 'deferred'
    if (records.tracksRequests && freshness.whyStale('records') !== undefined) return 'deferred'
    const key = pinKey(pin.cid)
    return requests.exclusively(key, async () =>
      (await this.#hasOwners(key)) ? this.#handOver(pin, options) : this.#remove(pin, options)
    )
  }

  /** Lets a pin expire after its last pin request. If it has changed meanwhile, that change causes another attempt. */
  async release(pin: Pin, options: AbortOptions): Promise<void> {
    const end = this.#graceEnd()
    if (await this.#restoreOperatorPin(pin, end, options)) return
    await this.#components.writer.swap(pin, { ...pin, expireAt: end.truncate() }, 'edit', options)
  }

  async #remove(pin: Pin, options: AbortOptions): Promise<RemovalResult> {
    return (await this.#components.pinning.remove(pin, { ...options, ifUnchanged: true })) ? 'removed' : 'deferred'
  }

  /** With CRDT, the removal of shards wins over a concurrent pin, which a peer that is offline may have accepted. */
  #isFinal(pin: Pin): boolean {
    return pin.type === 'meta-pin' && this.#components.consensus.versions !== undefined
  }

  async #hasOwners(key: string): Promise<boolean> {
    const { records } = this.#components
    return records.tracksRequests && (await records.index.owners(key)).length > 0
  }

  async #handOver(pin: Pin, options: AbortOptions): Promise<RemovalResult> {
    const { consensus, writer, policies } = this.#components
    const requested = asRequested(pin, policies.find(policyNameOf(pin))?.name)
    // CRDT keeps the last version of the operator, which a release would restore unless it expires first. The expiry
    // is in the future, so that no peer removes the pin between the two changes.
    const isVersioned = consensus.versions !== undefined && !isRequested(pin)
    const last = isVersioned ? { ...pin, expireAt: this.#graceEnd().truncate() } : pin
    const isSwapped =
      (await writer.swap(pin, last, 'edit', options)) && (await writer.swap(last, requested, 'keep', options))
    return isSwapped ? 'kept' : 'deferred'
  }

  #graceEnd(): Time {
    return Time.fromDate(new Date(Date.now() + this.#gracePeriod))
  }

  /**
   * With CRDT, the pin of a pin request can win over a concurrent pin of an operator.
   *
   * @returns true if it did, and the pin of the operator lasts beyond `end`
   */
  async #restoreOperatorPin(pin: Pin, end: Time, options: AbortOptions): Promise<boolean> {
    const { consensus, writer } = this.#components
    const hidden = (await consensus.versions?.(pin.cid))?.find((version) => !isRequested(version.pin))?.pin
    if (hidden === undefined || isExpired(hidden, end)) return false
    await writer.swap(pin, withLabels(pin, hidden), 'edit', options)
    return true
  }
}
