import { ClusterError, escapeControls } from '@ipfs-cluster/api'
import { EmptyValueError, ExitError, HelpRequest, UnknownFlagError, UsageError } from './errors.ts'
import { bool } from './flags.ts'
import { loadable, ProgramConfig } from './oclif/config.ts'
import { parseGo } from './oclif/parse.ts'
import { flagNames } from './parse.ts'
import { findNode, idOf, isGroup } from './program.ts'
import { observed, withReason } from './reason.ts'
import { splitGlobals } from './split-globals.ts'
import { sanitize, sanitizeForTerminal, sharesTerminal } from './terminal.ts'
import type { Io } from './io.ts'
import type { FlagMap } from './flags.ts'
import type { Hint } from './nearest.ts'
import type { CommandContext, CommandNode, Group, Leaf, Program } from './program.ts'

const UNKNOWN_TOPIC = 3
const INVALID_USAGE = 1
const VERSION_FLAG = { version: bool({ char: 'v' }) }

/** A command or group with its ID. */
interface Place<G extends FlagMap, Node = CommandNode<G>> {
  readonly id: string
  readonly node: Node
}

/**
 * Runs a program: parses the global options, finds the command, and runs it with oclif. All
 * output to a terminal is sanitized.
 *
 * @param argv - command line without the name of the program
 * @returns the exit status
 * @throws errors of the command other than ExitError
 */
export async function runProgram<G extends FlagMap>(
  program: Program<G>,
  argv: readonly string[],
  rawIo: Io
): Promise<number> {
  let hasReason = false
  const stderr = observed(rawIo.stderr, () => {
    hasReason = true
  })
  const io: Io = {
    env: rawIo.env,
    get stdin() {
      return rawIo.stdin
    },
    stdout: sanitizeForTerminal(rawIo.stdout, rawIo.env),
    stderr: sanitizeForTerminal(stderr, rawIo.env)
  }
  const run = new Run(program, io)
  try {
    const status = await run.start(argv)
    // On a shared terminal, the results show the reason.
    if (status !== 0 && run.hasCommand && !hasReason && !sharesTerminal(io)) throw new ExitError('', status)
    return status
  } catch (cause) {
    // A ClusterError is not a bug, so it needs no stack trace.
    const err = cause instanceof ClusterError ? new ExitError(`error : ${cause.message}`, 1) : cause
    if (!(err instanceof ExitError)) throw err
    // Added commands share steps with the commands of the Go release, but no script expects Go's format from them, so
    // their errors get a uniform prefix.
    const text = run.isAddition ? err.message.replace(/^error (?!:)/, 'error : ') : err.message
    const message = withReason(program.hasOneLineErrors === true ? escapeControls(text) : sanitize(text), err.exitCode)
    if (message !== undefined) io.stderr.write(`${message}\n`)
    for (const hint of err.hints) io.stderr.write(`hint: ${escapeControls(hint)}\n`)
    return err.exitCode
  }
}

class Run<G extends FlagMap> {
  /** True once the command line is known to name a command that the Go release lacks. */
  isAddition = false
  /** True once a command has started. Until then, the program prints only help and usage errors. */
  hasCommand = false
  readonly #program: Program<G>
  readonly #io: Io

  constructor(program: Program<G>, io: Io) {
    this.#program = program
    this.#io = io
  }

