import {
  cidToText,
  controlOf,
  differsFrom,
  factorsOf,
  hasFactors,
  POLICY_KEY,
  replicationCommand,
  shardedRefusal
} from '@ipfs-cluster/api'
import type { Factors, GivenFactors, Pin, PinChanges, Policy } from '@ipfs-cluster/api'
import { countOf } from '../output/text/humanize.ts'
import type { Destination } from './destination.ts'
import { hasImportedPolicy, isImported, policyMetadata } from './ownership.ts'

const EVERYWHERE = -1

/**
 * The factors or the policy on the command line. Imported pins get them. Any other pin stays as it is, but needs the
 * same minimum number of replicas.
 */
export class Placement {
  readonly #destination: Pick<Destination, 'countPeers'>
  readonly #factors: GivenFactors
  /** The policy, followed by those that its pins transition to. Empty if none is given. */
  readonly #stages: readonly Policy[]
  /** 0 if the command line sets no minimum. */
  readonly #minimum: number
  #peers: Promise<number> | undefined

  constructor(destination: Pick<Destination, 'countPeers'>, factors: GivenFactors, stages: readonly Policy[]) {
    this.#destination = destination
    this.#factors = factors
    this.#stages = stages
    this.#minimum = (stages[0] ? factorsOf(stages[0]) : factors).replicationFactorMin ?? 0
  }

  /** The metadata of a new pin. */
  get metadata(): Record<string, string> {
    return this.#stages[0] ? policyMetadata(this.#stages[0].name) : {}
  }

  /** The changes that give a pin this placement. Undefined if it has it already, or if no import has created it. */
  changesFor(pin: Pin): PinChanges | undefined {
    if (!isImported(pin)) return undefined
    // Other owners can raise the placement of a pin above the one that an earlier import has set.
    const claimed = controlOf(pin).claimedPlacement
    const policy = claimed?.policy ?? pin.metadata?.[POLICY_KEY]
    if (this.#stages.length > 0)
      return this.#stages.some(({ name }) => name === policy) ? undefined : { metadata: this.metadata }
    const own: Factors = claimed?.policy === '' ? claimed : pin
    if (!hasFactors(this.#factors) || (pin.type === 'pin' && !differsFrom(this.#factors, own))) return undefined
    const { replicationFactorMin, replicationFactorMax } = this.#factors
    return {
      ...(replicationFactorMin && { replicationFactorMin }),
      ...(replicationFactorMax && { replicationFactorMax }),
      // The peer refuses to replace a policy that an operator has given the pin, unless that is the default.
      ...(hasImportedPolicy(pin) && { metadata: policyMetadata(null) })
    }
  }

  /** The reason why a pin cannot have the requested replicas, if that is known without trying. */
  async refusalOf(pin: Pin): Promise<string | undefined> {
    if (isImported(pin))
      return pin.type === 'meta-pin' && hasFactors(this.#factors) ? shardedRefusal(pin, this.#factors) : undefined
    const own = pin.replicationFactorMin
    if (this.#minimum === 0 || this.#minimum === own) return undefined
    // The factors of a sharded pin are those of its shards, or match the losses that its erasure code tolerates.
    const planned = await this.#count(pin, pin.type === 'pin' && own > 0 ? (pin.allocations?.length ?? 0) : own)
    const needed = await this.#count(pin, this.#minimum)
    if (planned >= needed) return undefined
    const [policy] = this.#stages
    const command = policy
      ? `ipfs-cluster-ctl pin set --policy ${policy.name} ${cidToText(pin.cid)}`
      : replicationCommand(pin, this.#factors)
    return `the pin has ${planned} of ${countOf(needed, 'replica')}, and stays as it is because no import has created it. To change it, run "${command}"`
  }

  /** The pin with the minimum that it must reach to be complete. */
  withMinimum(pin: Pin): Pin {
    // The policy of an imported pin can be a later stage, and so have another minimum.
    const isOwn = this.#stages.length > 0 && isImported(pin) && this.changesFor(pin) === undefined
    const minimum = this.#minimum === EVERYWHERE ? (pin.allocations?.length ?? 0) : this.#minimum
    const isHigher = minimum > Math.max(0, pin.replicationFactorMin)
    return pin.type === 'pin' && isHigher && !isOwn ? { ...pin, replicationFactorMin: minimum } : pin
  }

  /** True if the changes of a pin would add replicas. */
  raises(pin: Pin): boolean {
    if (this.changesFor(pin) === undefined || pin.type !== 'pin' || pin.replicationFactorMin === EVERYWHERE)
      return false
    return this.#minimum === EVERYWHERE || this.#minimum > (pin.allocations?.length ?? 0)
  }

  async #count({ cid }: Pin, factor: number): Promise<number> {
    return factor === EVERYWHERE ? (this.#peers ??= this.#destination.countPeers(cid)) : factor
  }
}
