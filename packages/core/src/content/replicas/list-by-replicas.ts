import type { ReplicationState } from '@ipfs-cluster/api'
import { byPlacement, filterLines, isReplicated } from '../../state/index.ts'
import type { LineOptions, PinLines, PinState, PinView } from '../../state/index.ts'
import { countReplicas, isClusterDagLost } from './count-replicas.ts'
import type { Replicas } from './holder-state.ts'
import type { Holders } from './holders.ts'
import { replicationStateOf } from './holders.ts'

/**
 * Lists replicated pins that lack replicas. Reads the pinset only if there are such pins. Damaged pins match nothing.
 *
 * A peer with a long queue cannot list the pins that it lacks, so more pins may be listed as `uncertain` than are
 * counted.
 */
export async function* listByReplicas(
  state: Pick<PinState, 'allocationCounts' | 'pinsPerPeer' | 'getStored' | 'listLines'>,
  { states, holders }: { readonly states: ReadonlySet<ReplicationState>; readonly holders: Holders },
  options: LineOptions = {}
): AsyncGenerator<PinLines, void, undefined> {
  const { pins } = await countReplicas(state, holders, options)
  const counts = { ...pins, under_replicated: pins.underReplicated, never_stored: pins.neverStored }
  if (pins.uncertain === 0 && [...states].every((each) => counts[each] === 0)) return
  const isSelected = (replicas: Replicas): boolean => {
    const presumed = replicationStateOf(replicas, true)
    if (presumed !== 'complete' && states.has(presumed)) return true
    return states.has('uncertain') && replicationStateOf(replicas, false) === 'uncertain'
  }
  const exceptions = holders.exceptions()
  const isSetSelected = byPlacement((placement) => isSelected(holders.replicasOf(placement)))
  const matches = (pin: PinView): boolean => {
    if (pin.type === 'clusterdag-pin')
      return states.has('unavailable') && isClusterDagLost(holders, pin.decode(), pin.key)
    if (pin.type !== 'pin' && !isReplicated(pin.decode())) return false
    if (exceptions.size === 0 || !exceptions.has(pin.key)) return isSetSelected(pin)
    return isSelected(holders.replicasOf(pin.decode(), pin.key))
  }
  for await (const lines of state.listLines(options)) {
    const matching = filterLines(lines, matches)
    if (matching.bytes.length > 0) yield matching
  }
}
