import { isHeld } from '@ipfs-cluster/api'
import type { CountedPinInfo, PeerId, PinDetail, PinInfoShort } from '@ipfs-cluster/api'
import { countOf, sizeOf } from '../output/text/humanize.ts'

/** The maximum number of peers that get a line. */
const MAX_PEERS = 8

/** Milliseconds over which a rate is averaged. */
const RATE_WINDOW = 10_000

interface Reading {
  readonly at: number
  readonly amount: number
  readonly isBytes: boolean
}

/** Describes what each peer is doing for a pin, from successive statuses. */
export class PeerProgress {
  readonly #readings = new Map<PeerId, Reading[]>()

  /** Returns a line for each peer that has not finished. @param now - monotonic milliseconds */
  lines({ peerMap }: Pick<CountedPinInfo, 'peerMap'>, now: number): string[] {
    const busy = Object.entries(peerMap).filter(
      ([, info]) => !isHeld(info) && !['remote', 'sharded'].includes(info.status)
    )
    const lines = busy.map(([peer, info]) => `  ${info.peername || peer}: ${this.#describe(peer, info, now)}`).sort()
    const others = lines.splice(MAX_PEERS).length
    return others === 0 ? lines : [...lines, `  and ${countOf(others, 'other peer')}`]
  }

  #describe(peer: PeerId, { status, detail }: PinInfoShort, now: number): string {
    // A Go peer reports only the status.
    if (detail === undefined || status.startsWith('unpin')) return status
    if (status === 'pinning' && detail.blocks > 0) return this.#transfer(peer, detail, now)
    if (status === 'pin_queued' && detail.queuePlace > 0) return `queued, ${detail.queuePlace} of ${detail.queueLength}`
    return detail.reason
  }

  #transfer(peer: PeerId, { bytes, blocks }: PinDetail, at: number): string {
    const last = { at, amount: bytes ?? blocks, isBytes: bytes !== undefined }
    // A new attempt counts from zero again.
    const earlier = (this.#readings.get(peer) ?? []).filter(
      (each) => at - each.at <= RATE_WINDOW && each.isBytes === last.isBytes && each.amount <= last.amount
    )
    this.#readings.set(peer, [...earlier, last])
    const show = (amount: number): string => (last.isBytes ? sizeOf(amount) : countOf(Math.round(amount), 'block'))
    const [first] = earlier
    if (first === undefined || first.at === at) return show(last.amount)
    return `${show(last.amount)}, ${show(((last.amount - first.amount) * 1000) / (at - first.at))}/s`
  }
}
