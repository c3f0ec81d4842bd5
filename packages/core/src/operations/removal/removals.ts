import type { Pin, PinOwner, RemovedPin } from '@ipfs-cluster/api'
import { cidToText, ClusterError, emptyPin, isReleased, ownerLabel, Time } from '@ipfs-cluster/api'
import { pinKey } from '../../state/codec/index.ts'
import type { PinState } from '../../state/index.ts'
import type { ChangeOptions } from '@ipfs-cluster/merkle-crdt'
import { BurstLog } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Policies } from '../../allocation/policies/index.ts'
import type { PinWriter } from '../../consensus/pin-writer.ts'
import type { Records } from '../../consensus/records/index.ts'
import { RELEASES } from '../../consensus/records/kinds.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import { isSamePin } from '../../state/codec/pin.ts'
import { asRequested, isRequested } from '../../state/control.ts'
import { notPinned } from '../../state/index.ts'
import { policyNameOf } from '../../state/policy-pins.ts'
import { deadlineOf, isHeldForRequests, retentionOf, sharedPin } from '../../state/retention.ts'
import type { UnpinCidOptions } from '../pin/interface.ts'
import { checkUnpin } from '../pin/pin-checks.ts'
import type { Pinning } from '../pin/pinning.ts'
import type { Replacements } from '../pin/replacements.ts'
import type { ChildPins } from '../pin/sharded/child-pins.ts'
import type { PinRequests } from '../requests/index.ts'
import type { Owners } from './owners.ts'
import { withRequests } from './owners.ts'

/** The maximum number of owners that an error names. */
const MAX_NAMED = 5

export interface RemovalsComponents {
  log: Logger
  state: Pick<PinState, 'get' | 'lookup' | 'has'>
  records: Records
  writer: PinWriter
  removalGate: Pick<RemovalGate, 'allows' | 'sync' | 'now'>
  policies: Pick<Policies, 'find'>
  pinning: Pick<Pinning, 'checkWritable'>
  childPins: Pick<ChildPins, 'removeWith' | 'recordConverted'>
  replacements: Pick<Replacements, 'keepPredecessors'>
  requests: Pick<PinRequests, 'exclusively' | 'failAll' | 'revive'>
  owners: Owners
}

/** A pin is `kept` if it belongs to pin requests now. A `deferred` removal must be decided again. */
export type RemovalResult = 'removed' | 'kept' | 'deferred'

export interface EndOptions extends AbortOptions {
  /**
   * Checks the reason for the removal again, after the gate has fetched the latest changes.
   *
   * @default the removal is still due
   */
  isStillDue?: () => Promise<boolean>
}

/**
 * The only code that removes a data pin or a sharded pin; lint forbids other paths. A pin stays while it has another
 * owner. An automatic removal must also pass the gate, and happens only if the pin has not changed since it was read.
 */
export class Removals {
  readonly #components: RemovalsComponents
  readonly #gracePeriod: number
  readonly #log: BurstLog

  /** @param gracePeriod - milliseconds between the removal of the last pin request and the expiry of its pin */
  constructor(components: RemovalsComponents, gracePeriod: number) {
    this.#components = components
    this.#gracePeriod = gracePeriod
    this.#log = new BurstLog({ log: components.log })
  }

