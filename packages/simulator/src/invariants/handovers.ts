/**
 * Checks that a recovered cluster has finished its moves and replacements. Each returns the first problem, or
 * undefined.
 */
import { cidToText, controlOf } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { describePin } from '../cluster/world.ts'
import type { World } from '../cluster/world.ts'
import { isAcknowledged } from './change-log.ts'
import type { Change, ChangeLog } from './change-log.ts'
import type { Pinset } from './pinsets.ts'
import { stayingPeers } from './policy-model.ts'

/** Checks that no pin has leaving peers, or more than its maximum, once its other peers have the content. */
export function checkAllocations(world: World, pinset: Pinset): string | undefined {
  for (const [cid, pin] of pinset) {
    if (pin.type === 'meta-pin' || pin.replicationFactorMin < 0) continue
    const staying = stayingPeers(pin)
    const needed = Math.max(pin.replicationFactorMin, Math.min(staying.length, pin.replicationFactorMax))
    if (!world.finalChecks.applies('surplus', { 'missing-replicas': replicasOn(world, pin, staying) < needed }))
      continue
    if (staying.length < (pin.allocations?.length ?? 0)) return `${cid} ${describePin(pin)} still has leaving peers`
    if (staying.length > pin.replicationFactorMax) return `${cid} ${describePin(pin)} has surplus allocations`
    // A move within the replication factors leaves no other trace.
    const isMoving = controlOf(pin).rebalance !== undefined
    if (isMoving) return `${cid} ${describePin(pin)} has an unfinished move`
  }
  return undefined
}

/**
 * Checks that acknowledged replacements have removed their old pins. {@link ChangeLog} checks which old pins must stay.
 */
export function checkReplaced(world: World, log: ChangeLog, pinset: Pinset): string | undefined {
  for (const [cid, changes] of log.byCid) {
    for (const change of changes) {
      if (change.successor === undefined) continue
      const rivals = changes.filter((each) => each !== change && !hasSeen(change, each))
      const successor = lastSuccessor(log, change, pinset)
      const next = pinset.get(successor)
      // Once a replacement has been redirected along a chain, the removal of its new successor cancels it.
      const onward = log.successorsOf(cid)
      const isChecked = world.finalChecks.applies('replacement', {
        'lost-change': change.isLost === true,
        'failed-request': !isAcknowledged(change),
        ...(pinset.has(cid) && log.revivalsOf(cid, (each) => each === change)),
        'canceled-replacement':
          next === undefined ||
          rivals.some(({ kind, isRepin }) => kind === 'pin' || kind === 'replacement' || isRepin) ||
          [change.successor, successor, ...onward].some((each) =>
            log.byCid.get(each)?.some(({ kind }) => kind === 'unpin')
          ),
        'concurrent-unpin': rivals.some(({ kind, isLost }) => kind === 'unpin' && isLost),
        'missing-replicas': next !== undefined && !hasReplicas(world, next)
      })
      if (isChecked && pinset.has(cid)) return `${cid} is still pinned, although ${successor} has replaced it`
    }
  }
  return undefined
}

/** Checks that the peers list only replacements that wait for replicas. */
export async function checkPendingReplacements(world: World, pinset: Pinset): Promise<string | undefined> {
  for (const machine of world.members) {
    for (const { from, to, reason } of await machine.call((cluster) => cluster.replacements())) {
      const next = pinset.get(cidToText(to))
      const isWaiting = pinset.has(cidToText(from)) && next !== undefined && !hasReplicas(world, next)
      if (world.finalChecks.applies('replacement', { 'missing-replicas': isWaiting }))
        return `${machine.name} still lists the replacement of ${cidToText(from)} by ${cidToText(to)}: ${reason}`
    }
  }
  return undefined
}

/** Follows a chain of sequential replacements on one peer to the first CID that is still pinned. */
function lastSuccessor(log: ChangeLog, { successor = '', endedAt = Infinity, origin }: Change, pinset: Pinset): string {
  const [next, ...others] =
    log.byCid.get(successor)?.filter(({ kind }) => kind === 'replacement' || kind === 'unpin') ?? []
  const isChain = next !== undefined && others.length === 0 && next.origin === origin && next.startedAt > endedAt
  return isChain && isAcknowledged(next) && !pinset.has(successor) ? lastSuccessor(log, next, pinset) : successor
}

/**
 * True if a change certainly follows an earlier one. A peer that has merged only the later of two pin requests cannot
 * distinguish the earlier request from a concurrent re-pin.
 */
function hasSeen({ overrides, isOnPartialHistory = false }: Change, earlier: Change): boolean {
  if (overrides.has(earlier)) return true
  const later = [...overrides].filter((each) => each.overrides.has(earlier))
  return later.length > 0 && !(isOnPartialHistory && later.some(({ kind }) => kind === 'pin'))
}

function hasReplicas(world: World, pin: Pin): boolean {
  const peers = pin.replicationFactorMin < 0 ? world.members.map(({ id }) => id) : stayingPeers(pin)
  return replicasOn(world, pin, peers) >= Math.max(1, pin.replicationFactorMin)
}

function replicasOn({ members }: World, { cid }: Pin, peers: readonly string[]): number {
  return members.filter(({ id, node }) => peers.includes(id) && node.repository.holds(cidToText(cid))).length
}
