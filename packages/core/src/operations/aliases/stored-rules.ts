import { RETENTION_RULES } from '@ipfs-cluster/api'
import type { AliasRules } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { ALIAS_RULES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'

const NUMERIC_RULES = [...RETENTION_RULES, 'maxAge'] as const
const RULES = [...NUMERIC_RULES, 'encrypt'] as const

type Rule = (typeof RULES)[number]

/**
 * The rules of the aliases, kept in memory. Each value is stored in its own record, and a rule that is off needs no
 * record, so the highest of concurrent values wins. Aliases are identified by their full names.
 */
export class StoredRules {
  readonly #records: Records
  readonly #onChange: (alias: string) => void
  /** The stored values, by `ALIAS:RULE`. */
  readonly #values = new Map<string, Set<number>>()
  /** The IDs of the records whose rules this release does not recognize. */
  readonly #unknown = new Set<string>()
  /** The records that changed during loading. They are newer than the values that {@link start} reads. */
  #early: Set<string> | undefined = new Set()

  constructor(records: Records, onChange: (alias: string) => void) {
    this.#records = records
    this.#onChange = onChange
    records.events.on('change', ({ key, after }) => {
      const id = ALIAS_RULES.idOf(key)
      if (id === undefined) return
      this.#early?.add(id)
      this.#store(id, ALIAS_RULES.decode(key, after) !== undefined)
    })
  }

  async start(): Promise<void> {
    for await (const batch of this.#records.list(ALIAS_RULES))
      for (const [id] of batch) if (this.#early?.has(id) !== true) this.#store(id, true)
    this.#early = undefined
  }

  of(alias: string): Partial<AliasRules> {
    const rules: Partial<AliasRules> = this.#value(alias, 'encrypt') > 0 ? { encrypt: true } : {}
    for (const rule of NUMERIC_RULES) if (this.#value(alias, rule) > 0) rules[rule] = this.#value(alias, rule)
    return rules
  }

  /** True if an alias has a rule from a newer release, which may keep any of its versions. */
  hasUnknown(alias: string): boolean {
    return this.#unknown
      .values()
      .some((id) => id.startsWith(`${alias}:`) && id.split(':').length === alias.split(':').length + 2)
  }

  /** Writes only the rules that differ, so that a job which repeats its flags cannot undo a concurrent change. */
  set(alias: string, rules: { readonly [R in Rule]?: AliasRules[R] | undefined }): Change[] {
    return RULES.flatMap((rule) => {
      const value = Number(rules[rule] ?? this.#value(alias, rule))
      return value === this.#value(alias, rule) ? [] : this.#changes(alias, rule, value)
    })
  }

  /** Writes every rule that is on. */
  replace(alias: string, rules: AliasRules): Change[] {
    const changed = RULES.filter((rule) => Number(rules[rule]) > 0 || this.#value(alias, rule) > 0)
    return changed.flatMap((rule) => this.#changes(alias, rule, Number(rules[rule])))
  }

  #value(alias: string, rule: Rule): number {
    return Math.max(0, ...(this.#values.get(`${alias}:${rule}`) ?? []))
  }

  #changes(alias: string, rule: Rule, value: number): Change[] {
    const others = [...(this.#values.get(`${alias}:${rule}`) ?? [])].filter((each) => each !== value)
    // In this order, a peer that has merged only some of the changes keeps more versions.
    return [
      ...(value === 0 ? [] : [ALIAS_RULES.put(`${alias}:${rule}:${value}`, { value })]),
      ...others.map((each) => ALIAS_RULES.delete(`${alias}:${rule}:${each}`))
    ]
  }

  #store(id: string, exists: boolean): void {
    const key = id.slice(0, id.lastIndexOf(':'))
    const values = this.#values.get(key) ?? new Set<number>()
    const value = Number(id.slice(key.length + 1))
    if (exists && !RULES.some((rule) => key.endsWith(`:${rule}`))) this.#unknown.add(id)
    else this.#unknown.delete(id)
    if (exists) values.add(value)
    else values.delete(value)
    if (values.size === 0) this.#values.delete(key)
    else this.#values.set(key, values)
    this.#onChange(key.slice(0, key.lastIndexOf(':')))
  }
}
