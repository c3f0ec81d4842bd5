import { RETENTION_RULES } from '@ipfs-cluster/api'
import type { AliasRules } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { ALIAS_RULES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'

const RULES = [...RETENTION_RULES, 'encrypt'] as const

type Rule = (typeof RULES)[number]

/**
 * The rules of the aliases, kept in memory. A rule that is off has no record, so turning it on wins over turning it off
 * concurrently. Aliases have their full names.
 */
export class StoredRules {
  readonly #records: Records
  readonly #onChange: (alias: string) => void
  /** By the ID of the record. */
  readonly #values = new Map<string, number>()
  /** Records that have changed before the end of loading, and are newer than those that it has read. */
  #early: Set<string> | undefined = new Set()

  constructor(records: Records, onChange: (alias: string) => void) {
    this.#records = records
    this.#onChange = onChange
    records.events.on('change', ({ key, after }) => {
      const id = ALIAS_RULES.idOf(key)
      if (id === undefined) return
      this.#early?.add(id)
      this.#store(id, ALIAS_RULES.decode(key, after)?.value)
    })
  }

  async start(): Promise<void> {
    for await (const batch of this.#records.list(ALIAS_RULES))
      for (const [id, { value }] of batch) if (this.#early?.has(id) !== true) this.#store(id, value)
    this.#early = undefined
  }

  of(alias: string): Partial<AliasRules> {
    const rules: Partial<AliasRules> = this.#value(alias, 'encrypt') > 0 ? { encrypt: true } : {}
    for (const rule of RETENTION_RULES) if (this.#value(alias, rule) > 0) rules[rule] = this.#value(alias, rule)
    return rules
  }

  /** Writes only the rules that differ, so that a job which repeats its flags cannot undo a concurrent change. */
  set(alias: string, rules: { readonly [R in Rule]?: AliasRules[R] | undefined }): Change[] {
    return RULES.flatMap((rule) => {
      const value = Number(rules[rule] ?? this.#value(alias, rule))
      return value === this.#value(alias, rule) ? [] : changeOf(alias, rule, value)
    })
  }

  /** Writes every rule that is on. */
  replace(alias: string, rules: AliasRules): Change[] {
    const changed = RULES.filter((rule) => Number(rules[rule]) > 0 || this.#value(alias, rule) > 0)
    return changed.map((rule) => changeOf(alias, rule, Number(rules[rule])))
  }

  clear(alias: string): Change[] {
    return RULES.filter((rule) => this.#value(alias, rule) > 0).map((rule) => changeOf(alias, rule, 0))
  }

  #value(alias: string, rule: Rule): number {
    return this.#values.get(`${alias}:${rule}`) ?? 0
  }

  #store(id: string, value: number | undefined): void {
    if (value === undefined) this.#values.delete(id)
    else this.#values.set(id, value)
    this.#onChange(id.slice(0, id.lastIndexOf(':')))
  }
}

function changeOf(alias: string, rule: Rule, value: number): Change {
  return value === 0 ? ALIAS_RULES.delete(`${alias}:${rule}`) : ALIAS_RULES.put(`${alias}:${rule}`, { value })
}
