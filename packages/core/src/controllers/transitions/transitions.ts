/**
 * Gives old pins the next policy, and converts content between replicas and erasure coding as its policy requires.
 *
 * States: a pin needs work if it is older than the `after` of its policy, or is not stored as the policy specifies. Its
 * coordinator converts it if necessary, and then selects the policy. That only starts a move, which the `moves`
 * controller finishes.
 *
 * Invariant: the peers together make at most `changes_per_hour` attempts for a policy, and a concurrent change by a
 * client wins.
 *
 * Restart: each scan spends the budget of the time before it, so restarts cannot exceed the budget. An interrupted
 * conversion starts again.
 */
import { cidToText, POLICY_KEY, quote } from '@ipfs-cluster/api'
import type { Pin, Policy } from '@ipfs-cluster/api'
import { whyReplicas } from '@ipfs-cluster/erasure'
import type { ErasureCode } from '@ipfs-cluster/erasure'
import { BurstLog } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { factorsOf, haveSameFactors, isDue, policyPins } from '../../allocation/policies/index.ts'
import type { Policies, PolicyPin } from '../../allocation/policies/index.ts'
import { SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { Coordination } from '../../members/coordination.ts'
import type { ClusterAdder } from '../../operations/add/cluster-adder.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import type { Pinning } from '../../operations/pin/pinning.ts'
import type { Placements } from '../../operations/pin/placements.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { isCodedPin, withPolicyName } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Attempt, Controller, Resync } from '../runtime/index.ts'
import type { Sizes } from '../sizes/index.ts'

const DEFAULT_CHANGES_PER_HOUR = 1000
const HOUR = 3_600_000

/** Maximum number of changes per policy in one scan. Bounds the memory of a scan. */
const MAX_CHANGES_PER_SCAN = 10_000

/** Milliseconds without progress after which a conversion fails, so that it does not block all others. */
const STALL_TIMEOUT = HOUR

export interface TransitionsComponents {
  log: Logger
  state: Pick<PinState, 'get'>
  records: Records
  policies: Policies
  pinning: Pick<Pinning, 'change'>
  placements: Pick<Placements, 'share'>
  adder: Pick<ClusterAdder, 'convert' | 'codeFor'>
  sizes: Pick<Sizes, 'measure'>
  confirmations: Pick<Confirmations, 'confirm'>
  coordination: Pick<Coordination, 'isCoordinator' | 'candidates'>
}

/** The work of this peer for one policy. */
interface Budget {
  /** Number of changes that this peer can start. */
  allowance: number
  /** Key of the pin that was attempted last. The next scan continues after it, so failing pins cannot starve others. */
  cursor: string
}

export class Transitions implements Controller {
  readonly name = 'transitions'
  readonly needs = ['pinset', 'records'] as const
  readonly concurrency = 1
  readonly backoff: { initial: number; max: number }
  /** Attempts since the start of this peer. */
  readonly counts = { done: 0, failed: 0 }
  readonly #components: TransitionsComponents
  readonly #interval: number
  readonly #log: BurstLog
  readonly #budgets = new Map<string, Budget>()
  /** Time at which the budgets last accrued, on the clock of `performance.now`. */
  #accruedAt: number | undefined

  /** @param interval - milliseconds between two scans of the pinset */
  constructor(components: TransitionsComponents, interval: number) {
    this.#components = components
    this.#interval = interval
    this.#log = new BurstLog({ log: components.log })
    this.backoff = { initial: 2 * interval, max: 2 * interval }
  }

  async *keys({ scan, signal }: Resync): AsyncGenerator<string> {
    this.#accrueBudgets()
    if (this.#budgets.values().some(({ allowance }) => allowance >= 1)) yield* await this.#select(scan, { signal })
  }

  async reconcile(key: string, { signal, coordinates }: Attempt): Promise<void> {
    const cid = pinKeyToCid(key)
    try {
      if (!coordinates(cid) || !(await this.#process(cid, { signal }))) return
      this.counts.done++
      this.#log.info('transitioned or converted', `applied the placement policy to ${cidToText(cid)}`)
    } catch (err) {
      this.counts.failed++
      throw err
    }
  }

  /**
   * Adds the allowance that was earned since the last scan. Only the fraction of an unused allowance carries over,
   * which prevents bursts.
   */
  #accrueBudgets(): void {
    const { policies, coordination } = this.#components
    const now = performance.now()
    const share = Math.min(now - (this.#accruedAt ?? now), this.#interval) / HOUR / coordination.candidates().length
    this.#accruedAt = now
    for (const { policy } of policies.all()) {
      const { allowance = 0, cursor = '' } = this.#budgets.get(policy.name) ?? {}
      const earned = (policy.changesPerHour ?? DEFAULT_CHANGES_PER_HOUR) * share
      this.#budgets.set(policy.name, {
        allowance: Math.min(allowance + earned, 1 + earned, MAX_CHANGES_PER_SCAN),
        cursor
      })
    }
  }

  /** Selects as many pins as the budgets allow. */
  async #select(scan: Resync['scan'], options: AbortOptions): Promise<string[]> {
    const { policies, records, coordination } = this.#components
    const planned = structuredClone(this.#budgets)
    const selected: string[] = []
    let codes: Map<string, ErasureCode | undefined> | undefined
    const isAffordable = ({ policy, view }: PolicyPin): boolean => {
      const budget = planned.get(policy)
      return budget !== undefined && budget.allowance >= 1 && view.key > budget.cursor
    }
    const needsChange = (pin: PolicyPin, bytes = Infinity): boolean => {
      const policy = policies.findFor(pin)
      if (policy === undefined || pin.type === 'shard-pin') return false
      if (isDue(policy, pin.view.seconds) && policies.successorOf(policy) !== undefined) return true
      if (!needsConversion(policy, { ...pin, maxDepth: pin.view.maxDepth })) return false
      const code = codes?.get(policy.name)
      return pin.type === 'meta-pin' || (code !== undefined && whyReplicas(code, bytes) === undefined)
    }
    const withPolicy = policyPins()
    await scan(async (views) => {
      codes ??= await this.#codes(options)
      const pins = withPolicy(views).filter((pin) => needsChange(pin) && isAffordable(pin))
      const sizes = await records.getMany(
        SIZES,
        pins.map(({ view }) => view.key),
        options
      )
      for (const pin of pins.filter((each, i) => needsChange(each, sizes[i]?.bytes))) {
        const budget = planned.get(pin.policy)
        if (budget === undefined || !isAffordable(pin) || !coordination.isCoordinator(pinKeyToCid(pin.view.key)))
          continue
        budget.allowance--
        budget.cursor = pin.view.key
        selected.push(pin.view.key)
      }
    })
    for (const [name, budget] of this.#budgets) {
      const { allowance = 1, cursor = '' } = planned.get(name) ?? {}
      budget.cursor = allowance >= 1 ? '' : cursor
    }
    return selected
  }

  /** The erasure code that each policy currently results in, if any. */
  async #codes(options: AbortOptions): Promise<Map<string, ErasureCode | undefined>> {
    const { policies, adder } = this.#components
    const codes = new Map<string, ErasureCode | undefined>()
    // The health check reports a policy without enough peers, so the error is ignored here.
    for (const { policy } of policies.all())
      codes.set(policy.name, await adder.codeFor(policy, options).catch(() => undefined))
    return codes
  }

  /**
   * Applies the policy to a pin.
   *
   * @returns false if the pin needs no work any more, or is left to a later scan because the budget is spent
   */
  async #process(cid: CID, options: AbortOptions): Promise<boolean> {
    const { state, policies, pinning, sizes } = this.#components
    const pin = await state.get(cid, options)
    const current = pin && policies.findFor(pin)
    if (pin === undefined || current === undefined) return false
    const target = (isDue(current, pin.timestamp.seconds) ? policies.successorOf(current) : undefined) ?? current
    // The next policy can have fewer peers, and so need another code for the same redundancy.
    const isOutdated = needsConversion(target, pin) || (target !== current && isCodedPin(pin))
    const converts = isOutdated && (await this.#suitsAllOwners(pin, target))
    const budget = this.#budgets.get(current.name)
    if ((!converts && target === current) || budget === undefined || budget.allowance < 1) return false
    budget.allowance--
    if (converts) await this.#convert(pin, target, options)
    const converted = await state.get(cid, options)
    // Selecting its policy again would reallocate a pin that was not converted, and interrupt a move.
    const isFinal = target === current && converted !== undefined && haveSameFactors(converted, factorsOf(target))
    const selection = { metadata: { [POLICY_KEY]: target.name } }
    const changed = isFinal
      ? converted
      : await pinning.change(cid, selection, { ...options, transitionFrom: current.name })
    // The content is measured. Otherwise, content that is too small for the code would be selected by every scan.
    if (target === current && needsConversion(target, changed)) await Array.fromAsync(sizes.measure(cid, options))
    return true
  }

  /**
   * False if a policy uses erasure coding, but another owner of the pin needs more replicas than the code can replace.
   */
  async #suitsAllOwners(pin: Pin, policy: Policy): Promise<boolean> {
    if (policy.redundancy === undefined || isCodedPin(pin)) return true
    const { placements, policies } = this.#components
    const shared = await placements.share(withPolicyName(pin, policy.name))
    return policies.findFor(shared)?.redundancy === policy.redundancy
  }

  async #convert(pin: Pin, policy: Policy, options: AbortOptions): Promise<void> {
    const { confirmations, adder } = this.#components
    // The content only has to be readable. The new policy may allow too few peers to restore the old minimum.
    const unconfirmed = await confirmations.confirm(pin, { ...options, replicas: 1 })
    if (unconfirmed !== undefined)
      throw new Error(
        `cannot convert it for the policy ${quote(policy.name)} until a peer confirms a replica: ${unconfirmed.reason}`
      )
    const stall = new AbortController()
    const timer = setTimeout(() => stall.abort(new Error('the conversion has stalled')), STALL_TIMEOUT).unref()
    const signal = AbortSignal.any([stall.signal, options.signal ?? []].flat())
    try {
      for await (const _ of adder.convert(pin.cid, policy.redundancy ?? 'none', { signal, policy })) timer.refresh()
    } finally {
      clearTimeout(timer)
    }
  }
}

/** True if a pin is not stored as a policy specifies. The factors of an erasure-coded pin identify its redundancy. */
function needsConversion(
  policy: Policy,
  pin: Pick<Pin, 'type' | 'maxDepth' | 'replicationFactorMin' | 'replicationFactorMax'>
): boolean {
  if (policy.redundancy === undefined) return isCodedPin(pin)
  return isCodedPin(pin) ? !haveSameFactors(pin, factorsOf(policy)) : pin.type === 'meta-pin' || pin.maxDepth !== 0
}
