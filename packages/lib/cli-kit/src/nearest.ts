import { editDistance } from '@ipfs-cluster/api/edit-distance'
import { flagNames } from './parse.ts'
import { isGroup, walk } from './program.ts'
import type { FlagMap } from './flags.ts'
import type { CommandNode } from './program.ts'

/** Maximum number of suggestions in a hint. */
const MAX_SUGGESTIONS = 3

/** Maximum number of flags that a hint lists. */
const MAX_LISTED_FLAGS = 8

/**
 * Verbs with the same meaning. They are matched by meaning, never by spelling, which would turn `get` into `set`.
 * `names` are the commands to suggest, the best first.
 */
const VERBS: readonly { readonly words: readonly string[]; readonly names: readonly string[] }[] = [
  { words: ['show', 'get', 'info', 'describe'], names: ['show', 'info', 'ls'] },
  { words: ['ls', 'list'], names: ['ls', 'list'] },
  { words: ['add', 'create', 'new'], names: ['add'] },
  { words: ['rm', 'remove', 'delete', 'del', 'revoke', 'unset', 'unpin'], names: ['rm'] },
  { words: ['set'], names: ['set'] },
  { words: ['import'], names: ['import', 'restore'] },
  { words: ['export'], names: ['export'] }
]

/** Help for an unknown word. */
export interface Hint {
  readonly text: string
  /** True if the text names what the user probably meant, so that the help is not needed. */
  readonly isGuess: boolean
}

/**
 * Suggests commands that are similar to an unknown word, such as `pin ls` for `list`. If a group has none, lists its
 * commands.
 *
 * @param group - ID of the group that contains the commands; absent at the top level
 */
export async function commandHint<G extends FlagMap>(
  word: string,
  commands: readonly CommandNode<G>[],
  group?: string
): Promise<Hint | undefined> {
  const visible: [id: string, name: string][] = []
  for (const [id, node] of walk(commands, group)) {
    const command = isGroup(node) ? undefined : await node.load()
    if (command?.hidden === true) continue
    visible.push([id, node.name])
    if (command?.flags['cancel'] !== undefined && word === `un${node.name}`) return guess([`${id} --cancel`])
  }
  const listed = commands.map(({ name }) => name).join(', ')
  const verb = VERBS.find(({ words }) => words.includes(word.toLowerCase()))
  const best = verb?.names.find((name) => visible.some(([, each]) => each === name))
  const near = verb ? guess(visible.flatMap(([id, name]) => (name === best ? [id] : []))) : suggestion(word, visible)
  if (near !== undefined || group === undefined) return near
  return { text: `the commands of '${group}' are: ${listed}`, isGuess: false }
}

/**
 * Suggests flags that are similar to an unknown one. If there are none, lists the flags of the command, if it defines
 * only a few.
 */
export function flagHint(word: string, own: FlagMap, globals: FlagMap): Hint | undefined {
  const visible = (flags: FlagMap) => Object.entries(flags).filter(([, { hidden }]) => hidden !== true)
  const names = [...visible(own), ...visible(globals)].flatMap(([key, flag]) => flagNames(key, flag))
  // One wrong letter is equally near to all other letters, so single letters are not compared.
  const candidates = [...new Set([...names, 'help'])].filter((name) => name.length > 1)
  const near = suggestion(word, word.length > 1 ? candidates.map((name) => [`--${name}`, name]) : [])
  const listed = visible(own).map(([key]) => `--${key}`)
  if (near !== undefined || listed.length === 0 || listed.length > MAX_LISTED_FLAGS) return near
  return { text: `the flags of this command are: ${listed.join(', ')}`, isGuess: false }
}

/**
 * Suggests the nearest candidates, allowing one typing error per three letters. Never suggests `trust` for `untrust`,
 * or `--wait` for `--no-wait`.
 */
function suggestion(word: string, candidates: readonly (readonly [shown: string, name: string])[]): Hint | undefined {
  const limit = Math.max(1, word.length / 3)
  const near = candidates
    .filter(([, name]) => !negates(word, name) && !negates(name, word))
    .map(([shown, name]) => ({ shown, distance: distanceOf(word.toLowerCase(), name) }))
    .filter(({ distance }) => distance <= limit)
  const least = Math.min(...near.map(({ distance }) => distance))
  return guess(near.flatMap(({ shown, distance }) => (distance === least ? [shown] : [])))
}

function guess(names: readonly string[]): Hint | undefined {
  const quoted = names.slice(0, MAX_SUGGESTIONS).map((name) => `'${name}'`)
  return quoted.length === 0 ? undefined : { text: `did you mean ${quoted.join(' or ')}?`, isGuess: true }
}

function negates(word: string, other: string): boolean {
  return word === `un${other}` || word === `no-${other}`
}

/** Typing errors between two words. Swapped letters and abbreviations, such as `ls` for `list`, count as one. */
function distanceOf(a: string, b: string): number {
  if (a === b) return 0
  const distance = sorted(a) === sorted(b) ? 1 : editDistance(a, b)
  // A word with one error is a better match than one that it happens to abbreviate.
  if (distance === 1) return 0.5
  return isShortFor(a, b) || isShortFor(b, a) ? 1 : distance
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
