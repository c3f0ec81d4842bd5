import { BoundedCache } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { PinView } from './interface.ts'

/** How many replicas a pin should have, and on which peers. */
export type Placement = Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax' | 'allocations'>

/** The number of placements whose result is cached, since many pins share a placement. */
const MAX_PLACEMENTS = 10_000

/**
 * Returns a function that evaluates the placement of a pin. Each placement is decoded once for all pins that share it,
 * because decoding each pin would take 16 µs.
 */
export function byPlacement<T>(evaluate: (placement: Placement) => T): (pin: PinView) => T {
  const known = new BoundedCache<string, T>(MAX_PLACEMENTS)
  return (pin) => {
    const json = pin.placementJson()
    let result = known.get(json)
    if (result === undefined) {
      result = evaluate(parsePlacement(json))
      known.set(json, result)
    }
    return result
  }
}

interface PlacementJson {
  readonly replication_factor_min: number
  readonly replication_factor_max: number
  readonly allocations: PeerId[]
}

function parsePlacement(json: string): Placement {
  const { replication_factor_min: min, replication_factor_max: max, allocations } = JSON.parse(json) as PlacementJson
  return { replicationFactorMin: min, replicationFactorMax: max, allocations }
}
