import { editDistance } from '@ipfs-cluster/api/edit-distance'
import { walk } from './program.ts'
import type { FlagMap } from './flags.ts'
import type { CommandNode } from './program.ts'

/** Most suggestions in a hint. */
const MAX_SUGGESTIONS = 3

/**
 * Finds commands that are similar to an unknown word, such as `pin ls` for `list`. Allows one typing error per three
 * letters.
 *
 * @param group - ID of the group that contains the commands; absent at the top level
 */
export function nearestCommands<G extends FlagMap>(
  word: string,
  commands: readonly CommandNode<G>[],
  group?: string
): string[] {
  const limit = Math.max(1, word.length / 3)
  const near = [...walk(commands, group)]
    .map(([id, { name }]) => ({ id, distance: distanceOf(word.toLowerCase(), name) }))
    .filter(({ distance }) => distance <= limit)
  const least = Math.min(...near.map(({ distance }) => distance))
  return near.flatMap(({ id, distance }) => (distance === least ? [id] : [])).slice(0, MAX_SUGGESTIONS)
}

/** Typing errors between two words; 1 for swapped letters and for abbreviations, such as `ls` for `list`. */
function distanceOf(a: string, b: string): number {
  if (a === b) return 0
  return isShortFor(a, b) || isShortFor(b, a) || sorted(a) === sorted(b) ? 1 : editDistance(a, b)
}

function isShortFor(short: string, long: string): boolean {
  if (short.length < 2 || short[0] !== long[0]) return false
  let at = 0
  for (const letter of long) if (letter === short[at]) at++
  return at === short.length
}

function sorted(word: string): string {
  return [...word].sort().join('')
}
