import { cidToText, POLICY_KEY, quote } from '@ipfs-cluster/api'
import type { PeerId, Pin, Policy } from '@ipfs-cluster/api'
import { whyReplicas } from '@ipfs-cluster/erasure'
import type { ErasureCode } from '@ipfs-cluster/erasure'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ClusterAdder } from '../../operations/add/cluster-adder.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import type { Pinning } from '../../operations/pin/pinning.ts'
import { factorsOf, haveSameFactors, isDue, policyPins } from '../../allocation/policies/index.ts'
import type { Policies, PolicyPin } from '../../allocation/policies/index.ts'
import { SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { Sizes } from '../sizes/index.ts'
import { isCodedItem, policyNameOf } from '../../state/index.ts'
import { ShardPolicies } from './shard-policies.ts'
import type { ShardPoliciesComponents } from './shard-policies.ts'

const DEFAULT_CHANGES_PER_HOUR = 1000
const HOUR = 3_600_000

/** For each policy. Bounds the memory of a scan. */
const MAX_CHANGES_PER_SCAN = 10_000

/** Milliseconds without progress after which a conversion fails, so that it does not block all others. */
const STALL_TIMEOUT = HOUR

export interface TransitionsComponents extends ShardPoliciesComponents {
  consensus: Pick<Consensus, 'state' | 'progress' | 'caughtUp'>
  records: Records
  policies: Policies
  pinning: Pick<Pinning, 'change'>
  adder: Pick<ClusterAdder, 'convert' | 'codeFor'>
  sizes: Pick<Sizes, 'measure'>
  confirmations: Pick<Confirmations, 'confirm'>
  /** The peers that share the work and the budget, including this one. */
  writers: () => readonly PeerId[]
}

/** The work of this peer for one policy. */
interface Budget {
  /** Number of changes that this peer can start. */
  allowance: number
  /** Key of the pin that was attempted last. The next scan continues after it, so failing pins cannot starve others. */
  cursor: string
}

/** Transitions and converts the pins that this peer is responsible for, one at a time. */
export class Transitions {
  /** Attempts since the start of this peer. */
  readonly counts = { done: 0, failed: 0 }
  readonly #components: TransitionsComponents
  readonly #shardPolicies: ShardPolicies
  readonly #interval: number
  readonly #task: RepeatingTask
  readonly #budgets = new Map<string, Budget>()

  /** @param interval - milliseconds between two scans of the pinset */
  constructor(components: TransitionsComponents, interval: number) {
    this.#components = components
    this.#shardPolicies = new ShardPolicies(components)
    this.#interval = interval
    this.#task = new RepeatingTask({
      name: 'transitions',
      interval,
      // Each scan spends the budget of the interval before it, so restarts cannot exceed the budget.
      delay: interval,
      run: (signal) => this.#scan({ signal }),
      onError: (err) => components.log.warn(messageOf(err))
    })
  }

  start(): void {
    this.#task.start()
  }

  stop(): Promise<void> {
    return this.#task.stop()
  }

  async #scan(options: AbortOptions): Promise<void> {
    const { policies, consensus, records, log } = this.#components
    if (!policies.isEnabled) return
    await Promise.all([records.caughtUp(options), consensus.caughtUp?.(options)])
    if (records.isStalled || records.isJoining || (consensus.progress?.missing ?? 0) > 0) return
    this.#accrueBudgets()
    await this.#shardPolicies.reconcile(options)
    const failures: string[] = []
    const before = this.counts.done
    for (const cid of await this.#select(options)) {
      try {
        if (await this.#process(cid, options)) this.counts.done++
      } catch (err) {
        options.signal?.throwIfAborted()
        this.counts.failed++
        failures.push(`${cidToText(cid)}: ${messageOf(err)}`)
      }
    }
    if (this.counts.done > before)
      log.info(`policy transitions and conversions completed: ${this.counts.done - before}`)
    if (failures.length > 0)
      throw new Error(
        `policy transitions and conversions that failed and will be retried: ${failures.length}, such as ${failures[0]}`
      )
  }

  /** Only the fraction of an unused allowance carries over, which prevents bursts. */
  #accrueBudgets(): void {
    const { policies, writers } = this.#components
    const share = this.#interval / HOUR / writers().length
    for (const {
      policy: { name, changesPerHour = DEFAULT_CHANGES_PER_HOUR }
    } of policies.all()) {
      const { allowance = 0, cursor = '' } = this.#budgets.get(name) ?? {}
      const earned = changesPerHour * share
      this.#budgets.set(name, { allowance: Math.min(allowance + earned, 1 + earned, MAX_CHANGES_PER_SCAN), cursor })
    }
  }

  /** Selects pins within the budgets. The scan ends before the work begins, which can take hours. */
  async #select(options: AbortOptions): Promise<CID[]> {
    const { consensus, policies, records, isOurs } = this.#components
    const codes = await this.#codes(options)
    const selected: CID[] = []
    const isAffordable = ({ policy, view }: PolicyPin): boolean => {
      const budget = this.#budgets.get(policy)
      return budget !== undefined && budget.allowance >= 1 && view.key > budget.cursor
    }
    const needsChange = (pin: PolicyPin, bytes = Infinity): boolean => {
      const policy = policies.find(pin.policy)
      if (policy === undefined || pin.type === 'shard-pin') return false
      if (isDue(policy, pin.view.seconds) && policies.successorOf(policy) !== undefined) return true
      if (!hasOtherForm(policy, { ...pin, maxDepth: pin.view.maxDepth })) return false
      const code = codes.get(policy.name)
      return pin.type === 'meta-pin' || (code !== undefined && whyReplicas(code, bytes) === undefined)
    }
    for await (const batch of policyPins(consensus.state, options)) {
      const pins = batch.filter((pin) => needsChange(pin) && isAffordable(pin))
      const sizes = await records.getMany(
        SIZES,
        pins.map(({ view }) => view.key),
        options
      )
      for (const pin of pins.filter((each, i) => needsChange(each, sizes[i]?.bytes))) {
        const [cid, budget] = [pinKeyToCid(pin.view.key), this.#budgets.get(pin.policy)]
        if (budget === undefined || !isAffordable(pin) || !isOurs(cid)) continue
        budget.allowance--
        budget.cursor = pin.view.key
        selected.push(cid)
      }
    }
    for (const budget of this.#budgets.values()) if (budget.allowance >= 1) budget.cursor = ''
    return selected
  }

  /** The erasure code that each policy currently results in, if any. */
  async #codes(options: AbortOptions): Promise<Map<string, ErasureCode | undefined>> {
    const { policies, adder } = this.#components
    const codes = new Map<string, ErasureCode | undefined>()
    // The health check reports a policy without enough peers.
    for (const { policy } of policies.all())
      codes.set(policy.name, await adder.codeFor(policy, options).catch(() => undefined))
    return codes
  }

  /** @returns false if the pin has changed since the scan, and needs no work */
  async #process(cid: CID, options: AbortOptions): Promise<boolean> {
    const { consensus, policies, pinning, sizes } = this.#components
    const pin = await consensus.state.get(cid, options)
    const current = policies.find(policyNameOf(pin))
    if (pin === undefined || current === undefined) return false
    const target = (isDue(current, pin.timestamp.seconds) ? policies.successorOf(current) : undefined) ?? current
    // The next policy can have fewer peers, and so need another code for the same redundancy.
    const converts = hasOtherForm(target, pin) || (target !== current && isCodedItem(pin))
    if (!converts && target === current) return false
    if (converts) await this.#convert(pin, target, options)
    const converted = await consensus.state.get(cid, options)
    // Selecting its policy again would reallocate a pin that has kept its form, and interrupt a move.
    const isFinal = target === current && converted !== undefined && haveSameFactors(converted, factorsOf(target))
    const selection = { metadata: { [POLICY_KEY]: target.name } }
    const changed = isFinal
      ? converted
      : await pinning.change(cid, selection, { ...options, transitionFrom: current.name })
    // Without its size, content that is too small for the code would be selected by every scan.
    if (target === current && hasOtherForm(target, changed)) await Array.fromAsync(sizes.measure(cid, options))
    return true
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
function hasOtherForm(
  policy: Policy,
  pin: Pick<Pin, 'type' | 'maxDepth' | 'replicationFactorMin' | 'replicationFactorMax'>
): boolean {
  if (policy.redundancy === undefined) return isCodedItem(pin)
  return isCodedItem(pin) ? !haveSameFactors(pin, factorsOf(policy)) : pin.type === 'meta-pin' || pin.maxDepth !== 0
}
