/**
 * Sets the scheduling states of peers, and reports the progress of drains. `reallocator.ts` moves the pins.
 *
 * Controller `drains`: a drained peer counts as removed once it has been offline for a while. Invariant: a peer is
 * removed only if no pin is allocated to it, and it stores no last replica. Restart: that time starts again.
 */
import { cidToText, ClusterError, peerIdToBytes } from '@ipfs-cluster/api'
import type { PeerId, Pin, SchedulingAction, SchedulingKind } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { checkFault } from '../../consensus/check-fault.ts'
import { trustAdvice } from '../../consensus/trust-advice.ts'
import { findLastReplicas } from '../../content/replicas/index.ts'
import type { SchedulingState } from '../../members/scheduling-states.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isPinnedEverywhere } from '../../state/index.ts'
import type { Controller, Queue } from '../runtime/index.ts'
import { MAX_NAMED_PINS } from './defaults.ts'
import { whyBlocking } from './drain-reasons.ts'
import type { DrainProgress, RepairComponents } from './interface.ts'
import type { PeerStates } from './peer-states.ts'

const RETAINED = 'retained until the allocated peers confirm their replicas'
const UNCONFIRMED_ELSEWHERE = 'no remaining peer has confirmed a replica'

type Components = RepairComponents & { states: PeerStates; repairs: Pick<Queue, 'failures'> }

/** Returns the command that ends a state. No command starts `lost`, but the pins leave the peer as in a drain. */
function actionOf(kind: SchedulingKind): SchedulingKind {
  return kind === 'lost' ? 'drain' : kind
}

function whyUnmovable(count: number): string {
  const pins = count === 1 ? '1 pin is' : `${count} pins are`
  return `${pins} on all available peers already, so a drain would stall. Add a peer, or allow their minimum of replicas with --to-minimum`
}

/** See `ClusterRepair` for the methods. */
export class Drains implements Controller {
  readonly name = 'drains'
  readonly concurrency = 1
  readonly #components: Components
  readonly #removedAfter: number
  /** Pins that each drained peer lacked when its drain began. */
  readonly #lackedAtDrain = new Map<PeerId, ReadonlySet<string>>()

