/** Selects and sorts pins by their recorded sizes. */
import type { Cluster } from '@ipfs-cluster/core'
import type { CreationPlace } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { compareNewest } from '../../pinset/creation-order.ts'
import type { FoundPin } from '../../pinset/scan.ts'

/** The number of pins that one scan sorts. Their keys take about 50 MB. */
const MAX_SORTED = 200_000

/** The rank of a pin of unknown size, which sorts last. */
const UNKNOWN = -1

/** Inclusive bounds in bytes. */
export interface SizeRange {
  readonly min: number
  readonly max: number
}

type Batches = AsyncIterable<readonly FoundPin[]>

/** Passes on the pins whose size is known, and within a range. */
export async function* withinSizes(
  { sizes }: Pick<Cluster, 'sizes'>,
  batches: Batches,
  { min, max, ...options }: SizeRange & AbortOptions
): AsyncGenerator<readonly FoundPin[], void, undefined> {
  for await (const pins of batches) {
    const bytes = await sizes.bytesOf(pins, options)
    yield pins.filter((_, i) => (bytes[i] ?? UNKNOWN) >= min && (bytes[i] ?? UNKNOWN) <= max)
  }
}

/**
 * Yields the positions of up to `count` pins, the largest first. In a position, `created` is the size.
 *
 * @param search - starts a scan. It is called again for each {@link MAX_SORTED} pins
 */
export async function* largestFirst(
  { sizes }: Pick<Cluster, 'sizes'>,
  search: () => Batches,
  { behind, count, ...options }: AbortOptions & { behind: CreationPlace | undefined; count: number }
): AsyncGenerator<CreationPlace[], void, undefined> {
  const wanted = Math.min(count, MAX_SORTED)
  let places: CreationPlace[] = []
  for await (const pins of search()) {
    const bytes = await sizes.bytesOf(pins, options)
    for (const [i, { key }] of pins.entries()) {
      const place = { key, created: bytes[i] ?? UNKNOWN }
      if (behind === undefined || compareNewest(behind, place) < 0) places.push(place)
    }
    if (places.length >= 2 * wanted) places = places.sort(compareNewest).slice(0, wanted)
  }
  places = places.sort(compareNewest).slice(0, wanted)
  const next = places.length === wanted && count > wanted ? places.at(-1) : undefined
  yield places
  if (next !== undefined) yield* largestFirst({ sizes }, search, { ...options, behind: next, count: count - wanted })
}
