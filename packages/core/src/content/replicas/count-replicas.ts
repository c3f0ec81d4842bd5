import type { ReplicationState, PeerId, Pin, PinsOverview } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { decodePin } from '../../state/codec/index.ts'
import { isCodedShard, isPinnedEverywhere, isReplicated, setOfPin, shortIdOfPeer } from '../../state/index.ts'
import type { AllocationCounts, PinState, Placement } from '../../state/index.ts'
import type { Replicas } from './holder-state.ts'
import type { Holders } from './holders.ts'
import { replicationStateOf, doubtOf } from './holders.ts'
import type { LastReport } from './interface.ts'
import { isDoubted } from './never-stored.ts'

/** Number of pins that are read in one batch. */
const READ_SIZE = 1000

/** Number of pins by their replicas, now or after the loss of peers. */
export interface ReplicaCounts {
  readonly pins: PinsOverview
  /** Number of pins that are unavailable even without the loss. */
  readonly alreadyUnavailable: number
  /** Number of pins in `alreadyUnavailable` that have a damaged replica on a lost peer. */
  readonly damaged: number
  /** Upper bound on further pins without a replica. With a loss, counts only the pins that the loss may affect. */
  readonly possiblyUnavailable: number
}

/** Pins whose replicas are on the same peers. */
interface PinClass {
  readonly placement: Placement
  /** The pin key. Set only if the class is a single pin that some peer reports. */
  readonly key?: string
  count: number
}

type CountedState = Pick<PinState, 'allocationCounts' | 'pinsPerPeer' | 'getStored'>

/**
 * Counts the replicated pins by the replicas that exist. It reads the index of the pinset, and the pins that peers
 * report as exceptions, so its cost does not depend on the number of settled pins.
 *
 * @param options - `without`: peers to count as lost. `isBehind`: this peer cannot merge some changes, so the
 *   additional pins in other peers' pinsets count as uncertain
 */
export async function countReplicas(
  state: CountedState,
  holders: Holders,
  {
    without = [],
    isBehind = false,
    ...options
  }: AbortOptions & { without?: readonly PeerId[]; isBehind?: boolean } = {}
): Promise<ReplicaCounts> {
  const allocations = await state.allocationCounts(options)
  const { classes, clusterDags, uncounted } = await classify(state, allocations, holders, holders.exceptions(), options)
  const after = holders.without(without)
  const reliable = after.reliable()
  const untrusted = { replicas: 0, only: 0, counted: holders.untrusted?.areCounted ?? false }
  const tally = new Tally(after)
  // A lost peer with unknown holdings may retain any pin, so all pins count as affected.
  const affectsAll = after === holders || without.some((peer) => holders.peers.get(peer)?.node === 'unknown')
  let alreadyUnavailable = 0
  let damaged = 0
  let doubted = 0
  // The index omits cluster DAGs, which are on every peer. A lost one makes its sharded pin unreadable, so it counts.
  const lostDags = clusterDags.filter(({ placement, key = '' }) => isClusterDagLost(holders, placement, key))
  for (const { placement, key, count } of [...classes, ...lostDags]) {
    const now = holders.replicasOf(placement, key)
    const left = after === holders ? now : after.replicasOf(placement, key)
    if (replicationStateOf(now, true) === 'unavailable') {
      alreadyUnavailable += count
      if (key !== undefined && holders.withDamaged(key).some((peer) => without.includes(peer))) damaged += count
    }
    if (left.isNeverStored && isDoubted(holders.peers, key ?? '')) doubted += count
    untrusted.replicas += count * left.claimed.length
    const possible = [...left.held, ...left.presumed, ...left.unknown]
    if (possible.length > 0 && possible.every((peer) => holders.untrusted?.peers.has(peer))) untrusted.only += count
    const isAffected = affectsAll || possibleOf(left) < possibleOf(now)
    const hasAcceptedLoss = key !== undefined && holders.hasAcceptedLoss(key)
    tally.add({ replicas: left, count, isEverywhere: isPinnedEverywhere(placement), isAffected, hasAcceptedLoss })
  }
  if (uncounted > 0) tally.addUncounted(uncounted, await uncountedLosses(state, allocations, after, options))
  const reports = holders.reliable().values()
  const extraPins = reports.map((each) => (isBehind && each.node === 'up' ? -each.lag : 0))
  const unmerged = Math.max(0, ...extraPins)
  tally.addUncounted(unmerged, unmerged)
  const { pins, possiblyUnavailable } = tally.end()
  const allocatedEverywhere = allocations.sets.values().find(({ peers }) => peers === undefined)?.count ?? 0
  let retained = 0
  for (const each of reliable.values()) if (each.node === 'up') retained += each.retained.size + each.unlistedRetained
  // A lost peer may hold the only replica of a pin that it has not listed, or that this peer has not merged yet.
  let unaccounted = 0
  for (const peer of new Set(without)) {
    const lost = holders.reliable().get(peer)
    if (lost?.node === 'up') unaccounted += lost.unlistedRetained + Math.max(0, -lost.lag)
    // A lost peer with unknown holdings may retain pins that seem to be unavailable.
    else if (lost?.node === 'unknown') unaccounted += alreadyUnavailable
  }
  return {
    pins: { ...pins, retained, allocatedEverywhere, untrusted, ...(doubted > 0 && { doubted }) },
    alreadyUnavailable,
    damaged,
    possiblyUnavailable: possiblyUnavailable + unaccounted
  }
}