  async start(argv: readonly string[]): Promise<number> {
    const { bin, version, globals, commands, exits } = this.#program
    const defaults = await this.#program.defaults?.(this.#io)
    const line = await splitGlobals(this.#program, argv)
    this.isAddition = namesAddition(commands, line.words)
    let parsed
    try {
      parsed = await parseGo(
        line.globals,
        { flags: { ...globals, ...VERSION_FLAG }, args: {} },
        { env: this.#io.env, interspersed: false, defaults }
      )
    } catch (err) {
      return this.#usage(err, 'Incorrect Usage. ')
    }
    if (parsed.flags.version) {
      this.#io.stdout.write(`${bin} version ${version}\n`)
      return 0
    }
    const context = this.#context(parsed.flags, parsed.given)
    const ended = await this.#program.before?.(context)
    if (ended !== undefined) return ended
    const [name, ...rest] = line.words
    if (name === undefined) return this.#help(exits.noCommand)
    const place = find(commands, name)
    if (place !== undefined) return this.#node(place, rest, context)
    if (isHelp(name)) return this.#topic(rest)
    if (exits.unknownCommand === 'message') return this.#unknownTopic(name)
    return this.#unknownTopic(name, undefined, exits.unknownCommand)
  }

  /** Creates the context of a command. Copies getters as such, since they may open a stream on first use. */
  #context(globals: CommandContext<G>['globals'], given: ReadonlySet<string>): CommandContext<G> {
    const { bin, version, commands } = this.#program
    return Object.defineProperties(
      { bin, version, commands, globals, given },
      Object.getOwnPropertyDescriptors(this.#io)
    ) as CommandContext<G>
  }

  #node({ id, node }: Place<G>, argv: string[], context: CommandContext<G>): Promise<number> {
    return isGroup(node) ? this.#group({ id, node }, argv, context) : this.#leaf({ id, node }, argv, context)
  }

  async #group(place: Place<G, Group<G>>, argv: string[], context: CommandContext<G>): Promise<number> {
    let parsed
    try {
      parsed = await parseGo(argv, { flags: {}, args: {} }, { env: {}, interspersed: false })
    } catch (err) {
      return this.#usage(err, 'Incorrect Usage. ', place)
    }
    const [name, ...rest] = parsed.argv
    if (name === undefined) return this.#help(0, place)
    const { id, node: group } = place
    const child = find(group.commands, name, id)
    if (child === undefined) return isHelp(name) ? this.#topic(rest, place) : this.#unknownTopic(name, place)
    await group.before?.(context)
    return this.#node(child, rest, context)
  }

  async #leaf(place: Place<G, Leaf<G>>, argv: string[], context: CommandContext<G>): Promise<number> {
    const { id, node } = place
    const Command = await node.load()
    this.hasCommand = true
    try {
      const config = new ProgramConfig(this.#program, context, node)
      return (await config.runCommand<number | void>(id, argv, loadable(id, Command))) ?? 0
    } catch (err) {
      if (
        err instanceof EmptyValueError ||
        (err instanceof UsageError && namesAddedFlag(argv, Command.flags, node.goFlags))
      )
        return this.#usage(err, '', { id, node: { ...node, isAddition: true } })
      return this.#usage(err, 'Incorrect Usage: ', place)
    }
  }

  /** Prints the help for `help`, `help pin` or `help pin add`. */
  async #topic([name, ...rest]: string[], place?: Place<G>): Promise<number> {
    if (name === undefined || (place !== undefined && !isGroup(place.node))) return this.#help(0, place)
    const child = find(this.#commandsIn(place), name, place?.id)
    return child === undefined ? this.#unknownTopic(name, place) : this.#topic(rest, child)
  }