  /** @param removedAfter - milliseconds until a drained peer that is offline counts as removed */
  constructor(components: Components, removedAfter: number) {
    this.#components = components
    this.#removedAfter = removedAfter
    components.facts.events.on('change', () => this.#recordDrains())
  }

  keys(): PeerId[] {
    return this.schedulingStates().flatMap(({ peer, kind }) => (kind === 'drain' ? peer : []))
  }

  async reconcile(peer: PeerId, { signal }: AbortOptions): Promise<void> {
    const offlineFor = this.#components.states.offlineFor(peer, performance.now())
    if (offlineFor >= this.#removedAfter) await this.removeDrained(peer, { signal })
  }

  schedulingStates(): SchedulingState[] {
    return this.#components.schedulingStates.list()
  }

  async setMaintenance(
    peer: PeerId,
    { until = 0, ...options }: AbortOptions & { until?: number } = {}
  ): Promise<SchedulingState> {
    this.#checkSchedulingChange(peer)
    await this.#checkImportedPins(peer, options)
    return this.#components.schedulingStates.set({ peer, kind: 'maintenance', until, toMinimum: false })
  }

  async cordon(peer: PeerId, options: AbortOptions = {}): Promise<SchedulingState> {
    this.#checkSchedulingChange(peer)
    await this.#checkImportedPins(peer, options)
    return this.#components.schedulingStates.set({ peer, kind: 'cordon', until: 0, toMinimum: false })
  }

  async drain(
    peer: PeerId,
    { toMinimum = false, ...options }: AbortOptions & { toMinimum?: boolean } = {}
  ): Promise<SchedulingState> {
    this.#checkSchedulingChange(peer)
    const { total, left } = await this.progress(peer, options)
    const pins = Math.max(total, left)
    return this.#components.schedulingStates.set({ peer, kind: 'drain', until: 0, toMinimum, pins })
  }

  /**
   * Rejects an invalid peer ID, and any change while the consensus has a fault. Other peers obey a scheduling state
   * even if this peer is no longer in their cluster.
   */
  #checkSchedulingChange(peer: PeerId): void {
    peerIdToBytes(peer)
    checkFault(this.#components.consensus)
  }

  async #checkImportedPins(peer: PeerId, options: AbortOptions): Promise<void> {
    if (!(await this.hasImportedPins(peer, options))) return
    const problem = `the imported pins of ${this.#components.label(peer)} are moving to other peers`
    const next = `To leave them on that peer, first run "ipfs-cluster-ctl peers drain --cancel ${peer}"`
    throw new ClusterError('ERR_SCHEDULING_CONFLICT', `${problem}. ${next}`)
  }

  /** True if the pins of an import still have to leave a peer. They stay there if its state `lost` is replaced. */
  async hasImportedPins(peer: PeerId, options: AbortOptions): Promise<boolean> {
    const { schedulingStates, states, consensus } = this.#components
    if (schedulingStates.kindOf(peer) !== 'lost' || states.isKnown(peer)) return false
    return (await consensus.state.pinsPerPeer(options)).has(peer)
  }

  async uncordon(peer: PeerId, { kind, ...options }: AbortOptions & { kind?: SchedulingAction } = {}): Promise<void> {
    const { schedulingStates, consensus, label } = this.#components
    const current = schedulingStates.kindOf(peer)
    const action = actionOf(current)
    if (kind !== undefined && action !== 'none' && action !== kind) {
      const next = `To return it to service, run "ipfs-cluster-ctl peers ${action} --cancel ${peer}"`
      throw new ClusterError(
        'ERR_SCHEDULING_CONFLICT',
        `the state of ${label(peer)} is ${current}, not ${kind}. ${next}`
      )
    }
    // The cancellation is written for any member, whose state may not have reached this peer yet. Other IDs would only
    // fill the table.
    const isMember = async (): Promise<boolean> =>
      this.#components.peerTable.get(peer).liveness !== 'gone' || (await consensus.state.pinsPerPeer(options)).has(peer)
    if (schedulingStates.get(peer) !== undefined || (await isMember()))
      await schedulingStates.set({ peer, kind: 'none', until: 0, toMinimum: false })
  }

  async progress(peer: PeerId, options: AbortOptions = {}): Promise<DrainProgress> {
    checkFault(this.#components.consensus)
    const schedulingState = this.#components.schedulingStates.get(peer)
    const isRevoked = this.#components.consensus.isRevoked?.(peer) === true
    const isLeaving = isRevoked || actionOf(schedulingState?.kind ?? 'none') === 'drain'
    const counts = { peer, total: schedulingState?.pins ?? 0, left: 0, moving: 0, everywhere: 0 }
    const otherHolders = new Set<PeerId>()
    const lacked = this.#lackedAtDrain.get(peer) ?? new Set()
    const spare = this.#components.states
      .online()
      .filter((each) => this.#components.schedulingStates.kindOf(each) === 'none')
    let unmovable = 0
    const waiting: Pin[] = []
    const neverHeld: CID[] = []
    for await (const pin of this.#components.consensus.state.list(options)) {
      if (isPinnedEverywhere(pin)) {
        counts.everywhere++
        continue
      }
      const allocations = pin.allocations ?? []
      if (!allocations.includes(peer)) {
        const isNamed = lacked.size > 0 && neverHeld.length < MAX_NAMED_PINS && lacked.has(pinKey(pin.cid))
        if (isNamed && (await this.#isHeldByNobody(pin, options))) neverHeld.push(pin.cid)
        continue
      }
      counts.left++
      if (allocations.length <= pin.replicationFactorMax && spare.every((each) => allocations.includes(each)))
        unmovable++
      if (isLeaving && waiting.length < MAX_NAMED_PINS) waiting.push(pin)
      for (const each of allocations) if (each !== peer) otherHolders.add(each)
      // The new peers are allocated in addition, until one of them stores the content.
      if (allocations.length > pin.replicationFactorMax) counts.moving++
    }
    const isRemoved = !this.#components.states.isOnline(peer) && this.#components.schedulingStates.hasLeft(peer, 0)
    const isInactive = !isLeaving && !(isRemoved && counts.left === 0)
    if (counts.left === 0) {
      const { everywhere = 0, ...held } = await this.#stillHeld(peer, options)
      return { ...counts, ...held, everywhere: Math.max(0, counts.everywhere - everywhere), neverHeld, isInactive }
    }
    const reasons = [...(await this.#findDistrust(otherHolders, options)), ...this.#components.repairs.failures()]
    // During the drain, the failures of these pins give the reason.
    if (!isLeaving && unmovable > 0) reasons.push(whyUnmovable(unmovable))
    const blocking = await Promise.all(
      waiting.map(async (pin) => ({ cid: pin.cid, reason: await whyBlocking(this.#components, pin, peer, options) }))
    )
    return { ...counts, reasons, blocking, neverHeld, isInactive }
  }

  /**
   * Marks a peer as removed if its drain is complete and it is offline. It is a member again if it returns.
   *
   * @returns false if the peer is not in that state
   */
  async removeDrained(peer: PeerId, options: AbortOptions): Promise<boolean> {
    const { schedulingStates } = this.#components
    if (schedulingStates.kindOf(peer) !== 'drain' || this.#components.states.isOnline(peer)) return false
    if ((await this.progress(peer, options)).left > 0) return false
    await schedulingStates.set({ peer, kind: 'left', until: 0, toMinimum: false })
    return true
  }

  /**
   * Counts the content that a drained peer must still keep. A peer without allocations may store the last replica of a
   * pin, even if it is down.
   */
  async #stillHeld(
    peer: PeerId,
    options: AbortOptions
  ): Promise<Pick<DrainProgress, 'left' | 'reasons' | 'blocking'> & { everywhere?: number }> {
    const { consensus, holdings, label, schedulingStates, removalGate } = this.#components
    if (schedulingStates.kindOf(peer) !== 'drain') return { left: 0, reasons: [], blocking: [] }
    const named = (keys: Iterable<string>, reason: string): DrainProgress['blocking'] =>
      Array.from(Iterator.from(keys).take(MAX_NAMED_PINS), (key) => {
        const cid = pinKeyToCid(key)
        return { cid, reason: `${reason}. For the cause, run "ipfs-cluster-ctl status --why ${cidToText(cid)}"` }
      })
    const holders = await holdings.refresh(options)
    const isOnline = this.#components.states.isOnline(peer)
    const state = isOnline ? holders.peers.get(peer) : undefined
    if (state?.node === 'unknown') {
      return { left: 1, reasons: [`${label(peer)} has not reported yet whether it retains any content`], blocking: [] }
    }
    const retained = state?.node === 'up' ? state.retained.size + state.unlistedRetained : 0
    if (state?.node === 'up' && retained > 0)
      return { left: retained, reasons: [], blocking: named(state.retained, RETAINED) }
    const leaving = [...holders.peers.keys()].filter((id) => schedulingStates.kindOf(id) === 'drain')
    const drained = { peer, report: holdings.lastReport(peer), leaving }
    const { count, everywhere, keys, verifying } = await findLastReplicas(consensus.state, holders, drained, options)
    const next =
      state?.node === 'up'
        ? 'Keep it running until another peer has fetched them'
        : `Start it and its IPFS node. If it is lost, run "ipfs-cluster-ctl peers rm --revoke ${peer}", and add the content again`
    // The last changes of a peer that is down can be pins that no other peer has received.
    const outdated = count === 0 && !isOnline ? await removalGate.whyOutdated(options) : undefined
    if (outdated !== undefined) {
      const problem = `${label(peer)} may have pins that this peer has not received: ${outdated}`
      return { left: 1, reasons: [`${problem}. ${next}`], blocking: [] }
    }
    const reason =
      verifying.length > 0
        ? `the pins for every peer are still being verified on ${verifying.map(label).join(', ')}. For errors, run "ipfs-cluster-ctl health workers" there`
        : `${label(peer)} may have the last replica of some pins. ${next}`
    const reasons = count === 0 ? [] : [reason]
    return { left: count, everywhere, reasons, blocking: named(keys, UNCONFIRMED_ELSEWHERE) }
  }

  /** False if a peer of the pin is down or does not respond, since it may hold the content. */
  async #isHeldByNobody({ cid, allocations }: Pin, options: AbortOptions): Promise<boolean> {
    const mayHold = async (peer: PeerId): Promise<boolean> =>
      !this.#components.states.isOnline(peer) || this.#components.hasContent(peer, cid, options).catch(() => true)
    const answers = await Promise.all((allocations ?? []).map(mayHold))
    return answers.length > 0 && !answers.includes(true)
  }

  /** Records the pins that drained peers lack, since a peer no longer reports a pin once it has been moved. */
  #recordDrains(): void {
    const { schedulingStates, holdings } = this.#components
    for (const peer of this.#lackedAtDrain.keys())
      if (schedulingStates.kindOf(peer) !== 'drain') this.#lackedAtDrain.delete(peer)
    for (const { peer, kind } of schedulingStates.list()) {
      if (kind === 'drain' && !this.#lackedAtDrain.has(peer)) this.#lackedAtDrain.set(peer, holdings.lastMissing(peer))
    }
  }

  /**
   * Reports peers that hold up a drain: a replica is removed only once the other holders have confirmed their replicas,
   * and holders reply only to peers that they trust.
   */
  async #findDistrust(holders: ReadonlySet<PeerId>, options: AbortOptions): Promise<string[]> {
    const { peerTable, label } = this.#components
    const drainingPeers = peerTable.writers()
    const reasons: string[] = []
    for await (const { id, distrusts = [] } of this.#components.ids(options)) {
      const distrusted = drainingPeers.filter((peer) => distrusts.includes(peer))
      if (!holders.has(id) || distrusted.length === 0) continue
      reasons.push(
        `${label(id)} does not trust ${distrusted.map(label).join(', ')}, so it does not report its pins to them. ` +
          `To fix that, ${trustAdvice('that peer', distrusted, this.#components.consensus.quorum !== undefined)}`
      )
    }
    return reasons.sort()
  }
}