/** True if a peer reports a cluster DAG as damaged, and no peer may have an intact one. */
export function isClusterDagLost(holders: Holders, pin: Placement, key: string): boolean {
  return holders.withDamaged(key).length > 0 && possibleOf(holders.replicasOf(pin, key)) === 0
}

/** A peer that is being drained, and has no allocations left. */
export interface DrainedHolder {
  readonly peer: PeerId
  /** The peer's last report. Without one, the peer may hold any pin. */
  readonly report: LastReport | undefined
  /** All peers that are being drained, this one included. Their replicas do not count. */
  readonly leaving: readonly PeerId[]
}

/**
 * Finds the pins that a drained peer may hold, and that no remaining peer confirms. The drained peer can still hold
 * pins that are allocated everywhere, and pins that it retains, including erasure-coded shards. A peer that is down is
 * judged by its last report.
 *
 * @returns `count`: an upper bound on the number of such pins. `everywhere`: how many are known to be allocated
 *   everywhere. `keys`: the keys of the ones that some peer reports. `verifying`: the peers whose replicas do not count
 *   until they are verified
 */
export async function findLastReplicas(
  state: CountedState,
  holders: Holders,
  { peer, report, leaving }: DrainedHolder,
  options: AbortOptions = {}
): Promise<{ count: number; everywhere: number; keys: string[]; verifying: PeerId[] }> {
  const remaining = holders.without(leaving)
  const reported = new Set([...holders.exceptions(), ...(report?.missing ?? []), ...(report?.retained ?? [])])
  const allocations = await state.allocationCounts(options)
  const { classes, shards, uncounted } = await classify(state, allocations, holders, reported, options)
  const tally = new Tally(remaining)
  const verifying = remaining.verifyingFor(peer)
  let unverified = 0
  if (uncounted > 0 && report?.retained === undefined)
    tally.addUncounted(uncounted, await uncountedLosses(state, allocations, remaining, options))
  const keys: string[] = []
  let everywhere = 0
  for (const { placement, key, count } of [...classes, ...shards]) {
    const isEverywhere = isPinnedEverywhere(placement)
    const mayRetain = report?.retained?.has(key ?? '') ?? true
    if (report?.missing.has(key ?? '') === true || !(isEverywhere || mayRetain)) continue
    const replicas = remaining.replicasOf(placement, key)
    tally.add({ replicas, count, isEverywhere, isAffected: true })
    const isHeld = replicas.held.length + replicas.presumed.length > 0
    if (isHeld && isEverywhere && verifying.length > 0) unverified += count
    if (isHeld) continue
    if (isEverywhere) everywhere += count
    if (key !== undefined) keys.push(key)
  }
  const { pins, possiblyUnavailable } = tally.end()
  const count = pins.unavailable + possiblyUnavailable + unverified
  return { count, everywhere: everywhere + unverified, keys, verifying: unverified > 0 ? verifying : [] }
}

