import { parse } from '@oclif/core/parser'
import type { Flag } from '@oclif/core/interfaces'
import { fallbackValue, isList, normalizeGo } from '../parse.ts'
import type { ArgMap, FlagMap, GoFlag } from '../flags.ts'
import type { Parsed, ParseOptions } from '../parse.ts'

/**
 * Parses a command line with oclif, after normalizing Go's flag syntax.
 *
 * @throws UsageError if the command line is invalid, with Go's message
 * @throws HelpRequest for `--help` and `-h`
 */
export async function parseGo<F extends FlagMap, A extends ArgMap>(
  argv: readonly string[],
  declared: { flags: F; args: A },
  options: ParseOptions
): Promise<Parsed<F, A>> {
  const { flags, positional } = normalizeGo(argv, declared.flags, options)
  // The second equals sign belongs to the value: oclif refuses values that look like a flag.
  const words = [...flags].flatMap(([name, texts]) => texts.map((text) => `--${name}==${text}`))
  // oclif gets only the declared arguments, because it refuses others.
  const named = positional.slice(0, Object.keys(declared.args).length)
  const parsed = await parse([...words, '--', ...named], {
    flags: mapValues(declared.flags, (flag, name) => oclifFlag(flag, () => fallbackValue(name, flag, options))),
    // Commands report missing arguments themselves, with the messages of the Go release.
    args: mapValues(declared.args, (each) => ({ ...each, required: false }))
  })
  return {
    flags: parsed.flags as Parsed<F, A>['flags'],
    args: parsed.args as Parsed<F, A>['args'],
    argv: [...positional],
    given: new Set(flags.keys())
  }
}

/** Declares a flag to oclif's parser, which gets all values, also of booleans, as `=VALUE`. */
function oclifFlag(flag: GoFlag, fallback: () => unknown): Flag<unknown> {
  const multiple = isList(flag)
  return {
    name: '',
    type: 'option',
    input: [],
    multiple,
    multipleNonGreedy: true,
    parse: async (word: string) => (multiple ? word.slice(1) : flag.go.read(word.slice(1))) ?? undefined,
    default: async () => fallback()
  }
}

function mapValues<T, U>(object: Readonly<Record<string, T>>, map: (value: T, key: string) => U): Record<string, U> {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value, key)]))
}