  /**
   * Handles a request for help, or an invalid command line; rethrows other errors. The commands of the Go release print
   * its message and the help to standard output, but never exit with status 0, as two of its programs do. A
   * suggestion replaces the help. On a shared terminal, they print only the error and its hints.
   */
  async #usage(err: unknown, heading: string, place?: Place<G>): Promise<number> {
    if (err instanceof HelpRequest) return this.#help(0, place)
    if (!(err instanceof UsageError)) throw err
    const isUnknown = err instanceof UnknownFlagError
    const hint = isUnknown ? await this.#flagHint(err.flag, place) : undefined
    const hints = [hint?.text ?? this.#helpHint(place)]
    if (isUnknown && err.followsArgument) hints.push('Put "--" before an argument that starts with a dash.')
    if (place?.node.isAddition === true || (isUnknown && err.followsArgument) || sharesTerminal(this.#io))
      throw new ExitError(`error : ${escapeControls(err.message)}`, INVALID_USAGE, { hints })
    const bare = err.twoForms && heading.endsWith('. ')
    const message = escapeControls(err.message)
    this.#io.stdout.write(bare ? `${message}\n` : `${heading}${message}\n`)
    if (hint?.isGuess !== true) {
      if (!bare) this.#io.stdout.write('\n')
      await this.#help(INVALID_USAGE, place)
    }
    // The message is repeated on standard error, because a script may discard standard output.
    throw new ExitError(`error : ${message}`, INVALID_USAGE, { hints })
  }

  async #flagHint(flag: string, place: Place<G> | undefined): Promise<Hint | undefined> {
    const { flagHint } = await import('./nearest.ts')
    const { globals } = this.#program
    if (place === undefined) return flagHint(flag, {}, { ...globals, ...VERSION_FLAG })
    return flagHint(flag, isGroup(place.node) ? {} : (await place.node.load()).flags, globals)
  }

  #helpHint(place: Place<G> | undefined): string {
    return `For the usage, run "${[this.#program.bin, place?.id ?? [], '--help'].flat().join(' ')}".`
  }

  /** @param place - command or group; absent for the help of the program */
  async #help(status: number, place?: Place<G>): Promise<number> {
    const { helpText } = await import('./help.ts')
    this.#io.stdout.write(await helpText(this.#program, place))
    return status
  }

  async #unknownTopic(name: string, place?: Place<G>, status = UNKNOWN_TOPIC): Promise<never> {
    const { commandHint } = await import('./nearest.ts')
    const hint = await commandHint(name, this.#commandsIn(place), place?.id)
    // With another status, the Go release prints the help instead of a message.
    if (status !== UNKNOWN_TOPIC && hint?.isGuess !== true) await this.#help(status)
    const hasGoMessage = place?.node.isAddition !== true && status === UNKNOWN_TOPIC
    const word = escapeControls(name)
    throw new ExitError(hasGoMessage ? `No help topic for '${word}'` : `error : unknown command '${word}'`, status, {
      hints: this.#topicHints(name, place, hint)
    })
  }

  #topicHints(name: string, place: Place<G> | undefined, hint: Hint | undefined): readonly string[] {
    const general = hint?.text ?? this.#helpHint(place)
    if (place === undefined) return this.#program.wordHints?.get(name) ?? [general]
    const note = isGroup(place.node) && hint?.isGuess !== true ? place.node.note : undefined
    return note === undefined ? [general] : [note, general]
  }

  #commandsIn(place: Place<G> | undefined): readonly CommandNode<G>[] {
    if (place === undefined) return this.#program.commands
    return isGroup(place.node) ? place.node.commands : []
  }
}

function find<G extends FlagMap>(nodes: readonly CommandNode<G>[], name: string, group?: string): Place<G> | undefined {
  const node = findNode(nodes, name)
  return node && { id: idOf(node, group), node }
}

function namesAddition<G extends FlagMap>(
  nodes: readonly CommandNode<G>[],
  [name = '', ...rest]: readonly string[]
): boolean {
  const node = findNode(nodes, name)
  return node !== undefined && (node.isAddition === true || (isGroup(node) && namesAddition(node.commands, rest)))
}

/** True if a command line names a flag that the Go release lacks. The line need not be valid. */
function namesAddedFlag(argv: readonly string[], flags: FlagMap, goFlags: readonly string[] = []): boolean {
  const added = Object.entries(flags).flatMap(([key, flag]) => (goFlags.includes(key) ? [] : flagNames(key, flag)))
  return argv.some((word) => added.includes(/^--?([^=]+)/.exec(word)?.[1] ?? ''))
}

function isHelp(name: string): boolean {
  return name === 'help' || name === 'h'
}
