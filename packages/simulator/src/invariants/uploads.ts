import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import type { Change } from './change-log.ts'
import { CONFIRMATION_WINDOW } from './minimums.ts'

/**
 * Tracks failed uploads and the uploads of destroyed peers. Other peers keep a destroyed peer's uploads for 30 days, in
 * case the peer returns with their pins.
 */
export class Uploads {
  readonly #world: World
  readonly #requests: { pin: number; change: Change }[] = []
  /** The machines that may have uploaded a CID to a node, by the name of its machine and the CID. */
  readonly #senders = new Map<string, Machine[]>()
  /** The requests that may have uploaded a CID to a node, by the same key as `#senders`. */
  readonly #sources = new Map<string, Change[]>()

  constructor(world: World) {
    this.#world = world
  }

  /** Records an upload or a conversion. */
  begin(pin: number, change: Change): void {
    this.#requests.push({ pin, change })
  }

  /** @param pins - the numbers of the pins that the CID belongs to; empty until their first upload has ended */
  onPinned({ name }: Machine, cid: string, pins: readonly number[]): void {
    const { scenario, scheduler, members } = this.#world
    const requests = this.#requests.filter(({ pin }) => pins.length === 0 || pins.includes(pin))
    if (requests.length === 0) return
    const recent = requests
      .map(({ change }) => change)
      .filter(({ endedAt = Infinity }) => endedAt > scheduler.now - CONFIRMATION_WINDOW)
    this.#sources.set(`${name} ${cid}`, [...(this.#sources.get(`${name} ${cid}`) ?? []), ...recent])
    const senders = recent.map(({ origin }) => origin)
    // Any peer can convert an upload for its policy.
    if (scenario.policies.some(({ redundancy }) => redundancy !== undefined)) senders.push(...members)
    this.#senders.set(`${name} ${cid}`, [...(this.#senders.get(`${name} ${cid}`) ?? []), ...senders])
  }

  /** True if a request that was not acknowledged may have uploaded a CID to the node of a machine. */
  isFromFailure({ name }: Machine, cid: string): boolean {
    return this.#sources.get(`${name} ${cid}`)?.some(({ acknowledgedAt }) => acknowledgedAt === undefined) === true
  }

  isOrphaned({ name }: Machine, cid: string): boolean {
    return this.#senders.get(`${name} ${cid}`)?.some(({ isDestroyed }) => isDestroyed) === true
  }
}
