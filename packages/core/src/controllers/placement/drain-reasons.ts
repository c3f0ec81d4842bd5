import { isHeld, plainReason } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { RepairComponents } from './interface.ts'
import type { PeerStates } from './peer-states.ts'

type Components = Pick<RepairComponents, 'label' | 'schedulingStates' | 'statusOn' | 'isTrustedToStore'> & {
  states: Pick<PeerStates, 'isOnline'>
}

/** Explains why a pin is still allocated to a drained peer. Queries the peers that the pin is being moved to. */
export async function whyBlocking(
  components: Components,
  pin: Pin,
  drained: PeerId,
  options: AbortOptions
): Promise<string> {
  const { schedulingStates, states, label, isTrustedToStore } = components
  const others = (pin.allocations ?? []).filter((peer) => peer !== drained && schedulingStates.kindOf(peer) !== 'drain')
  if (others.length > 0 && isTrustedToStore(drained, pin) && !others.some((peer) => isTrustedToStore(peer, pin))) {
    return 'this is the last trusted replica, and the pin is not allocated to another trusted peer'
  }
  const obstacles = await Promise.all(others.map((peer) => obstacleOn(components, peer, pin, options)))
  const reasons = others.flatMap((peer, i) => (obstacles[i] === undefined ? [] : `${label(peer)}: ${obstacles[i]}`))
  if (reasons.length === 0) {
    if (others.length >= pin.replicationFactorMax) return 'the new replicas are complete'
    const advice = minimumAdvice(schedulingStates, pin) || '. Check that enough peers are available'
    return `the pin has not been reallocated yet${advice}`
  }
  const isLast = reasons.length === others.length && !states.isOnline(drained)
  return `${isLast ? 'the drained peer is down and may have the only replica; ' : ''}${reasons.join('; ')}`
}

/**
 * Returns a sentence to append to a reason if `--to-minimum` would let a pin leave its drained peers; otherwise empty.
 */
export function minimumAdvice(states: Components['schedulingStates'], pin: Pin): string {
  const allocations = pin.allocations ?? []
  const drained = allocations.filter((peer) => states.kindOf(peer) === 'drain')
  if (allocations.length - drained.length < pin.replicationFactorMin) return ''
  if (drained.every((peer) => states.get(peer)?.toMinimum === true)) return ''
  return '. If no other peer can store the pin, add a peer or repeat the drain with --to-minimum'
}

/** Returns the reason why a peer lacks the content, or undefined if it stores the content. */
async function obstacleOn(
  { states, statusOn }: Components,
  peer: PeerId,
  { cid }: Pin,
  options: AbortOptions
): Promise<string | undefined> {
  if (!states.isOnline(peer)) return 'down'
  try {
    const info = await statusOn(peer, cid, options)
    return isHeld(info, { toleratesLoss: true })
      ? undefined
      : plainReason(info.error) || (info.detail?.reason ?? info.status)
  } catch (err) {
    options.signal?.throwIfAborted()
    return messageOf(err)
  }
}
