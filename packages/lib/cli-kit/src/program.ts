import type { Command, Config } from '@oclif/core'
import type { FlagInput } from './empty-values.ts'
import type { ArgMap, FlagMap, FlagValues } from './flags.ts'
import type { Io } from './io.ts'
import type { FlagDefaults } from './parse.ts'

/** Context of a command: its program and the standard streams. */
export interface CommandContext<G extends FlagMap = FlagMap> extends Io {
  /** Name of the program. */
  readonly bin: string
  readonly version: string
  /** All commands of the program. */
  readonly commands: readonly CommandNode<G>[]
  /** Values of the global options. */
  readonly globals: FlagValues<G>
  /** First names of the global options that are on the command line. */
  readonly given: ReadonlySet<string>
}

/** A command class. */
export interface CommandClass<G extends FlagMap = FlagMap> {
  readonly summary: string
  readonly description: string | undefined
  readonly details: string | undefined
  readonly usage: string | undefined
  readonly flags: FlagMap
  readonly args: ArgMap
  readonly hidden: boolean
  readonly strict: boolean
  new (
    argv: string[],
    config: Config & {
      readonly context: CommandContext<G>
      readonly isAddition: boolean
      readonly goFlags: readonly string[]
      readonly globalInput: FlagInput
    }
  ): Pick<Command, 'run'>
}

/** Names of a command or group. */
interface Named {
  readonly name: string
  /** Names of earlier releases, which work but are not shown in the help. */
  readonly hiddenAliases?: readonly string[]
  /**
   * True if the Go release lacks this command. Such a command rejects surplus arguments, and reports an invalid command
   * line like any other error.
   */
  readonly isAddition?: boolean
}

/** A command, which is loaded on demand. */
export interface Leaf<G extends FlagMap = FlagMap> extends Named {
  /**
   * The flags that this command accepts in the Go release, by their first names. Other flags refuse empty values.
   *
   * @default none
   */
  readonly goFlags?: readonly string[]
  load(): Promise<CommandClass<G>>
}

/** A group of commands. */
export interface Group<G extends FlagMap = FlagMap> extends Named {
  readonly summary: string
  /** Corrects a likely misunderstanding of the name. Printed in the help, and for an unknown command of the group. */
  readonly note?: string
  readonly commands: readonly CommandNode<G>[]
  /** Runs before any command of the group. */
  before?(context: CommandContext<G>): Promise<void>
}

export type CommandNode<G extends FlagMap = FlagMap> = Leaf<G> | Group<G>

/** A program with its global options and its tree of commands. */
export interface Program<G extends FlagMap = FlagMap> {
  /** True to escape line breaks in each ExitError, so that a quoted argument cannot forge a line. */
  readonly hasOneLineErrors?: boolean
  readonly bin: string
  readonly version: string
  readonly summary: string
  readonly description: string
  /**
   * Usage after the global options.
   *
   * @default command [command options] [arguments...]
   */
  readonly usage?: string
  /** Options of all commands. Their long names work in any position. */
  readonly globals: G
  /** The global options of the Go release, by their first names. Others refuse empty values. @default none */
  readonly goGlobals?: readonly string[]
  readonly commands: readonly CommandNode<G>[]
  /** Names of the visible commands by task, as the help lists them. @default one list in the order of `commands` */
  readonly sections?: Readonly<Record<string, readonly string[]>>
  /** Hints for words that users expect to be top-level commands. They replace the suggestions by spelling. */
  readonly wordHints?: ReadonlyMap<string, readonly string[]>
  readonly exits: {
    /** Exit status if no command is given, after printing the help. */
    readonly noCommand: number
    /**
     * For an unknown command: `message` prints a message and exits with 3; a number prints the help and is the exit
     * status.
     */
    readonly unknownCommand: 'message' | number
  }
  /**
   * Returns user-defined defaults of the global options, by their first names.
   */
  defaults?(io: Io): FlagDefaults | Promise<FlagDefaults>
  /** Runs before any command; a number ends the program with that status. */
  before?(context: CommandContext<G>): Promise<number | void>
}

/** True if the node is a group of commands. */
export function isGroup<G extends FlagMap>(node: CommandNode<G>): node is Group<G> {
  return 'commands' in node
}

/** Finds a command or group by its name or an alias. */
export function findNode<G extends FlagMap>(
  nodes: readonly CommandNode<G>[],
  name: string
): CommandNode<G> | undefined {
  return nodes.find((node) => node.name === name || node.hiddenAliases?.includes(name) === true)
}

/**
 * ID of a command or group: the names of the groups that contain it and its own, separated by spaces.
 *
 * @param group - ID of the group that contains it; absent at the top level
 */
export function idOf({ name }: Pick<CommandNode, 'name'>, group?: string): string {
  return group === undefined ? name : `${group} ${name}`
}

/**
 * All groups and commands with their IDs, each group before its commands.
 *
 * @param group - ID of the group that contains the nodes; absent at the top level
 */
export function* walk<G extends FlagMap>(
  nodes: readonly CommandNode<G>[],
  group?: string
): Generator<[id: string, node: CommandNode<G>]> {
  for (const node of nodes) {
    const id = idOf(node, group)
    yield [id, node]
    if (isGroup(node)) yield* walk(node.commands, id)
  }
}
