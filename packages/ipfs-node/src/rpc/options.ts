import { KuboError } from '../errors.ts'
import { unsupported } from './unsupported.ts'

export type OptionType = 'bool' | 'int' | 'string'

/**
 * Types of the options of a command, by name. An alias maps to the full name, as in `{ r: '=recursive' }`. An option
 * with `refused`, which gives the cause and the next step, may only be false.
 */
export type OptionSpecs = Record<string, OptionType | `=${string}` | { refused: string }>

const TRUE = /^(?:1|t|true)?$/i
const FALSE = /^(?:0|f|false)$/i

/** Parsed options of a request. Unknown options are ignored, as in Kubo. */
export class Options {
  /** Error for the first option that the node refuses. */
  readonly refusal: KuboError | undefined
  readonly #values = new Map<string, boolean | number | string>()

  /** @throws KuboError with Kubo's message if a value is invalid */
  constructor(query: URLSearchParams, specs: OptionSpecs) {
    for (const key of new Set(query.keys())) {
      const spec = Object.hasOwn(specs, key) ? specs[key] : undefined
      if (spec === undefined) continue
      if (typeof spec === 'object') {
        if (!query.getAll(key).every((text) => FALSE.test(text))) this.refusal ??= unsupported(`--${key}`, spec.refused)
        continue
      }
      const name = spec.startsWith('=') ? spec.slice(1) : key
      const type = (spec.startsWith('=') ? specs[name] : spec) as OptionType
      const values = query.getAll(key)
      if (values.length > 1) {
        throw badRequest(`expected key ${name} to have only a single value, received [${values.join(' ')}]`)
      }
      if (this.#values.has(name)) throw badRequest(`duplicate command options were provided ("${key}" and "${name}")`)
      this.#values.set(name, parse(name, values[0] ?? '', type))
    }
  }

  has(name: string): boolean {
    return this.#values.has(name)
  }

  bool(name: string): boolean | undefined {
    return this.#values.get(name) as boolean | undefined
  }

  int(name: string): number | undefined {
    return this.#values.get(name) as number | undefined
  }

  /** Value of an option of any type as text; empty if it is absent. */
  text(name: string): string {
    return String(this.#values.get(name) ?? '')
  }

  string(name: string): string | undefined {
    return this.#values.get(name) as string | undefined
  }
}

function parse(name: string, text: string, type: OptionType): boolean | number | string {
  if (type === 'string') return text
  if (type === 'bool' && (TRUE.test(text) || FALSE.test(text))) return TRUE.test(text)
  // Kubo reads integers as Go literals, so `mode=0644` is octal.
  if (type === 'int' && /^0(?:o?[0-7]+|x[\da-f]+|b[01]+)$/i.test(text)) return Number(text.replace(/^0(?=\d)/, '0o'))
  if (type === 'int' && /^[+-]?\d+$/.test(text)) return Number(text)
  const value = text === '' ? 'empty value' : `value ${JSON.stringify(text)}`
  throw badRequest(`could not convert ${value} to type "${type}" (for option "-${name}")`)
}

function badRequest(message: string): KuboError {
  return new KuboError(message, { rpcCode: 1 })
}