/**
 * Splits the replicated pins into sets with the same allocations, and the single pins that peers report.
 *
 * @returns the classes, the number of pins in no class, and the erasure-coded shards and cluster DAGs that peers
 *   report, which the index does not count
 */
async function classify(
  state: CountedState,
  { sets, uncounted }: AllocationCounts,
  holders: Holders,
  reported: ReadonlySet<string>,
  options: AbortOptions
): Promise<{ classes: PinClass[]; shards: PinClass[]; clusterDags: PinClass[]; uncounted: number }> {
  const online = new Map(holders.peers.keys().map((peer) => [shortIdOfPeer(peer), peer]))
  const bySet = new Map<string, PinClass>()
  for (const [set, { min, peers, count }] of sets) {
    // The short ID of a peer that is offline names no holder.
    const allocations = peers?.map((id) => online.get(id) ?? id) ?? []
    const placement = { replicationFactorMin: min, replicationFactorMax: peers?.length ?? -1, allocations }
    bySet.set(set, { placement, count })
  }
  const singles: PinClass[] = []
  const shards: PinClass[] = []
  const clusterDags: PinClass[] = []
  let left = uncounted
  const keys = [...reported]
  for (let start = 0; start < keys.length; start += READ_SIZE) {
    for (const { key, value } of await state.getStored(keys.slice(start, start + READ_SIZE), options)) {
      const pin = tryDecode(value)
      if (pin === undefined) continue
      const { replicationFactorMin, replicationFactorMax } = pin
      const placement = { replicationFactorMin, replicationFactorMax, allocations: pin.allocations }
      if (isCodedShard(pin)) shards.push({ placement, key, count: 1 })
      if (pin.type === 'clusterdag-pin') clusterDags.push({ placement, key, count: 1 })
      if (!isReplicated(pin)) continue
      singles.push({ placement, key, count: 1 })
      const set = bySet.get(setOfPin(placement))
      if (set !== undefined && set.count > 0) set.count--
      else if (left > 0) left--
    }
  }
  return {
    classes: [...bySet.values().filter(({ count }) => count > 0), ...singles],
    shards,
    clusterDags,
    uncounted: left
  }
}

/** @returns undefined for a damaged pin, which the index does not count */
function tryDecode(value: Uint8Array): Pin | undefined {
  try {
    return decodePin(value)
  } catch {
    return undefined
  }
}

/** Number of replicas of uncounted pins on peers that are not known to be up. Each may belong to another pin. */
async function uncountedLosses(
  state: CountedState,
  { sets }: AllocationCounts,
  holders: Holders,
  options: AbortOptions
): Promise<number> {
  const up = new Set([...holders.reliable()].flatMap(([peer, { node }]) => (node === 'up' ? peer : [])))
  const shortIds = new Set(up.values().map(shortIdOfPeer))
  let losses = 0
  for (const [peer, count] of await state.pinsPerPeer(options)) if (!up.has(peer)) losses += count
  for (const { peers = [], count } of sets.values()) losses -= count * peers.filter((id) => !shortIds.has(id)).length
  return Math.max(0, losses)
}

function possibleOf({ held, presumed, unknown }: Replicas): number {
  return held.length + presumed.length + unknown.length
}

