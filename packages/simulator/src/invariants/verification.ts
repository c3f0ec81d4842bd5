import { cidToText } from '@ipfs-cluster/api'
import { isPinnedEverywhere } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'

interface Release {
  readonly cid: string
  /** The intact blocks that the node has unpinned. */
  readonly blocks: readonly string[]
  /** Pinned copies of each block that must remain. */
  readonly copies: number
  /**
   * True if the node still pins the CID, but its drain is complete.
   *
   * @default false
   */
  readonly isDrained?: boolean
  /**
   * True for the leftover of a failed upload or conversion, whose removal relies on no other copy.
   *
   * @default false
   */
  readonly isGarbage?: boolean
}

/**
 * Checks that a release does not rely on a corrupt copy of a block. It uses no report of a peer: a copy counts as
 * verified if its IPFS node has returned it intact since it stored it, or has fetched its whole pin. Call it after the
 * IPFS node of a machine has unpinned the CID.
 */
export function checkVerified({ members, checks, timeline }: World, machine: Machine, release: Release): void {
  const { cid, blocks, copies, isDrained = false, isGarbage = false } = release
  const remaining = members.filter((each) => !isDrained || each !== machine)
  const action = isDrained ? 'completed its drain with' : 'released'
  let isLate = false
  for (const key of blocks) {
    const holders = remaining.filter(({ node }) => node.repository.isPinned(key))
    const corrupt = holders.filter(({ node }) => node.repository.corrupt.has(key))
    if (corrupt.length === 0 || holders.length - corrupt.length >= copies) continue
    const unverified = corrupt.filter(({ node }) => !isGarbage && !node.repository.verified.has(key))
    if (unverified.length > 0 && holders.length - unverified.length < copies) {
      const names = unverified.map(({ name }) => name).join(' and ')
      const problem = `${machine.name} ${action} an intact block of ${cid} in favor of the corrupt copy of ${names}`
      return timeline.fail('verification', `${problem}, which was never verified`)
    }
    // No peer can prevent this loss, and the content must stay readable for the other invariants.
    for (const holder of corrupt) if (!unverified.includes(holder)) holder.node.repository.corrupt.delete(key)
    isLate = true
  }
  checks.applies('verification', { 'late-damage': isLate })
}

/**
 * Checks a completed drain. A drained peer keeps the pins that are allocated to every peer, but the operator may remove
 * the peer once the drain is complete.
 */
export async function checkDrain(world: World, machine: Machine): Promise<void> {
  if (world.members.every(({ node }) => node.repository.corrupt.size === 0)) return
  const drained = await machine.call(async (cluster) => {
    const { repair } = cluster
    const start = (): number | undefined =>
      repair.schedulingStates().find(({ peer, kind }) => peer === machine.id && kind === 'drain')?.at
    const startedAt = start()
    if (startedAt === undefined) return undefined
    const pinset = await Array.fromAsync(cluster.state.list())
    const { left } = await repair.drainProgress(machine.id)
    return left === 0 && start() === startedAt ? pinset : undefined
  })
  if (drained === undefined) return
  const { repository } = machine.node
  for (const { cid } of drained) checkNotAbandoned(world, machine, cidToText(cid))
  for (const pin of drained.filter(isPinnedEverywhere)) {
    const cid = cidToText(pin.cid)
    const blocks = [...(repository.pins.get(cid)?.blocks ?? [])].filter((key) => repository.intact(key) !== undefined)
    checkVerified(world, machine, { cid, blocks, copies: 1, isDrained: true })
  }
}

/** Checks that a drained peer keeps no damaged replica with the last intact copy of a block. */
function checkNotAbandoned({ members, checks, timeline }: World, machine: Machine, cid: string): void {
  const { repository } = machine.node
  const blocks = [...(repository.pins.get(cid)?.blocks ?? [])]
  if (!blocks.some((key) => repository.corrupt.has(key))) return
  checks.applies('verification')
  const isLastCopy = (key: string): boolean =>
    repository.intact(key) !== undefined &&
    members.every((other) => other === machine || !other.node.repository.isPinned(key))
  if (blocks.some(isLastCopy))
    timeline.fail('verification', `${machine.name} completed its drain with the last copy of an intact block of ${cid}`)
}
