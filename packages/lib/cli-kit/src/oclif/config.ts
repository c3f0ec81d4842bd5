import type { Command } from '@oclif/core'
import { Config } from '@oclif/core/config'
import type { FlagInput } from '../empty-values.ts'
import type { FlagMap } from '../flags.ts'
import type { CommandClass, CommandContext, Leaf, Program } from '../program.ts'

/**
 * oclif's configuration of a program whose commands are part of its bundle.
 *
 * oclif's own `load()` is not called: it searches the disk for commands, and it fails for a user without an entry in
 * `/etc/passwd`, as in many containers, since it looks up the user's shell.
 */
export class ProgramConfig<G extends FlagMap = FlagMap> extends Config {
  /** Context of the command that is run. */
  readonly context: CommandContext<G>
  /** True if the Go release lacks the command that is run. */
  readonly isAddition: boolean
  /** See `Leaf.goFlags`. */
  readonly goFlags: readonly string[]
  /** The global options of the program, with their values. */
  readonly globalInput: FlagInput

  constructor(
    program: Program<G>,
    context: CommandContext<G>,
    { isAddition = false, goFlags = [] }: Pick<Leaf<G>, 'isAddition' | 'goFlags'>
  ) {
    super({ root: '' })
    const { bin, version, summary, description, globals, goGlobals = [] } = program
    this.context = context
    this.isAddition = isAddition
    this.goFlags = goFlags
    this.globalInput = { declared: globals, goFlags: goGlobals, values: context.globals, given: context.given }
    this.name = bin
    this.bin = bin
    this.version = version
    this.pjson = { name: bin, version, description: summary, oclif: { bin, description } }
  }
}

/** Usage with the names of the command before its arguments, as oclif expects it. */
export function oclifUsage(id: string, usage: string | undefined): string | undefined {
  return usage === undefined ? undefined : `${id} ${usage}`
}

/** Describes a command to oclif, in the form of its manifest. */
export function loadable<G extends FlagMap>(id: string, command: CommandClass<G>): Command.Loadable {
  const { summary, description, usage, hidden, flags, args } = command
  return {
    id,
    summary,
    description,
    usage: oclifUsage(id, usage),
    hidden,
    flags,
    args,
    aliases: [],
    hiddenAliases: [],
    load: async () => command as unknown as Command.Class
  }
}
