import type { FlagMap, GoFlag } from './flags.ts'
import { flagName, flagNames, isFlag } from './parse.ts'
import { findNode, isGroup } from './program.ts'
import type { CommandNode, Program } from './program.ts'

/** A command line in two parts, each in its original order. */
export interface SplitLine {
  /** Global flags with their values. */
  readonly globals: string[]
  /** Names of the groups and the command, followed by the command's own flags and arguments. */
  readonly words: string[]
}

/**
 * Separates the global flags from the rest of a command line, without validating either part.
 *
 * Every flag before the first command name is global, as in the Go release. After that name, only long names are
 * global, because commands reuse the letters. A command's own flag wins over a global flag of the same name.
 */
export async function splitGlobals<G extends FlagMap>(
  program: Pick<Program<G>, 'globals' | 'commands'>,
  argv: readonly string[]
): Promise<SplitLine> {
  const globals: string[] = []
  const words: string[] = []
  let children: readonly CommandNode<G>[] = program.commands
  let ownFlags: FlagMap = {}
  for (let i = 0; i < argv.length; i++) {
    const isLeading = words.length === 0
    const endsFlags = argv[i] === '--'
    if (endsFlags && !isLeading) return { globals, words: [...words, ...argv.slice(i)] }
    // A leading `--` only protects the next word, such as a cluster name that begins with a dash.
    if (endsFlags) i++
    const word = argv[i]
    if (word === undefined) break
    if (endsFlags || !isFlag(word)) {
      words.push(word)
      const node = findNode(children, word)
      children = node !== undefined && isGroup(node) ? node.commands : []
      if (node !== undefined && !isGroup(node)) ownFlags = (await node.load()).flags
      continue
    }
    const name = flagName(word)
    const own = findFlag(ownFlags, name)
    const global = findFlag(program.globals, name)
    const isMovable = name.length > 1 && global !== undefined && global.hidden !== true
    const isGlobal = isLeading || (isMovable && own === undefined)
    const target = isGlobal ? globals : words
    const flag = isGlobal ? global : own
    target.push(word)
    if (flag?.type === 'option' && !word.includes('=')) {
      i++
      const value = argv[i]
      if (value !== undefined) target.push(value)
    }
  }
  return { globals, words }
}

function findFlag(flags: FlagMap, name: string): GoFlag | undefined {
  return Object.entries(flags).find(([key, flag]) => flagNames(key, flag).includes(name))?.[1]
}