  /** See `Cluster.unpin`. A pin that cannot be decoded is returned with the type `bad-type`. */
  async unpin(cid: CID, { force = false, dryRun = false, ...options }: UnpinCidOptions = {}): Promise<RemovedPin> {
    const { pinning, requests, replacements, state } = this.#components
    pinning.checkWritable()
    if (!force) await this.#awaitRecords(cid, options)
    const key = pinKey(cid)
    return requests.exclusively(key, async () => {
      for (;;) {
        const [found, owners] = await Promise.all([state.lookup(cid, options), this.#components.owners.list(cid)])
        const isPinned = found !== undefined
        const read = found === 'damaged' ? undefined : found
        if (!isPinned && !(force && owners.length > 0)) throw notPinned()
        const pin: Pin = read ?? { ...emptyPin(cid), type: 'bad-type' }
        checkUnpin(pin)
        const isShared = !force && (owners.length > 0 || isHeldForRequests(pin))
        if (isShared && (read === undefined || isRequested(pin))) throw ownedByOthers(cid, owners)
        const result = owners.length > 0 ? { ...pin, owners } : pin
        if (dryRun) return result
        await replacements.keepPredecessors(cid, options)
        if (isShared) {
          if (await this.#endClaim(pin, Infinity, options)) return result
          continue
        }
        // The requests fail first, because a controller would restore the pin of a live owner.
        const ended = owners.length > 0 ? await requests.failAll(key, (failed) => withRequests(undefined, failed)) : []
        await this.#removeNow(pin, options).catch(async (err: unknown) => {
          // Records need no quorum, so the requests have ended even if the removal fails. They are revived. Otherwise,
          // the pin would expire although the caller gets an error.
          if (ended.length > 0 && (await state.has(cid))) await requests.revive(key, ended)
          throw err
        })
        return result
      }
    })
  }

  /** Ends a pin, or only the claim of the operator, at its {@link deadlineOf}. */
  expire(pin: Pin, options: AbortOptions): Promise<RemovalResult> {
    return this.#end(pin, { ...options, deadline: deadlineOf(pin) })
  }

  /** Ends the claim on a pin whose successor is replicated, or a released pin before its time. */
  retire(pin: Pin, options: EndOptions): Promise<RemovalResult> {
    return this.#end(pin, options)
  }

  /** Lets a pin expire after the recorded removal of its last pin request. @returns false to try again */
  async release(pin: Pin, options: AbortOptions): Promise<boolean> {
    const { removalGate, requests, records, owners, writer } = this.#components
    if (!(await removalGate.allows(options))) return false
    const key = pinKey(pin.cid)
    return requests.exclusively(key, async () => {
      if ((await owners.exist(key)) || !(await records.has(RELEASES, key))) return true
      return writer.swap(pin, sharedPin(pin, this.graceEnd().seconds), 'edit', options)
    })
  }

  /** The expiry of a pin that is released now. */
  graceEnd(): Time {
    return new Time(Math.floor((this.#components.removalGate.now() + this.#gracePeriod) / 1000))
  }

  async #end(
    pin: Pin,
    { deadline, isStillDue, ...options }: EndOptions & { deadline?: number }
  ): Promise<RemovalResult> {
    const { removalGate, requests, owners, state, childPins, writer } = this.#components
    if (!(await removalGate.allows({ ...options, deadline }))) return 'deferred'
    const key = pinKey(pin.cid)
    return requests.exclusively(key, async () => {
      if (!isSamePin(await state.get(pin.cid, options), pin) || (await isStillDue?.()) === false) return 'deferred'
      const { claim, end } = retentionOf(pin)
      const hasOwners = await owners.exist(key)
      if (hasOwners || (claim < end && !isReleased(pin))) {
        const isKept = await this.#endClaim(pin, hasOwners ? Infinity : end, options)
        return isKept ? 'kept' : 'deferred'
      }
      // A late extension can bring the pin back, so its shards are left to the `unused-shards` controller.
      if (pin.type === 'meta-pin' && pin.reference !== null) await childPins.recordConverted(pin.reference, [pin.cid])
      return (await writer.removePin(pin, { ...options, ifUnchanged: true })) ? 'removed' : 'deferred'
    })
  }

  /**
   * Hands a pin over to its pin requests, whose controller then decides its placement.
   *
   * @returns false if the pin has changed
   */
  async #endClaim(pin: Pin, requestedUntil: number, options: ChangeOptions): Promise<boolean> {
    const { writer, policies } = this.#components
    const requested = sharedPin(asRequested(pin, policies.find(policyNameOf(pin))?.name), requestedUntil)
    return writer.swap(pin, requested, 'keep', options)
  }

  async #removeNow(pin: Pin, options: ChangeOptions): Promise<void> {
    const { writer, childPins } = this.#components
    const unpin = (): Promise<boolean> => writer.removePin(pin, options)
    if (pin.type === 'meta-pin') await childPins.removeWith(pin, unpin, options)
    else await unpin()
    this.#log.debug('removed from the pinset', `removed ${cidToText(pin.cid)} from the pinset`)
  }

  /** Fetches the pin requests that other peers have just accepted. Needs no majority. */
  async #awaitRecords(cid: CID, options: AbortOptions): Promise<void> {
    const { records, removalGate } = this.#components
    if (!records.tracksRequests) return
    await removalGate.sync(options)
    if ((await records.waitUntilComplete(options)) && !(await records.hasLoss())) return
    throw new ClusterError(
      'ERR_RECORDS_INCOMPLETE',
      `cannot check the pin for other owners: the records of this peer are incomplete. Use another peer. "pin rm --force ${cidToText(cid)}" skips the check, but also removes the pin for all users and aliases`
    )
  }
}

function ownedByOthers(cid: CID, owners: readonly PinOwner[]): ClusterError {
  const labels = [...new Set(owners.map(ownerLabel))]
  const names = labels.slice(0, MAX_NAMED).join(', ') + (labels.length > MAX_NAMED ? ' and others' : '')
  return new ClusterError(
    'ERR_PIN_OWNED',
    `cannot unpin ${cidToText(cid)}: it belongs to ${names || 'users or aliases whose requests this peer lacks'}. ` +
      `To remove it for all owners, run "ipfs-cluster-ctl pin rm --force ${cidToText(cid)}". ` +
      'Their pin requests then fail, and the site of an alias that serves this CID goes offline'
  )
}
