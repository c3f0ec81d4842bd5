/**
 * Delays the releases that rely on a replica which a power cut could still take
 * (docs/dev/decisions/0047-safe-release.md#unflushed-replicas).
 *
 * A replica is *settling* while its blocks may be only in the cache of a kernel. Go peers do not report when a pin has
 * ended, so that time counts from the first of an unbroken series of confirmations.
 *
 * Restart: the times are only in memory, so the wait starts again.
 */
import { isHeld } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinInfo } from '@ipfs-cluster/api'
import type { EventSource } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey } from '../../state/codec/index.ts'
import { SETTLING_TIME } from '../defaults.ts'
import type { ClusterEvents } from '../events.ts'

/** The maximum number of pins with times. Further pins wait for their turn. */
const MAX_PINS = 100_000

/** Milliseconds after which a pin gives way to another. Longer than the default backoff of a release. */
const TURN = 15 * 60_000

const SETTLING = `its blocks may not be on disk yet, so it counts ${SETTLING_TIME / 1000} s after it is complete`

export interface SettlingComponents {
  /** See `PeerDirectory.isDurable`. */
  isDurable: (peer: PeerId) => boolean
  events: EventSource<Pick<ClusterEvents, 'pin:put' | 'pin:delete'>>
}

/** Times are on the clock of `performance.now`. */
interface Entry {
  readonly addedAt: number
  readonly replicas: Map<PeerId, { readonly since: number; isSettling: boolean }>
}

export class SettlingReplicas {
  readonly #isDurable: SettlingComponents['isDurable']
  /** By pin key, the oldest first. */
  readonly #pins = new Map<string, Entry>()

  constructor({ isDurable, events }: SettlingComponents) {
    this.#isDurable = isDurable
    events.on('pin:put', ({ pin }) => this.#onPut(pin))
    events.on('pin:delete', ({ cid }) => void (this.#pins.size > 0 && this.#pins.delete(pinKey(cid))))
  }

  /** Returns the status of a replica that a release relies on. A settling replica is reported as `pinning`. */
  async status(peer: PeerId, cid: CID, query: () => Promise<PinInfo>): Promise<PinInfo> {
    const key = pinKey(cid)
    const forget = (): unknown => this.#pins.get(key)?.replicas.delete(peer)
    const info = await query().catch((err: unknown) => {
      forget()
      throw err
    })
    if (!isHeld(info, { toleratesLoss: true }) || this.#isDurable(peer)) {
      forget()
      return info
    }
    const now = performance.now()
    const replicas = this.#entryFor(key, now)?.replicas
    const since = replicas?.get(peer)?.since ?? now
    const isSettling = now - since < SETTLING_TIME
    replicas?.set(peer, { since, isSettling })
    return isSettling ? { ...info, status: 'pinning', error: SETTLING, acceptedLoss: undefined } : info
  }

  /** True if the last status of one of these replicas was held back, so that a later one can succeed. */
  isSettling(cid: CID, peers: readonly PeerId[]): boolean {
    const replicas = this.#pins.get(pinKey(cid))?.replicas
    return peers.some((peer) => replicas?.get(peer)?.isSettling === true)
  }

  /** @returns undefined if there is no space for the pin */
  #entryFor(key: string, now: number): Entry | undefined {
    const known = this.#pins.get(key)
    if (known !== undefined) return known
    if (this.#pins.size >= MAX_PINS) {
      for (const [oldest, { addedAt }] of this.#pins) {
        if (now - addedAt < TURN) break
        this.#pins.delete(oldest)
      }
    }
    if (this.#pins.size < MAX_PINS) this.#pins.set(key, { addedAt: now, replicas: new Map() })
    return this.#pins.get(key)
  }

  /** A peer that loses its allocation may fetch the blocks again later. */
  #onPut({ cid, allocations }: Pin): void {
    const replicas = this.#pins.size === 0 ? undefined : this.#pins.get(pinKey(cid))?.replicas
    if (replicas === undefined || !allocations?.length) return
    for (const peer of replicas.keys()) if (!allocations.includes(peer)) replicas.delete(peer)
  }
}
