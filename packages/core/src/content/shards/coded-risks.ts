import type { CodedPinInfo, CodedOverview, PeerId } from '@ipfs-cluster/api'
import type { Holders } from '../replicas/index.ts'
import type { Placement } from '../../state/index.ts'
import type { Assessment, CodedLayout } from './shard-health.ts'
import { assessCodedPin } from './shard-health.ts'

/** An erasure-coded pin whose redundancy is used up, or complete again. */
export type CodedPinChange = Pick<CodedPinInfo, 'cid' | 'margin' | 'state'>

/** Remaining redundancy: complete, reduced, used up, or content is lost. */
export type Risk = 'none' | 'reduced' | 'critical' | 'lost' | 'unknown'

/** Number of erasure-coded pins by their redundancy, now or after the loss of peers. See `Safety`. */
export interface CodedCounts {
  readonly codedPins: CodedOverview
  readonly alreadyUnavailable: number
  readonly possiblyUnavailable: number
}

type Group = CodedLayout['groups'][number]

/** Number of pins that are assessed before the event loop gets a turn. */
const PINS_PER_TURN = 500

/**
 * Keeps the allocations of all shards in memory, so that the loss of a peer is assessed without any reads. Takes about
 * 1.2 kB for each group. Pins and shards are given by their keys in the pinset.
 */
export class CodedRisks {
  readonly #codedPins = new Map<string, CodedLayout>()
  /** The pins of each group, by index shard. Several roots of one add share the same groups. */
  readonly #groups = new Map<string, readonly string[]>()
  /** Pins with equal allocations share one object. */
  readonly #placements = new Map<string, Placement>()
  /** The shards of each group that {@link shardsPerPeer} includes, by index shard. */
  readonly #counted = new Map<string, Group>()
  readonly #shardsPerPeer = new Map<PeerId, number>()

  get shardsPerPeer(): ReadonlyMap<PeerId, number> {
    return this.#shardsPerPeer
  }

  get size(): number {
    return this.#codedPins.size
  }

  has(codedPin: string): boolean {
    return this.#codedPins.has(codedPin)
  }

  keys(): Iterable<string> {
    return this.#codedPins.keys()
  }

  /** Returns the keys of the pins that include the group of an index shard. */
  codedPinsWith(indexShard: string): readonly string[] {
    return this.#groups.get(indexShard) ?? []
  }

  set(key: string, { code, promisedPeers, groups }: CodedLayout): void {
    this.delete(key)
    const shared = groups.map((shards) => shards.map((each) => ({ key: each.key, pin: this.#shared(each.pin) })))
    this.#codedPins.set(key, { code, promisedPeers, groups: shared })
    for (const index of indexShardsOf(shared)) this.#groups.set(index, [...this.codedPinsWith(index), key])
    for (const group of shared) this.#recount(group.at(-1)?.key ?? '', group)
  }

  delete(key: string): void {
    for (const index of indexShardsOf(this.#codedPins.get(key)?.groups ?? [])) {
      const others = this.codedPinsWith(index).filter((codedPin) => codedPin !== key)
      if (others.length > 0) {
        this.#groups.set(index, others)
      } else {
        this.#groups.delete(index)
        this.#recount(index, undefined)
      }
    }
    this.#codedPins.delete(key)
  }

  /** Frees allocations that no pin uses any more. Afterwards all pins should be set again. */
  clearAllocations(): void {
    this.#placements.clear()
  }

  /** Assesses each pin. */
  async *assess(holders: Holders): AsyncGenerator<readonly (readonly [key: string, codedPin: Assessment])[]> {
    const codedPins = this.#codedPins.entries()
    for (;;) {
      const batch: (readonly [string, Assessment])[] = []
      for (let next = codedPins.next(); next.done !== true; next = codedPins.next()) {
        const [key, layout] = next.value
        batch.push([key, assessCodedPin(layout, holders)])
        if (batch.length === PINS_PER_TURN) break
      }
      yield batch
      if (batch.length < PINS_PER_TURN) return
      await new Promise(setImmediate)
    }
  }

  /** @param without - peers to count as lost */
  async count(holders: Holders, without: readonly PeerId[]): Promise<CodedCounts> {
    const counts: Record<Risk, number> = { none: 0, reduced: 0, critical: 0, lost: 0, unknown: 0 }
    let alreadyUnavailable = 0
    let possiblyUnavailable = 0
    for await (const batch of this.assess(holders.without(without))) {
      for (const [key, codedPin] of batch) {
        counts[riskOf(codedPin)]++
        const layout = this.#codedPins.get(key)
        if (codedPin.margin >= 0 || layout === undefined) continue
        if (codedPin.mayBeReadable) {
          if (without.length === 0 || isOn(layout, holders, without)) possiblyUnavailable++
        } else if (without.length === 0 || !assessCodedPin(layout, holders).mayBeReadable) {
          alreadyUnavailable++
        }
      }
    }
    const { none, ...atRisk } = counts
    const total = Object.values(atRisk).reduce((sum, count) => sum + count, none)
    return { codedPins: { total, ...atRisk }, alreadyUnavailable, possiblyUnavailable }
  }

  #recount(index: string, group: Group | undefined): void {
    this.#addShards(this.#counted.get(index), -1)
    this.#addShards(group, 1)
    if (group === undefined) this.#counted.delete(index)
    else this.#counted.set(index, group)
  }

  #addShards(group: Group | undefined, sign: 1 | -1): void {
    for (const peer of group?.flatMap(({ pin }) => pin?.allocations ?? []) ?? []) {
      const count = (this.#shardsPerPeer.get(peer) ?? 0) + sign
      if (count === 0) this.#shardsPerPeer.delete(peer)
      else this.#shardsPerPeer.set(peer, count)
    }
  }

  #shared(pin: Placement | undefined): Placement | undefined {
    if (pin === undefined) return undefined
    const { allocations, replicationFactorMin, replicationFactorMax } = pin
    const name = [replicationFactorMin, replicationFactorMax, ...(allocations ?? [])].join()
    const placement = this.#placements.get(name) ?? { allocations, replicationFactorMin, replicationFactorMax }
    this.#placements.set(name, placement)
    return placement
  }
}

export function riskOf({ state, toleratedPeers }: Pick<Assessment, 'state' | 'toleratedPeers'>): Risk {
  if (state === 'lost' || state === 'unknown') return state
  if (state === 'healthy') return 'none'
  return toleratedPeers === 0 ? 'critical' : 'reduced'
}

/** True if one of these peers may hold a shard of a pin. */
function isOn({ groups }: CodedLayout, holders: Holders, peers: readonly PeerId[]): boolean {
  return groups.flat().some(({ key, pin }) => {
    if (pin === undefined) return false
    const { held, presumed, unknown } = holders.replicasOf(pin, key)
    return [...held, ...presumed, ...unknown].some((peer) => peers.includes(peer))
  })
}

function indexShardsOf(groups: CodedLayout['groups']): string[] {
  return groups.flatMap((shards) => shards.at(-1)?.key ?? [])
}