interface Counted {
  readonly replicas: Replicas
  readonly count: number
  readonly isEverywhere: boolean
  /** False if the pins keep all of their replicas in the loss that is assessed. */
  readonly isAffected: boolean
  readonly hasAcceptedLoss?: boolean
}

/** Returns a sort key that is smallest for the pins that are most at risk without their presumed replicas. */
function marginOf({ replicas: { held, min, wanted }, isAffected }: Counted): number {
  if (held.length === 0) return isAffected ? -1 : 0
  if (held.length < min) return 1
  return held.length < wanted ? 2 : 3
}

/**
 * Counts pins by state. A bounded number of the presumed replicas do not exist. That many pins are counted without
 * their presumed replicas, starting with the pins that are most at risk. The bound applies to each state separately,
 * because all missing replicas may belong to the pins of any one state.
 */
class Tally {
  readonly #counts: Record<ReplicationState | 'complete' | 'everywhere' | 'acceptedLoss', number> = {
    everywhere: 0,
    complete: 0,
    acceptedLoss: 0,
    reduced: 0,
    under_replicated: 0,
    unavailable: 0,
    never_stored: 0,
    uncertain: 0
  }
  readonly #byReplicas: Record<string, number> = {}
  readonly #presumed: Counted[] = []
  #possiblyUnavailable = 0
  /** Upper bound of the presumed replicas that do not exist. */
  readonly #doubt: number

  constructor(holders: Holders) {
    this.#doubt = [...holders.reliable().values()].reduce((sum, each) => sum + doubtOf(each), 0)
  }

  add(pins: Counted): void {
    if (pins.replicas.presumed.length > 0) this.#presumed.push(pins)
    else this.#count(pins, false)
  }

  /** @param losses - see {@link uncountedLosses} */
  addUncounted(count: number, losses: number): void {
    const uncertain = Math.min(count, losses + this.#doubt)
    this.#counts.uncertain += uncertain
    this.#counts.complete += count - uncertain
    this.#possiblyUnavailable += uncertain
  }

  end(): { pins: Omit<PinsOverview, 'retained' | 'allocatedEverywhere' | 'untrusted'>; possiblyUnavailable: number } {
    const sorted = this.#presumed.toSorted((a, b) => marginOf(a) - marginOf(b))
    for (const alike of Map.groupBy(sorted, ({ replicas }) => replicationStateOf(replicas, true)).values()) {
      let doubt = this.#doubt
      for (const pins of alike) {
        const doubtful = Math.min(pins.count, doubt)
        doubt -= doubtful
        this.#count({ ...pins, count: doubtful }, false)
        this.#count({ ...pins, count: pins.count - doubtful }, true)
      }
    }
    const { under_replicated: underReplicated, never_stored: neverStored, acceptedLoss, ...counts } = this.#counts
    const total = Object.values(this.#counts).reduce((sum, count) => sum + count, 0)
    const pins = { ...counts, underReplicated, neverStored, total, byReplicas: this.#byReplicas }
    return {
      pins: { ...pins, ...(acceptedLoss > 0 && { acceptedLoss }) },
      possiblyUnavailable: this.#possiblyUnavailable
    }
  }

  #count({ replicas, count, isEverywhere, isAffected, hasAcceptedLoss }: Counted, isPresuming: boolean): void {
    if (count === 0) return
    const state = replicationStateOf(replicas, isPresuming)
    const known = replicas.held.length + (isPresuming ? replicas.presumed.length : 0)
    const shown = state === 'complete' && isEverywhere ? 'everywhere' : state
    this.#counts[state === 'complete' && hasAcceptedLoss ? 'acceptedLoss' : shown] += count
    if (!['uncertain', 'everywhere', 'never_stored'].includes(shown))
      this.#byReplicas[known] = (this.#byReplicas[known] ?? 0) + count
    if (shown === 'uncertain' && known === 0 && isAffected) this.#possiblyUnavailable += count
  }
}
