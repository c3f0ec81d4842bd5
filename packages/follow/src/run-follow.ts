import { ExitError, parseGo, runProgram, splitGlobals } from '@ipfs-cluster/cli-kit'
import type { CommandContext, Io } from '@ipfs-cluster/cli-kit'
import { globals, PROGRAM } from './globals.ts'
import type { Globals } from './globals.ts'
import { followProgram } from './program.ts'

/** The command to run if only a cluster name is given. */
const DEFAULT_COMMAND = 'info'

/** Exit status for an unknown command. */
const UNKNOWN_COMMAND = 3

/**
 * Runs the program. Its first argument is the name of a cluster, the second one a command.
 *
 * @param argv - the command line without the program's own name
 * @returns the exit status
 */
export async function runFollow(argv: readonly string[], io: Io): Promise<number> {
  const words = await wordsOf(argv, io)
  const [cluster, ...rest] = words
  if (cluster === undefined) return runProgram({ ...followProgram(), before: listClusters }, argv, io)
  if (isHelp(cluster)) return runProgram(followProgram(), argv, io)
  const program = followProgram(cluster)
  const options = argv.slice(0, argv.length - words.length).filter((word) => word !== '--')
  const [, name] = (await splitGlobals(program, argv)).words
  if (name !== undefined && isCommand(cluster) && !isCommand(name) && !isHelp(name) && !name.startsWith('-')) {
    const before = (): never => {
      throw new ExitError('error : the name of the cluster comes before the command', UNKNOWN_COMMAND, {
        hints: [`did you mean '${PROGRAM} ${name} ${cluster}'?`]
      })
    }
    return runProgram({ ...program, before }, options, io)
  }
  const command = name === undefined ? [DEFAULT_COMMAND] : []
  // `list` uses only the socket transport, so it does not wait for undici to load.
  const chosen = name === 'list' ? { ...program, before: async () => {} } : program
  return runProgram(chosen, [...options, `--cluster=${cluster}`, '--', cluster, ...command, ...rest], io)
}

async function listClusters(context: CommandContext<Globals>): Promise<number> {
  const { printClusters } = await import('./clusters.ts')
  return printClusters(context)
}

/** Arguments after the global options; empty if the options are invalid or request something else. */
async function wordsOf(argv: readonly string[], { env }: Io): Promise<string[]> {
  try {
    return (await parseGo(argv, { flags: globals, args: {} }, { env, interspersed: false })).argv
  } catch {
    return []
  }
}

function isCommand(word: string): boolean {
  return followProgram().commands.some(
    (group) => 'commands' in group && group.commands.some(({ name }) => name === word)
  )
}

function isHelp(word: string): boolean {
  return word === 'help' || word === 'h'
}
