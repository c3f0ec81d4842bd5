/**
 * Gives the replicas that no trusted peer can store to invited followers with a storage budget, such as workstations.
 *
 * States: a pin has a *vacancy* while fewer of its peers than its maximum are up. Once its size is known and trusted
 * peers store its minimum, the follower with the most space in the emptiest group fills it. The `moves` controller
 * removes that follower again if the pin exceeds its maximum, because a trusted peer has joined, or if the follower is
 * down and was replaced.
 *
 * Invariant: one peer allocates for the whole cluster, so that its reservations keep each follower within its budget.
 *
 * Restart: vacancies follow from the pinset.
 */
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { eligiblePeers } from '../../allocation/policies/index.ts'
import type { Controller } from '../runtime/index.ts'
import type { RepairComponents } from './interface.ts'
import type { PeerStates } from './peer-states.ts'
import { reallocated } from './placement-rules.ts'
import type { PlacementRules } from './placement-rules.ts'
import { knownSize, Spread } from '../../allocation/allocator/index.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { byPlacement, isMoving } from '../../state/index.ts'

type Placement = Pick<Pin, 'allocations' | 'replicationFactorMax'>

/** @param debounce - see `PinSource.debounce` */
export function supplementController(
  components: RepairComponents & { states: PeerStates; rules: PlacementRules },
  debounce: number
): Controller {
  const { peerId, consensus, writer, coordination, states, rules, policies, sizes, space } = components
  const { holdings, schedulingStates, isSupplementary, groupsOf } = components

  const isAvailable = (peer: PeerId): boolean =>
    isSupplementary(peer) &&
    consensus.isRevoked?.(peer) !== true &&
    schedulingStates.kindOf(peer) === 'none' &&
    !holdings.fullPeers().includes(peer) &&
    holdings.failingFor(peer) === 0
  const available = (): PeerId[] => {
    const followers = rules.isRepinning ? components.volunteers().filter(isAvailable) : []
    return followers.length > 0 && coordination.writers().toSorted()[0] === peerId ? followers : []
  }
  const candidates = ({ allocations, replicationFactorMax }: Placement, followers = available()): PeerId[] => {
    const others = followers.filter((peer) => allocations?.includes(peer) === false)
    if (others.length === 0) return []
    const isTaken = (peer: PeerId): boolean => !isSupplementary(peer) || states.get(peer, performance.now()) !== 'down'
    return (allocations ?? []).filter(isTaken).length < replicationFactorMax ? others : []
  }
  const isSettled = (pin: Pin): boolean => pin.type === 'pin' && !isMoving(pin) && rules.plan(pin).action === 'none'

  return {
    name: 'supplements',
    backoff: { initial: debounce, max: 300 * debounce },
    pins: {
      debounce,
      filter() {
        const followers = available()
        return followers.length === 0 ? () => false : byPlacement((each) => candidates(each, followers).length > 0)
      },
      select: (pin) => candidates(pin).length > 0 && isSettled(pin)
    },
    async reconcile(key, { signal }) {
      const pin = await consensus.state.get(pinKeyToCid(key), { signal })
      if (pin === undefined || candidates(pin).length === 0 || !isSettled(pin)) return
      const [size, policy] = await Promise.all([knownSize(sizes, pin, { signal }), policies.of(pin, { signal })])
      if (size === undefined) return 'wait'
      const free = space.free.peers()
      const spaceOf = (peer: PeerId): number => free.get(peer)?.available ?? -1
      const eligible = policy === undefined ? candidates(pin) : eligiblePeers(policy, policies.peers(), candidates(pin))
      const ranked = eligible.filter((peer) => spaceOf(peer) >= size).sort((a, b) => spaceOf(b) - spaceOf(a))
      const allocations = pin.allocations ?? []
      const staying = allocations.filter((peer) => rules.stateOf(pin, peer) !== 'down')
      const [follower] = new Spread(groupsOf, staying).add(ranked, 1)
      if (follower === undefined) return
      const counted = allocations.filter((peer) => !isSupplementary(peer, pin))
      const replicas = await Promise.all(counted.map((peer) => components.hasContent(peer, pin.cid, { signal })))
      // Clients that wait for the minimum cannot distinguish a follower from a trusted peer, so the follower is added
      // only once the other peers store that minimum.
      if (replicas.filter(Boolean).length < pin.replicationFactorMin) return 'wait'
      if (await writer.swap(pin, reallocated(pin, [...allocations, follower]), 'placement', { signal }))
        space.free.reserve([follower], { firm: size }, key)
      return undefined
    }
  }
}
