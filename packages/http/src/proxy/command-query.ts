import { ClusterError, parseQuery, quote } from '@ipfs-cluster/api'
import type { QueryParams } from '@ipfs-cluster/api'
import type { OptionRule, OptionRules } from './options.ts'

/**
 * The query of a command, read as Kubo does. Maps the long names of options to their values; booleans are `true` or
 * `false`.
 */
export class CommandQuery extends Map<string, string> implements QueryParams {
  /** Values of `arg`, in order. */
  readonly args: string[] = []
  /** Names of options that have no rule. */
  readonly unknown: string[] = []
  readonly undecodable = new Set<string>()

  /**
   * @param target - target of the request line
   * @throws ClusterError `ERR_BAD_REQUEST` for an option that is malformed or refused
   */
  constructor(target: string, rules: OptionRules) {
    super()
    const mark = target.indexOf('?')
    for (const pair of mark < 0 ? [] : target.slice(mark + 1).split('&')) if (pair !== '') this.#read(pair, rules)
    const encoding = this.get('encoding') ?? 'json'
    if (encoding !== 'json') throw unsupported('encoding', `use json instead of ${quote(encoding)}`)
  }

  bool(name: string): boolean | undefined {
    return this.has(name) ? this.get(name) === 'true' : undefined
  }

  string(name: string): string | undefined {
    return this.get(name)
  }

  #read(pair: string, rules: OptionRules): void {
    const parsed = parseQuery(pair)
    const [entry] = parsed
    if (entry === undefined) {
      throw badRequest(`malformed parameter ${quote(pair.replace(/=.*/, ''))}: percent-encode ";" and "%" in its value`)
    }
    const [key, text] = entry
    if (key === 'arg') return void this.args.push(text)
    const [name, rule] = findRule(key, rules)
    if (rule === undefined) this.unknown.push(name)
    else if (rule.type === 'list') return
    const value = rule === undefined ? text : readValue(name, text, rule)
    const previous = this.get(name) ?? value
    if (rule !== undefined && previous !== value) {
      throw badRequest(`expected key ${name} to have only a single value, received [${previous} ${value}]`)
    }
    this.set(name, previous)
    if (parsed.undecodable?.has(key) === true) this.undecodable.add(name)
  }
}

/** Parses a boolean as Kubo does: an option without a value is true. @returns undefined if it is malformed */
export function parseKuboBool(text: string): boolean | undefined {
  if (/^(?:1|t|true)?$/i.test(text)) return true
  return /^(?:0|f|false)$/i.test(text) ? false : undefined
}

function findRule(key: string, rules: OptionRules): [name: string, rule: OptionRule | undefined] {
  if (Object.hasOwn(rules, key)) return [key, rules[key]]
  if (key.startsWith('meta-')) return [key, rules['meta-<key>']]
  return Object.entries(rules).find(([, { alias }]) => alias === key) ?? [key, undefined]
}

function readValue(name: string, text: string, { type, handling, advice = '' }: OptionRule): string {
  const value = type === 'bool' ? parseKuboBool(text) : text
  if (value === undefined) {
    throw badRequest(`could not convert value ${quote(text)} to type "bool" (for option "-${name}")`)
  }
  if (handling === 'refused' && value !== false) throw unsupported(name, advice)
  return type === 'int' ? toDecimal(text) : String(value)
}

/** Kubo reads integers as Go literals, so `mode=0644` is octal. Other text is left for the command to validate. */
function toDecimal(text: string): string {
  return /^0(?:o?[0-7]+|x[\da-f]+|b[01]+)$/i.test(text) ? String(BigInt(text.replace(/^0(?=\d)/, '0o'))) : text
}

function unsupported(name: string, advice: string): ClusterError {
  // Clients may match the message of the Go release.
  if (name === 'only-hash') return badRequest('only-hash is not supported when adding to cluster')
  return badRequest(`option ${quote(name)} is not supported by the cluster: ${advice}`)
}

function badRequest(message: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', message)
}
