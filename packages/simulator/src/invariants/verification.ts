import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'

interface Release {
  readonly cid: string
  /** The intact blocks that the node has unpinned. */
  readonly blocks: readonly string[]
  /** Pinned copies of each block that must remain. */
  readonly copies: number
}

/**
 * Checks that a release does not rely on a corrupt copy of a block. It uses no report of a peer: a copy counts as verified if
 * its IPFS node has returned it intact since it stored it. Call it after the IPFS node of a machine has unpinned the CID.
 */
export function checkVerified({ members, checks, timeline }: World, machine: Machine, release: Release): void {
  const { cid, blocks, copies } = release
  let isLate = false
  for (const key of blocks) {
    const holders = members.filter(({ node }) => node.repository.isPinned(key))
    const corrupt = holders.filter(({ node }) => node.repository.corrupt.has(key))
    if (corrupt.length === 0 || holders.length - corrupt.length >= copies) continue
    const unverified = corrupt.filter(({ node }) => !node.repository.verified.has(key))
    if (unverified.length > 0 && holders.length - unverified.length < copies) {
      const names = unverified.map(({ name }) => name).join(' and ')
      const problem = `${machine.name} released an intact block of ${cid} in favor of the corrupt copy of ${names}`
      return timeline.fail('verification', `${problem}, which was never verified`)
    }
    // No peer can prevent this loss, and the content must stay readable for the other invariants.
    for (const holder of corrupt) if (!unverified.includes(holder)) holder.node.repository.corrupt.delete(key)
    isLate = true
  }
  checks.applies('verification', { 'late-damage': isLate })
}
