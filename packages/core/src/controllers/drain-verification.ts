/**
 * Verifies the pins that are allocated to every peer while another peer is drained. These pins do not move, so no
 * release checks them, and yet the drained peer can store their only intact replica.
 *
 * States: for each drain, this peer reads those pins once, in order, and each pin that it completes later. While
 * nothing is left, it names the drained peer in its holdings.
 *
 * Invariant: a drain is complete only when every remaining peer has done so. Damage is repaired from the drained peer,
 * or the pin is reported as missing.
 *
 * Restart: the position and the later pins are in a ledger.
 */
import { isHeld, isPeerId } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions, EventSource } from '@ipfs-cluster/runtime'
import { PAGE_SIZE } from '../content/verify/defaults.ts'
import type { ReplicaProofs } from '../content/verify/index.ts'
import type { SchedulingStates } from '../members/scheduling-states.ts'
import { pinKey, pinKeyToCid } from '../state/codec/index.ts'
import { isPinnedEverywhere, Ledger } from '../state/index.ts'
import type { LedgerStore, PinState } from '../state/index.ts'
import type { PinTrackerEvents } from '../tracker/index.ts'
import type { Controller, Queue } from './runtime/index.ts'

/** The position after the last pin. No key of the pinset has lowercase letters. */
const DONE = 'done'

export interface DrainVerificationComponents {
  peerId: PeerId
  state: Pick<PinState, 'list' | 'get'>
  events: EventSource<Pick<PinTrackerEvents, 'pin:status'>>
  proofs: Pick<ReplicaProofs, 'verify'>
  schedulingStates: Pick<SchedulingStates, 'get' | 'list'>
  facts: { events: EventSource<{ change: unknown }> }
  datastore: LedgerStore
}

export class DrainVerification implements Controller {
  readonly name = 'drain-verification'
  readonly concurrency = 1
  readonly needs = ['pinset'] as const
  readonly #components: DrainVerificationComponents
  /**
   * For a peer ID, stores the start of its drain, a space, and the key of the last verified pin. A pin key marks a pin
   * that was completed later.
   */
  readonly #ledger: Ledger

  constructor(components: DrainVerificationComponents) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'drain-verification')
  }

  watch(queue: Queue): () => void {
    const { facts, events } = this.#components
    const onStatus = ({ cid, status }: PinTrackerEvents['pin:status']): void => {
      if (!isHeld({ status })) return
      const key = pinKey(cid)
      const add = (): void => queue.add(key)
      this.#ledger.put(key).then(add, add)
    }
    // The listener exists only during a drain, because it makes every pin more expensive.
    let unsubscribe: (() => void) | undefined
    const onFacts = (): void => {
      const peers = this.#drainedPeers()
      unsubscribe?.()
      unsubscribe = peers.length === 0 ? undefined : events.on('pin:status', onStatus)
      for (const peer of peers) queue.add(peer)
    }
    onFacts()
    const unwatch = facts.events.on('change', onFacts)
    return () => {
      unwatch()
      unsubscribe?.()
    }
  }

  async *keys(): AsyncGenerator<string> {
    yield* this.#drainedPeers()
    for await (const [key] of this.#ledger.entries()) yield key
  }

  async reconcile(key: string, { signal }: AbortOptions): Promise<void> {
    if (isPeerId(key)) return this.#verifyAll(key, { signal })
    const pin = await this.#components.state.get(pinKeyToCid(key), { signal })
    if (pin !== undefined && this.#drainedPeers().length > 0) await this.#verify(pin, { signal })
    await this.#ledger.delete(key)
  }

  async #verify(pin: Pin, options: AbortOptions): Promise<void> {
    if (isPinnedEverywhere(pin) && pin.type !== 'meta-pin') await this.#components.proofs.verify(pin.cid, options)
  }

  async #verifyAll(peer: PeerId, { signal }: AbortOptions): Promise<void> {
    const { state } = this.#components
    const startedAt = this.#startOf(peer)
    if (startedAt === undefined) return this.#ledger.delete(peer)
    let after = await this.#position(peer)
    while (after !== DONE && this.#startOf(peer) === startedAt) {
      const page = await Array.fromAsync(state.list({ ...(after && { after }), limit: PAGE_SIZE, signal }))
      for (const pin of page) await this.#verify(pin, { signal })
      const last = page.at(-1)
      after = last === undefined ? DONE : pinKey(last.cid)
      await this.#ledger.put(peer, `${startedAt} ${after}`)
    }
  }

  /** The drained peers for which this peer has finished. */
  async finished(): Promise<PeerId[]> {
    const peers = this.#drainedPeers()
    if (peers.length === 0) return []
    await this.#ledger.idle()
    for await (const [key] of this.#ledger.entries()) if (!isPeerId(key)) return []
    const positions = await Promise.all(peers.map((peer) => this.#position(peer)))
    return peers.filter((_, i) => positions[i] === DONE)
  }

  #drainedPeers(): PeerId[] {
    return this.#components.schedulingStates
      .list()
      .flatMap(({ peer }) => (this.#startOf(peer) === undefined ? [] : peer))
  }

  /** Returns the start of a peer's drain, or undefined if the peer is not being drained or is this peer. */
  #startOf(peer: PeerId): string | undefined {
    const state = this.#components.schedulingStates.get(peer)
    return state?.kind === 'drain' && peer !== this.#components.peerId ? String(state.at) : undefined
  }

  /** Returns the key of the last verified pin, or an empty string at the start of a drain. */
  async #position(peer: PeerId): Promise<string> {
    const [startedAt, after = ''] = (await this.#ledger.get(peer))?.split(' ') ?? []
    return startedAt === this.#startOf(peer) ? after : ''
  }
}
