import { Time } from '@ipfs-cluster/api'
import type { Pin, PinRequest } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { KnownMembers } from '../../members/known-members.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import type { Pinning } from '../../operations/pin/pinning.ts'
import type { Policies } from '../../allocation/policies/index.ts'
import { RELEASES, REQUESTS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { asRequested, isExpired, isRequested, neverExpires, policyNameOf } from '../../state/index.ts'
import type { PinRequests } from '../../operations/requests/pin-requests.ts'

/** Milliseconds between the removal of the last request and the expiry of its pin, in which late requests can arrive. */
export const DEFAULT_GRACE_PERIOD = 3_600_000

/** Milliseconds between two passes over the work queue, and over all releases. */
const INTERVAL = 5000
const SWEEP_INTERVAL = 10 * 60_000

/** Milliseconds after which all peers do the work that the responsible peer has left. */
const TAKEOVER_DELAY = 30_000

/** Milliseconds for which a request that arrives late restores a released pin. */
const RELEASE_RETENTION = 30 * 86_400_000

/** Changed pins that wait in memory. The sweep finds any others. */
const MAX_CHANGED_PINS = 10_000

const CONCURRENCY = 64

export interface RequestReconcilerComponents {
  log: Logger
  records: Records
  requests: PinRequests
  consensus: Pick<Consensus, 'state' | 'swapPin' | 'versions' | 'progress' | 'caughtUp'>
  pinning: Pick<Pinning, 'pinRequested' | 'unpin'>
  policies: Pick<Policies, 'find'>
  confirmations: Pick<Confirmations, 'confirm'>
  known: Pick<KnownMembers, 'lacksTrustedMember'>
  events: EventSource<ClusterEvents>
  /** True if this peer is the first to work on a CID. */
  isOurs: (cid: CID) => boolean
}

/**
 * Keeps the pinset consistent with the pin requests, which replicate independently of it. A pin is released only after
 * a peer has seen the removal of a request. The absence of requests is no evidence, because records can be lost or late.
 */
export class RequestReconciler {
  readonly #components: RequestReconcilerComponents
  readonly #gracePeriod: number
  readonly #tasks: readonly RepeatingTask[]
  /** By pin key; true for a pin that is about to expire. */
  readonly #changedPins = new Map<string, boolean>()
  #subscriptions: (() => void)[] = []

  /** @param gracePeriod - milliseconds */
  constructor(components: RequestReconcilerComponents, gracePeriod: number = DEFAULT_GRACE_PERIOD) {
    this.#components = components
    this.#gracePeriod = gracePeriod
    const task = (interval: number, run: (options: AbortOptions) => Promise<void>, isScan = false): RepeatingTask =>
      new RepeatingTask({
        name: 'pin-requests',
        interval,
        isScan,
        run: async (signal) => {
          if (components.records.tracksRequests && (await this.#isUpToDate({ signal }))) await run({ signal })
        },
        onError: (err) => components.log.warn(`could not apply pin requests to the pinset, retrying: ${messageOf(err)}`)
      })
    this.#tasks = [
      task(INTERVAL, (options) => this.#work(options)),
      task(SWEEP_INTERVAL, (options) => this.#sweep(options), true)
    ]
  }

  start(): void {
    const { events, records } = this.#components
    const onChange = (cid: CID, isExpiring: boolean): void => {
      if (records.tracksRequests && this.#changedPins.size < MAX_CHANGED_PINS)
        this.#changedPins.set(pinKey(cid), isExpiring)
    }
    this.#subscriptions = [
      events.on('pin:put', ({ pin }) => void (isRequested(pin) && onChange(pin.cid, !neverExpires(pin)))),
      events.on('pin:delete', ({ cid }) => onChange(cid, false))
    ]
    void startAll(this.#tasks)
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#subscriptions.splice(0)) unsubscribe()
    await stopAll(this.#tasks)
  }

  /**
   * Called before an expired pin is removed. If users have requested the pin of an operator, it becomes theirs.
   *
   * @returns true if the pin must stay
   */
  async retain(pin: Pin, options: AbortOptions): Promise<boolean> {
    const { records, requests, consensus, pinning, known } = this.#components
    if (!records.tracksRequests && !isRequested(pin)) return false
    // With CRDT, the removal of shards wins over a concurrent request, which a peer that is offline may have accepted.
    const isFinal = pin.type === 'meta-pin' && isRequested(pin) && consensus.versions !== undefined
    if (isFinal && known.lacksTrustedMember()) return true
    if (
      isRequested(pin) &&
      (!(await this.#isUpToDate(options)) || (await this.#restoreOperatorPin(pin, Time.now(), options)))
    )
      return true
    const key = pinKey(pin.cid)
    return requests.exclusively(key, async () => {
      const hasOwners = (await records.index.owners(key)).length > 0
      if (hasOwners) await pinning.pinRequested(pin.cid, { ...options, isAccepted: true })
      // A concurrent request deletes the earlier release, without which no peer would pin the content again.
      else if (isFinal) await records.change([RELEASES.put(key, { at: Time.now() })])
      return hasOwners
    })
  }

  /**
   * Removes a pin that an operator has replaced. If users have requested it, it becomes theirs instead.
   *
   * @returns true if the pin stays
   * @throws if the attempt must be repeated
   */
  async retire(cid: CID, options: AbortOptions): Promise<boolean> {
    const { records, requests, consensus, pinning } = this.#components
    if (records.tracksRequests && !(await this.#isUpToDate(options)))
      throw new Error('this peer has not merged the latest pin requests')
    const key = pinKey(cid)
    return requests.exclusively(key, async () => {
      const hasOwners = records.tracksRequests && (await records.index.owners(key)).length > 0
      const pin = hasOwners ? await consensus.state.get(cid, options) : undefined
      await (pin === undefined ? pinning.unpin(cid, options) : this.#handOver(pin, options))
      return pin !== undefined
    })
  }

  async #handOver(pin: Pin, options: AbortOptions): Promise<void> {
    const { consensus, policies } = this.#components
    const requested = asRequested(pin, policies.find(policyNameOf(pin))?.name)
    // CRDT keeps the last version of the operator, which a release would restore unless it expires first. The expiry
    // is in the future, so that no peer removes the pin between the two changes.
    const isVersioned = consensus.versions !== undefined && !isRequested(pin)
    const last = isVersioned ? { ...pin, expireAt: this.#graceEnd().truncate() } : pin
    const isSwapped =
      (!isVersioned || (await consensus.swapPin(pin, last, options))) &&
      (await consensus.swapPin(last, requested, { ...options, isRequest: pin.type === 'pin' }))
    if (!isSwapped) throw new Error('the old pin has changed')
  }

  #graceEnd(): Time {
    return Time.fromDate(new Date(Date.now() + this.#gracePeriod))
  }

  async #isUpToDate(options: AbortOptions): Promise<boolean> {
    const { records, consensus } = this.#components
    await Promise.all([records.caughtUp(options), consensus.caughtUp?.(options)])
    return !(await records.hasLoss()) && records.isComplete && (consensus.progress?.missing ?? 0) === 0
  }

  async #work(options: AbortOptions): Promise<void> {
    const { records, isOurs } = this.#components
    const now = Date.now()
    const mustWait = (cid: CID, dueAt: number): boolean => now - dueAt < TAKEOVER_DELAY && !isOurs(cid)
    await forEach(records.index.due(now, options), async (entry) => {
      if (entry.cause === 'ending') {
        const request = await records.get(REQUESTS, entry.subject)
        if (request !== undefined && !mustWait(request.cid, entry.dueAt)) await this.#removeIfEnded(request, options)
      } else if (!mustWait(pinKeyToCid(entry.subject), entry.dueAt)) {
        await this.#reconcile(entry.subject, entry.cause === 'removed', options)
        await records.index.dequeue(entry)
      }
    }).finally(() => this.#reconcileChangedPins(options))
  }

  async #reconcileChangedPins(options: AbortOptions): Promise<void> {
    await forEach([[...this.#changedPins]], async ([key, isExpiring]) => {
      this.#changedPins.delete(key)
      try {
        if (isExpiring || (await this.#components.records.has(RELEASES, key)))
          await this.#reconcile(key, false, options)
      } catch (err) {
        this.#changedPins.set(key, true)
        throw err
      }
    })
  }

  async #sweep(options: AbortOptions): Promise<void> {
    const { records, isOurs } = this.#components
    await forEach(records.list(RELEASES, options), async ([key, { at }]) => {
      await this.#reconcile(key, false, options)
      const isOld = Date.now() - at.toMilliseconds() > RELEASE_RETENTION
      if (isOld && isOurs(pinKeyToCid(key))) await records.change([RELEASES.delete(key)])
    })
  }

  /** @param hasLostRequest - true if this peer has seen the removal of a request for the pin */
  #reconcile(key: string, hasLostRequest: boolean, options: AbortOptions): Promise<void> {
    const { records, requests, consensus, pinning } = this.#components
    return requests.exclusively(key, async () => {
      const cid = pinKeyToCid(key)
      const [pin, owners, isReleased] = await Promise.all([
        consensus.state.get(cid, options),
        records.index.owners(key),
        records.has(RELEASES, key)
      ])
      if (owners.length > 0) {
        // A pin that is absent without a release was removed by an operator, or has not arrived yet.
        if (pin === undefined ? isReleased : isRequested(pin) && !neverExpires(pin))
          await pinning.pinRequested(cid, { ...options, ...(await requests.requestedPlacement(key)), isAccepted: true })
        if (pin === undefined && isReleased) await records.change([RELEASES.delete(key)])
      } else if (isReleased || hasLostRequest) {
        if (!isReleased) await records.change([RELEASES.put(key, { at: Time.now() })])
        if (pin !== undefined && isRequested(pin) && neverExpires(pin)) await this.#release(pin, options)
      }
    })
  }

  /** If the pin has changed meanwhile, that change causes another attempt. */
  async #release(pin: Pin, options: AbortOptions): Promise<void> {
    const end = this.#graceEnd()
    if (await this.#restoreOperatorPin(pin, end, options)) return
    await this.#components.consensus.swapPin(pin, { ...pin, expireAt: end.truncate() }, options)
  }

  /**
   * With CRDT, the pin of a request can win over a concurrent pin of an operator.
   *
   * @returns true if it did, and the pin of the operator lasts beyond `end`
   */
  async #restoreOperatorPin(pin: Pin, end: Time, options: AbortOptions): Promise<boolean> {
    const { consensus } = this.#components
    const hidden = (await consensus.versions?.(pin.cid))?.find((version) => !isRequested(version))
    if (hidden === undefined || isExpired(hidden, end)) return false
    const { name, metadata, expireAt, origins } = hidden
    await consensus.swapPin(pin, { ...pin, name, metadata, expireAt, origins }, options)
    return true
  }

  async #removeIfEnded(request: PinRequest, options: AbortOptions): Promise<void> {
    const hasExpired = ({ expireAt }: PinRequest): boolean =>
      !expireAt.isZero && expireAt.toMilliseconds() <= Date.now()
    const { requests } = this.#components
    const { owner, replacedBy } = request
    if (hasExpired(request)) return requests.update(request, (current) => (hasExpired(current) ? undefined : current))
    if (replacedBy !== undefined && (await this.#isReplicated(owner, replacedBy, options))) {
      await requests.update(request, (current) => (replacedBy.equals(current.replacedBy) ? undefined : current))
    }
  }

  /** True if the user keeps a CID pinned, and it has its minimum number of replicas. */
  async #isReplicated(owner: string, cid: CID, options: AbortOptions): Promise<boolean> {
    const { requests, consensus, confirmations } = this.#components
    const [pin, successors] = await Promise.all([consensus.state.get(cid, options), requests.find(owner, pinKey(cid))])
    // Two requests that replace each other must not both be removed.
    const isKept = successors.some(({ failure, replacedBy }) => failure === '' && replacedBy === undefined)
    return pin !== undefined && isKept && (await confirmations.confirm(pin, options)) === undefined
  }
}

/** Runs a task for every item, even after one has failed. @throws the first error */
async function forEach<T>(
  batches: AsyncIterable<T[]> | Iterable<T[]>,
  task: (item: T) => Promise<void>
): Promise<void> {
  let failure: { error: unknown } | undefined
  const attempt = (item: T): Promise<unknown> => task(item).catch((error: unknown) => (failure ??= { error }))
  for await (const batch of batches) await pMap(batch, attempt, { concurrency: CONCURRENCY })
  if (failure !== undefined) throw failure.error
}
