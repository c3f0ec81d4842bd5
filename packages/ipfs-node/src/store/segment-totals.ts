import type { Change } from './database.ts'
import type { Location } from './rows.ts'
import { encodeSegmentRow, segmentKey } from './rows.ts'
import type { Segment } from './segment.ts'
import type { Segments } from './segments.ts'

/** Collects changes of segment totals, which take effect in memory once they are on disk. */
export class SegmentTotals {
  readonly #segments: Segments
  readonly #deltas = new Map<Segment, { live: number; count: number; end: number }>()

  constructor(segments: Segments) {
    this.#segments = segments
  }

  add(location: Location): void {
    this.#change(location, 1)
  }

  subtract(location: Location): void {
    this.#change(location, -1)
  }

  /** Writes the row of a segment even if none of its blocks change. */
  touch(segment: Segment): void {
    if (!this.#deltas.has(segment)) this.#deltas.set(segment, { live: 0, count: 0, end: 0 })
  }

  segments(): Segment[] {
    return [...this.#deltas.keys()]
  }

  changes(): Change[] {
    return this.segments().map((segment) => ({
      type: 'put',
      key: segmentKey(segment.id),
      value: encodeSegmentRow({ ...this.#after(segment), needsRescan: segment.needsRescan })
    }))
  }

  commit(): void {
    for (const segment of this.#deltas.keys()) segment.row = this.#after(segment)
  }

  #after(segment: Segment): Segment['row'] {
    const { live, count, end } = this.#deltas.get(segment) ?? { live: 0, count: 0, end: 0 }
    const { row } = segment
    return { size: Math.max(row.size, end), live: row.live + live, count: row.count + count }
  }

  #change({ segment: id, offset, length }: Location, sign: 1 | -1): void {
    const segment = this.#segments.get(id)
    if (segment === undefined) return
    const delta = this.#deltas.get(segment) ?? { live: 0, count: 0, end: 0 }
    delta.live += sign * length
    delta.count += sign
    if (sign > 0) delta.end = Math.max(delta.end, offset + length)
    this.#deltas.set(segment, delta)
  }
}
