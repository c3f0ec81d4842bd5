import { cidToText, ClusterError, defaultPinOptions } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { rawBlock } from '@ipfs-cluster/dag'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { World } from '../cluster/world.ts'
import { REQUEST_TIMEOUT } from './client.ts'

/**
 * The fraction of the pin window within which the unavailable pins are created. They come early, so that they can delay
 * other pins.
 */
const WINDOW_SHARE = 0.2

/**
 * Pins CIDs that no node provides. The checks of the final state would report them as lost, so they are unpinned first.
 */
export class UnavailablePins {
  readonly #world: World
  /** Each CID with the number of the peer that gets its requests. */
  readonly #pins = new Map<CID, number>()

  constructor(world: World) {
    this.#world = world
  }

  start(): void {
    const { scenario, scheduler, timeline } = this.#world
    const { unavailablePins, peers, duration, pinWindow = duration / 2 } = scenario
    const random = scheduler.random('unavailable pins')
    for (let i = 0; i < unavailablePins; i++) {
      const { cid } = rawBlock(new TextEncoder().encode(`unavailable ${i}`))
      const peer = random.below(peers)
      this.#pins.set(cid, peer)
      timeline.names.set(cidToText(cid), `unavailable${i}`)
      const pin = (): void =>
        void this.#send(peer, (cluster, signal) => cluster.pin(cid, defaultPinOptions(), { signal }))
      setTimeout(pin, random.below(WINDOW_SHARE * pinWindow))
    }
  }

  async remove(): Promise<void> {
    for (const [cid, peer] of this.#pins) {
      while (!(await this.#send(peer, (cluster, signal) => cluster.unpin(cid, { signal }))))
        await this.#world.scheduler.sleep(1000)
    }
  }

  /** @returns true if the request has succeeded, or the CID is not pinned */
  async #send(peer: number, request: (cluster: Cluster, signal: AbortSignal) => Promise<unknown>): Promise<boolean> {
    const machine = this.#world.runningFrom(peer)
    if (machine === undefined) return false
    return machine
      .call((cluster) => withDeadline(REQUEST_TIMEOUT, undefined, (signal) => request(cluster, signal)))
      .then(
        () => true,
        (error: unknown) => error instanceof ClusterError && error.code === 'ERR_NOT_PINNED'
      )
  }
}
