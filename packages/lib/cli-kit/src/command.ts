import { Command } from '@oclif/core/command'
import type { Config } from '@oclif/core/config'
import type { LoadOptions } from '@oclif/core/interfaces'
import { refuseEmptyArguments, refuseEmptyFlags } from './empty-values.ts'
import type { FlagInput } from './empty-values.ts'
import { UsageError } from './errors.ts'
import type { ArgMap, FlagMap } from './flags.ts'
import { planProgress } from './live-line.ts'
import { ProgramConfig } from './oclif/config.ts'
import { parseGo } from './oclif/parse.ts'
import type { Parsed } from './parse.ts'
import type { CommandContext } from './program.ts'

/**
 * Base class of commands: an oclif `Command` that accepts Go's flag syntax.
 *
 * @example
 * class PinRemove extends GoCommand {
 *   static override summary = 'Unpin an item from the cluster'
 *   static override args = { cid: arg({ required: true }) }
 *   static override flags = { wait: bool({ char: 'w', summary: 'Wait until it is unpinned' }) }
 *
 *   async run(): Promise<void> {
 *     const { args, flags } = this.input(PinRemove)
 *   }
 * }
 */
export abstract class GoCommand<G extends FlagMap = FlagMap> extends Command {
  /** One line for the list of commands. */
  static override summary: string = ''
  /** Further paragraphs of the description, which the help prints after the flags. */
  static details: string | undefined = undefined
  /** Arguments in the usage line, such as `<CID|Path>`. @default derived from `args` */
  static override usage: string | undefined = undefined
  static override flags: FlagMap = {}
  static override args: ArgMap = {}
  static override hidden: boolean = false
  /** False if the command takes any number of arguments. */
  static override strict: boolean = true
  /** True if the additional arguments of the command are files or names, which may equal the name of a flag. */
  static takesNames: boolean = false

  readonly context: CommandContext<G>
  /** True if the Go release lacks this command. */
  protected readonly isAddition: boolean
  readonly #goFlags: readonly string[]
  readonly #globalInput: FlagInput
  #input: Parsed | undefined

  constructor(argv: string[], config: ProgramConfig<G>) {
    super(argv, config)
    this.context = config.context
    this.isAddition = config.isAddition
    this.#goFlags = config.goFlags
    this.#globalInput = config.globalInput
  }

  /**
   * True if the command line contains a command or a flag that the Go release lacks. No script for that release depends
   * on such a command line.
   */
  protected get usesAddition(): boolean {
    return this.isAddition || [...(this.#input?.given ?? [])].some((name) => !this.#goFlags.includes(name))
  }

  /**
   * Runs the life cycle of the command. Unlike the inherited method, it does not reload the configuration from disk.
   *
   * @throws TypeError unless it is called by `runProgram`
   */
  static override async run<T extends Command>(
    this: new (argv: string[], config: Config) => T,
    argv: string[] = [],
    config?: LoadOptions
  ): Promise<ReturnType<T['run']>> {
    if (!(config instanceof ProgramConfig)) throw new TypeError('run this command with runProgram')
    const command: Command = new this(argv, config)
    return (await (command as GoCommand)._run<unknown>()) as never
  }

  /** Runs the command. Resolves with the exit status; undefined means 0. */
  abstract override run(): Promise<number | void>

  /** @throws UsageError, HelpRequest */
  protected override async init(): Promise<void> {
    await super.init()
    const declared = this.constructor as typeof GoCommand
    this.#input = await parseGo(this.argv, declared, { env: this.context.env, interspersed: true })
    this.parsed = true
    planProgress(this.context.stderr, { ...this.context.globals, ...this.#input.flags })
    this.#refuseEmptyValues(declared.flags ?? {}, this.#input)
    const surplus = declared.takesNames ? [] : this.#input.argv.slice(Object.keys(declared.args).length)
    const flags = new Map(Object.keys(declared.flags ?? {}).map((name) => [lettersOf(name), name]))
    // In a list of arguments, the first is no different from the others, so all are checked.
    for (const text of surplus.length > 0 && !declared.strict ? this.#input.argv : surplus) {
      const name = flags.get(lettersOf(text))
      if (name !== undefined)
        throw new UsageError(`unexpected argument ${JSON.stringify(text)}. Use --${name} as a flag`)
    }
    // Only added commands refuse surplus arguments. The commands of the Go release ignore them, and existing scripts
    // may pass some.
    if (surplus.length > 0 && declared.strict && this.isAddition)
      throw new UsageError(`unexpected argument ${JSON.stringify(surplus[0])}`)
  }

  #refuseEmptyValues(declared: FlagMap, { flags: values, given, argv }: Parsed): void {
    const { env } = this.context
    refuseEmptyFlags(this.#globalInput, env)
    refuseEmptyFlags({ declared, goFlags: this.#goFlags, values, given }, env)
    if (this.usesAddition) refuseEmptyArguments(argv)
  }

  /** Leaves the error to `runProgram`. The inherited method would set `process.exitCode`, even for `--help`. */
  protected override async catch(err: Error): Promise<never> {
    throw err
  }

  /**
   * The parsed command line.
   *
   * @param _declared - class of the command, whose declarations give the types
   */
  protected input<F extends FlagMap, A extends ArgMap>(_declared: { flags: F; args: A }): Parsed<F, A> {
    return this.#input as Parsed<F, A>
  }
}

/** A word without its dashes, which are easily forgotten. */
function lettersOf(word: string): string {
  return word.toLowerCase().replaceAll(/[-_]/g, '')
}
