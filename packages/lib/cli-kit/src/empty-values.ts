/**
 * Refuses empty values. They come from unset variables of scripts, and a command would take them for an omitted filter.
 * The rule covers every flag that the Go release lacks, unless the flag declares what an empty value means.
 */
import { EmptyValueError } from './errors.ts'
import type { FlagMap, GoFlag, ValueForm } from './flags.ts'
import type { Io } from './io.ts'

/** Flags with their parsed values. */
export interface FlagInput {
  readonly declared: FlagMap
  /** First names of the flags that keep the behavior of the Go release. */
  readonly goFlags: readonly string[]
  readonly values: Readonly<Record<string, unknown>>
  /** First names of the flags on the command line. */
  readonly given: ReadonlySet<string>
}

/** The parts of each form that must not be blank, by their names in a message. */
const PARTS: Readonly<Record<ValueForm, (text: string) => (readonly [name: string, text: string])[]>> = {
  list: (text) => text.split(',').map((item) => ['item', item]),
  key: (text) => [['key', text.replace(/=.*/s, '')]],
  pair: (text) => [...PARTS.key(text), ['value', text.slice(text.indexOf('=') + 1)]]
}

/**
 * Checks the flags on the command line, and the environment variables of the others.
 *
 * @throws EmptyValueError for a value that is empty or blank, or has such a part
 */
export function refuseEmptyFlags({ declared, goFlags, values, given }: FlagInput, env: Io['env']): void {
  for (const [name, flag] of Object.entries(declared)) {
    if (goFlags.includes(name)) continue
    if (given.has(name)) checkValue(flag, values[name], `--${name}`, 'omit it')
    else if (flag.env !== undefined && env[flag.env] !== undefined) checkValue(flag, values[name], flag.env, 'unset it')
  }
}

/** @throws EmptyValueError for an argument that is empty or blank */
export function refuseEmptyArguments(argv: readonly string[]): void {
  const index = argv.findIndex(isBlank)
  if (index >= 0) throw new EmptyValueError(`argument ${index + 1} is empty. Give it a value`)
}

function checkValue({ empty, form }: GoFlag, value: unknown, source: string, alternative: string): void {
  // The parsers of numbers, durations and booleans refuse empty text themselves.
  for (const text of [value].flat().filter((each) => typeof each === 'string')) {
    if (text === '' && empty !== undefined) continue
    if (isBlank(text)) throw new EmptyValueError(`${source} is empty. Give it a value, or ${alternative}`)
    const [part] = (form && PARTS[form](text).find(([, each]) => isBlank(each))) ?? []
    if (part !== undefined) throw new EmptyValueError(`${source} has an empty ${part} in ${JSON.stringify(text)}`)
  }
}

function isBlank(text: string): boolean {
  return text.trim() === ''
}
