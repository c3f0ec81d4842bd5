import type { JsonValue } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { ConfigError } from './errors.ts'
import { eachOption, envName } from './schema/option.ts'
import type { Option, Options, Section, Values } from './schema/option.ts'
import { readSection } from './schema/read.ts'
import { SECRET_KEY } from './redact.ts'
import { writeSection } from './schema/write.ts'

/** Environment variables. Functions take them as a parameter, so that tests can pass their own. */
export type Environment = Readonly<Record<string, string | undefined>>

/** Abbreviations that are in capitals in the names of Go fields. */
const CAPITALS = new Set(['id', 'http', 'https', 'ssl', 'cors', 'ttl', 'mdns', 'ipfs', 'gc', 'wal'])

/**
 * Applies environment variables to a section. As in the Go release, a variable replaces the value in the file and is
 * parsed by the same rules; an empty variable counts as a value.
 *
 * @throws ConfigError if a variable has an invalid value
 */
export function overrideFromEnv<O extends Options>(
  section: Section<O>,
  config: Values<O>,
  env: Environment
): Values<O> {
  const overrides = [...eachOption(section.options)].flatMap(([path, option]) => {
    const name = envName(section.env, path)
    const text = env[name]
    return text === undefined ? [] : [{ path, name, value: readVariable(name, text, path, option) }]
  })
  if (overrides.length === 0) return config
  const json: MutableObject = { ...writeSection(section, config) }
  for (const { path, value } of overrides) setAt(json, path, value)
  try {
    return readSection(section, json)
  } catch (err) {
    throw pointToVariable(err, section, overrides)
  }
}

/** Environment variables of a section with their options. */
export function* variablesOf(section: Section): Generator<{ name: string; path: string[]; option: Option }> {
  for (const [path, option] of eachOption(section.options)) yield { name: envName(section.env, path), path, option }
}

interface MutableObject {
  [key: string]: JsonValue | MutableObject
}

function readVariable(name: string, text: string, path: readonly string[], option: Option): JsonValue {
  const { go, allowed, isChoice = false } = option.kind
  // The default would replace the choice in the file, which would put a private node on the public network.
  if (text === '' && isChoice && option.absent !== 'zero')
    throw new ConfigError(`${name} is empty. Give it a value, or unset it`, { path: [name], allowed })
  try {
    return go.fromEnv(text)
  } catch (err) {
    const shown = option.hidden === true || SECRET_KEY.test(text) ? '...' : text
    // The error message of the parser quotes a part of the value, so it is removed for a hidden option.
    const details = option.hidden === true ? messageOf(err).replace(/".*"/s, '"..."') : messageOf(err)
    const message =
      `envconfig.Process: assigning ${name} to ${goName(path.at(-1) ?? '')}: ` +
      `converting '${shown}' to type ${go.name}. details: ${details}`
    const advice =
      option.hidden === true
        ? `${allowed}, as USER:PASSWORD,USER:PASSWORD; set a password with ":" or "," in service.json`
        : allowed
    throw new ConfigError(message, { path: [name], found: `'${shown}'`, allowed: advice })
  }
}

/** Changes the location of an error from the file to the variable that caused it. */
function pointToVariable(
  err: unknown,
  { key }: Section,
  overrides: readonly { path: string[]; name: string }[]
): unknown {
  if (!(err instanceof ConfigError)) return err
  const fault = err.fault.path.join('.')
  const variable = overrides.find(({ path }) => [key, ...path].join('.') === fault) ?? overrides[0]
  if (variable === undefined) return err
  return new ConfigError(err.message, { ...err.fault, path: [variable.name] }, { cause: err })
}

function setAt(object: MutableObject, path: readonly string[], value: JsonValue): void {
  const [key = '', ...rest] = path
  if (rest.length === 0) object[key] = value
  else setAt((object[key] ??= {}) as MutableObject, rest, value)
}

/** Name of the Go field of a key, for error messages. */
function goName(key: string): string {
  return key
    .split('_')
    .map((word) => (CAPITALS.has(word) ? word.toUpperCase() : word.charAt(0).toUpperCase() + word.slice(1)))
    .join('')
}
