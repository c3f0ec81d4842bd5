import { goQuote } from '@ipfs-cluster/api/go-values'
import { ExitError, FlagValueError, HelpRequest, UnknownFlagError, UsageError } from './errors.ts'
import { bool } from './flags.ts'
import type { ArgMap, ArgValues, FlagMap, FlagValues, GoFlag } from './flags.ts'

/** A parsed command line, with the same keys as the result of oclif's parser. */
export interface Parsed<F extends FlagMap = FlagMap, A extends ArgMap = ArgMap> {
  flags: FlagValues<F>
  /** Positional arguments by name; undefined if not given. */
  args: ArgValues<A>
  /** All positional arguments, named or not. */
  argv: string[]
  /** First names of the flags on the command line. */
  given: ReadonlySet<string>
}

/** User-defined defaults of flags, and their source for error messages. */
export interface FlagDefaults {
  readonly texts: Readonly<Record<string, string>>
  readonly source: string
}

export interface ParseOptions {
  env: Readonly<Record<string, string | undefined>>
  /** Allow flags after positional arguments, as for the flags of a command, but not for global ones. */
  interspersed: boolean
  /** Values of flags that are neither on the command line nor in the environment. */
  defaults?: FlagDefaults
}

/** A command line without Go's syntax. */
export interface NormalizedLine {
  /** Valid values of the given flags by their first names, in order. A boolean without a value has `true`. */
  readonly flags: ReadonlyMap<string, readonly string[]>
  readonly positional: readonly string[]
}

interface State {
  readonly byName: ReadonlyMap<string, Named>
  readonly flags: Map<string, string[]>
  /** All flag names on the command line. */
  readonly used: Set<string>
}

interface Named {
  key: string
  flag: GoFlag
}

/**
 * Normalizes Go's flag syntax: one or two dashes for every name, `-f v` or `-f=v`, no separate values for booleans, no
 * combined short flags, `--` ends the flags, the last occurrence counts.
 *
 * An unknown flag is an error at any position. The Go programs treat it as an argument if it follows one, and so run a
 * command without an option that the user relies on.
 *
 * @throws UsageError with Go's message for the first error in the line
 * @throws ExitError for a flag with a typographic dash
 * @throws HelpRequest for `--help` and `-h`
 */
export function normalizeGo(
  argv: readonly string[],
  flags: FlagMap,
  { interspersed }: Pick<ParseOptions, 'interspersed'>
): NormalizedLine {
  const state: State = { byName: nameTable(flags), flags: new Map(), used: new Set() }
  const positional: string[] = []
  for (let i = 0; i < argv.length; i++) {
    const word = argv[i] ?? ''
    if (word === '--') {
      positional.push(...argv.slice(i + 1))
      break
    }
    // Word processors and chat programs replace "--" by such a dash.
    if (/^[–—][a-z]/.test(word) && state.byName.has(flagName(`-${word.slice(1)}`)))
      throw new ExitError(`error : ${word} starts with a typographic dash. Write --${word.slice(1)}`)
    if (!isFlag(word)) {
      if (!interspersed) {
        positional.push(...argv.slice(i))
        break
      }
      positional.push(word)
      continue
    }
    if (positional.length > 0 && !state.byName.has(flagName(word))) throw new UnknownFlagError(flagName(word), true)
    if (readFlag(state, word, argv[i + 1])) i++
  }
  refuseTwoForms(flags, state.used)
  if (!('help' in flags)) {
    const [help] = state.flags.get('help') ?? []
    if (help !== undefined && HELP.flag.go.read(help) === true) throw new HelpRequest()
    state.flags.delete('help')
  }
  return { flags: state.flags, positional }
}

/**
 * Value of a flag that is not on the command line, taken from the environment, the user's defaults, or the declaration.
 *
 * @throws UsageError if the value is invalid
 */
export function fallbackValue(key: string, flag: GoFlag, { env, defaults }: ParseOptions): unknown {
  const text = flag.env === undefined ? undefined : env[flag.env]
  if (text !== undefined) return readFrom(flag, text, String(flag.env))
  const preset = defaults?.texts[key]
  return preset === undefined ? flag.go.initial : readFrom(flag, preset, `${key} in ${defaults?.source}`)
}

/** All names of a flag, the first name first. */
export function flagNames(key: string, flag: FlagNames): string[] {
  return [key, ...(flag.aliases ?? []), ...(flag.char === undefined ? [] : [flag.char])]
}

type FlagNames = Pick<GoFlag, 'aliases' | 'char'>

const HELP: Named = { key: 'help', flag: bool() }

function nameTable(flags: FlagMap): Map<string, Named> {
  const table = new Map<string, Named>([
    ['help', HELP],
    ['h', HELP]
  ])
  for (const [key, flag] of Object.entries(flags)) {
    for (const name of flagNames(key, flag)) table.set(name, { key, flag })
  }
  return table
}

/** True if a word has the syntax of a flag. */
export function isFlag(word: string): boolean {
  return word.length > 1 && word.startsWith('-')
}

/** Name of the flag in a word, without the dashes and the value. */
export function flagName(word: string): string {
  const name = word.slice(word.startsWith('--') ? 2 : 1)
  const equals = name.indexOf('=')
  return equals === -1 ? name : name.slice(0, equals)
}

/** @returns true if the next argument was the flag's value */
function readFlag(state: State, word: string, next: string | undefined): boolean {
  const name = flagName(word)
  if (name === '' || name.startsWith('-') || name.startsWith('=')) throw new UsageError(`bad flag syntax: ${word}`)
  const named = state.byName.get(name)
  if (named === undefined) throw new UnknownFlagError(name)
  state.used.add(name)
  const equals = word.indexOf('=')
  if (equals !== -1) {
    addValue(state, named, name, word.slice(equals + 1))
    return false
  }
  if (named.flag.type === 'boolean') {
    addValue(state, named, name, 'true')
    return false
  }
  if (next === undefined) throw new UsageError(`flag needs an argument: -${name}`)
  addValue(state, named, name, next)
  return true
}

function addValue({ flags }: State, { key, flag }: Named, name: string, text: string): void {
  try {
    flag.go.read(text)
  } catch (err) {
    if (!(err instanceof FlagValueError)) throw err
    throw new UsageError(
      flag.type === 'boolean'
        ? `invalid boolean value ${goQuote(text)} for -${name}: ${err.message}`
        : `invalid value ${goQuote(text)} for flag -${name}: ${err.message}`
    )
  }
  flags.set(key, isList(flag) ? [...(flags.get(key) ?? []), text] : [text])
}

/** True if each occurrence of the flag adds an item. */
export function isList(flag: GoFlag): boolean {
  return flag.type === 'option' && flag.multiple === true
}

function refuseTwoForms(flags: FlagMap, used: ReadonlySet<string>): void {
  for (const [key, flag] of Object.entries(flags)) {
    const [first, second] = flagNames(key, flag).filter((name) => used.has(name))
    if (second !== undefined) throw new UsageError(`Cannot use two forms of the same flag: ${second} ${first}`, true)
  }
}

function readFrom(flag: GoFlag, text: string, source: string): unknown {
  try {
    return flag.go.read(text)
  } catch (err) {
    if (!(err instanceof FlagValueError)) throw err
    throw new UsageError(`could not parse ${text} as value of ${source}: ${err.message}`)
  }
}
