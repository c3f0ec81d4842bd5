import type { Random } from '../platform/random.ts'
import type { Machine } from './machine.ts'
import type { World } from './world.ts'

/**
 * Corrupts one block of each pin of the cluster on the IPFS node of a machine. The node first caches the blocks that it
 * lacks, as after a read through its gateway. Every block keeps an intact, pinned copy on another node.
 */
export function corruptBlocks({ members, timeline }: World, { name, node }: Machine, random: Random): void {
  const { repository } = node
  const others = members.flatMap((other) => (other.node === node ? [] : other.node.repository))
  const pins = new Map(others.flatMap((other) => [...other.pins]))
  for (const { cid, blocks } of pins.values()) {
    const candidates = [...blocks].filter((key) => {
      const block = others.find((other) => other.isPinned(key) && !other.corrupt.has(key))?.blocks.get(key)
      if (block === undefined) return false
      node.cache(block)
      return repository.intact(key) !== undefined
    })
    if (candidates.length === 0) continue
    // The damage of a verified block is exempt from the invariant.
    const unverified = candidates.filter((key) => !repository.verified.has(key))
    const key = random.pick(unverified.length > 0 ? unverified : candidates)
    repository.corrupt.add(key)
    timeline.record(name, 'ipfs', `corrupted a ${repository.isPinned(key) ? 'pinned' : 'cached'} block of ${cid}`)
  }
}

/**
 * Corrupts one block of each pin on the IPFS node of a machine, choosing a block that no other node stores. Half of the
 * time, the node detects the corruption.
 *
 * @returns a function that supplies the blocks again, as an upload of the source would
 */
export function corruptLastCopies({ members, timeline }: World, { name, node }: Machine, random: Random): () => void {
  const { repository } = node
  const isLastCopy = (key: string): boolean =>
    repository.intact(key) !== undefined &&
    members.every((other) => other.node === node || !other.node.repository.blocks.has(key))
  const corrupted: string[] = []
  const isNoticed = random.chance(0.5)
  for (const { cid, blocks } of repository.pins.values()) {
    const candidates = [...blocks].filter(isLastCopy)
    if (candidates.length === 0) continue
    const key = random.pick(candidates)
    repository.corrupt.add(key)
    if (isNoticed) repository.noticed.add(key)
    corrupted.push(key)
    timeline.record(name, 'ipfs', `corrupted the last copy of a block of ${cid}`)
  }
  return () => {
    for (const key of corrupted) {
      repository.corrupt.delete(key)
      repository.noticed.delete(key)
    }
  }
}
