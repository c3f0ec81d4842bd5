import { parseDuration } from '@ipfs-cluster/api/duration'
import { GoValueError, parseGoBool, parseGoInt, parseGoUint } from '@ipfs-cluster/api/go-values'
import type { ArgInput, BooleanFlag, OptionFlag } from '@oclif/core/interfaces'
import { FlagValueError } from './errors.ts'

type BooleanFlagProps = Omit<BooleanFlag<unknown>, 'parse' | 'default'>
type OptionFlagProps = Omit<OptionFlag<unknown>, 'parse' | 'default' | 'defaultHelp'>
type Letter = NonNullable<BooleanFlagProps['char']>

/** Possible values: a list, or the lines that a command of the program prints. */
export type Choices = readonly string[] | { readonly command: string }

/** Options of all flags. */
export interface FlagOptions {
  /** One line for the help. */
  summary?: string
  /** One-letter name. Short flags cannot be combined: `-qr` is the flag named "qr". */
  char?: Letter
  /** Other long names, e.g. `rmin` for `--replication-min`. */
  aliases?: string[]
  /** Environment variable that provides the value if the flag is not given. */
  env?: string
  hidden?: boolean
}

/**
 * Structure of a value: a `list` with commas, a `pair` as in `KEY=VALUE`, or a `key` with a value that may be empty. No
 * other part may be empty.
 */
export type ValueForm = 'list' | 'pair' | 'key'

/** Rules for empty values. The flags of the Go release are exempt. */
export interface EmptyRules {
  /** Effect of an empty value for the help, such as `removes the policy`. @default an empty value is refused */
  empty?: string
  /** @default the value has no parts */
  form?: ValueForm
}

/** Options of flags with a value. */
export interface ValueFlagOptions<T> extends FlagOptions, EmptyRules {
  default?: T
  /** Values for shell completion, also for each item of a comma-separated list. @default file names */
  choices?: Choices
  /** Placeholder for the value in the help. @default 'value' */
  helpValue?: string
}

/** Parser of a flag value. Throws FlagValueError with the reason of the Go release. */
export interface GoValue<T> {
  /** Value if neither the flag nor its environment variable is given. */
  readonly initial: T
  read(text: string): T
  /** `initial` as text for the help; undefined if the help does not show it. */
  readonly shown: string | undefined
}

/** A flag: oclif's declaration, plus a parser with the rules of the Go release. */
export type GoFlag<T = unknown> = (BooleanFlagProps | OptionFlagProps) & {
  /** The parser of the flag, in the form that oclif calls. */
  parse(input: unknown): Promise<never>
  /** The default as text, for oclif's manifest. */
  defaultHelp?: () => Promise<string | undefined>
  go: GoValue<T>
  choices?: Choices
} & EmptyRules
/** Flags of a command by their first name. */
export type FlagMap = Record<string, GoFlag>
/** Parsed values of a {@link FlagMap}. */
export type FlagValues<F extends FlagMap> = { [K in keyof F]: F[K]['go']['initial'] }

type OclifArg = ArgInput<Record<string, string | undefined>>[string]

/** An argument: oclif's declaration, plus values for shell completion. */
export interface GoArg extends OclifArg {
  choices?: Choices
}
/** Arguments of a command by name, in order. */
export type ArgMap = Record<string, GoArg>
export type ArgValues<A extends ArgMap> = { [K in keyof A]: string | undefined }

/** A boolean flag: `--flag`, `--flag=false`. The next argument is never its value. */
export function bool({
  default: initial = false,
  ...options
}: FlagOptions & { default?: boolean } = {}): GoFlag<boolean> {
  const go: GoValue<boolean> = { initial, shown: initial ? 'true' : undefined, read: reading(parseGoBool) }
  return { ...options, name: '', type: 'boolean', allowNo: false, parse: async (input) => input as never, go }
}

/** A string; the last occurrence counts. */
export function string(options: ValueFlagOptions<string> = {}): GoFlag<string> {
  const initial = options.default ?? ''
  const shown = initial === '' ? undefined : JSON.stringify(initial)
  return valueFlag(options, { initial, shown, read: (text) => text })
}

/** A list of strings, one per occurrence of the flag. Commas do not separate items. */
export function strings(options: FlagOptions & EmptyRules & { choices?: Choices } = {}): GoFlag<string[]> {
  const parse = async (input: unknown): Promise<never> => input as never
  const go: GoValue<string[]> = { initial: [], shown: undefined, read: (text) => [text] }
  return { ...options, name: '', type: 'option', input: [], multiple: true, multipleNonGreedy: true, parse, go }
}

/** An integer, also in the forms of Go literals: `0x5`, `0b1`, `0o7`, `1_000`. */
export function int(options: ValueFlagOptions<number> = {}): GoFlag<number> {
  const initial = options.default ?? 0
  return valueFlag(options, { initial, shown: String(initial), read: reading(parseGoInt) })
}

/** An integer that is not negative. */
export function uint(options: ValueFlagOptions<number> = {}): GoFlag<number> {
  const initial = options.default ?? 0
  return valueFlag(options, { initial, shown: String(initial), read: reading(parseGoUint) })
}

/** A duration such as `1h30m` or `2d`, in milliseconds. */
export function duration({
  default: shown = '0s',
  ...options
}: FlagOptions & { default?: string; helpValue?: string } = {}): GoFlag<number> {
  return valueFlag(options, { initial: parseDuration(shown), shown, read: reading(parseDuration) })
}

/** Gives flags a section of their own in the help. The sections keep the order of their declaration. */
export function helpGroup<F extends FlagMap>(title: string, flags: F): F {
  return Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, { ...flag, helpGroup: title }])) as F
}

/** A positional argument. Never read from standard input. */
export function arg(options: { description?: string; required?: boolean; choices?: Choices } = {}): GoArg {
  return { ...options, name: '', input: [], ignoreStdin: true, parse: async (input) => input }
}

function valueFlag<T>({ default: _, ...options }: ValueFlagOptions<T>, go: GoValue<T>): GoFlag<T> {
  const parse = async (input: unknown): Promise<never> => go.read(String(input)) as never
  return { ...options, name: '', type: 'option', input: [], parse, defaultHelp: async () => go.shown, go }
}

/** Wraps a parser, and converts its errors to the errors of Go's flag package. */
function reading<T>(parse: (text: string) => T): (text: string) => T {
  return (text) => {
    try {
      return parse(text)
    } catch (err) {
      throw new FlagValueError(err instanceof GoValueError && err.outOfRange ? 'value out of range' : 'parse error')
    }
  }
}
