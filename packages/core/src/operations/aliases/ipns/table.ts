import { compareText, Time } from '@ipfs-cluster/api'
import type { IpnsName, SignedName } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { EventBus } from '@ipfs-cluster/runtime'
import { IPNS_KEYS, SIGNED_NAMES, signedNameKey } from '../../../consensus/records/index.ts'
import type { Records } from '../../../consensus/records/index.ts'
import type { Version } from '../version.ts'
import { describeName, isActive, targetOf } from './rules.ts'
import type { KeyState } from './rules.ts'

/** The IPNS names of the aliases, kept in memory without their keys. Aliases are identified by their full names. */
export class IpnsTable {
  /** Emits an IPNS name after its key or its record has changed. */
  readonly changes = new EventBus<{ change: string }>()
  readonly #records: Records
  readonly #keys = new Map<string, KeyState>()
  readonly #namesByAlias = new Map<string, string[]>()
  /** The signed records by IPNS name, the highest sequence number first. */
  readonly #signed = new Map<string, SignedName[]>()
  /** The records that changed during loading. They are newer than the values that {@link start} reads. */
  #early: Set<string> | undefined = new Set()

  constructor(records: Records) {
    this.#records = records
    records.events.on('change', ({ key, after }) => {
      if (this.#store(key, after)) this.#early?.add(key)
    })
  }

  async start(): Promise<void> {
    for (const kind of [IPNS_KEYS, SIGNED_NAMES])
      for await (const batch of this.#records.entries(kind))
        for (const { key, value } of batch) if (this.#early?.has(key) !== true) this.#store(key, value)
    this.#early = undefined
  }

  names(): string[] {
    return [...this.#keys.keys()]
  }

  key(name: string): KeyState | undefined {
    return this.#keys.get(name)
  }

  /**
   * Returns the keys of an alias, starting with the one that the alias shows. Only concurrent requests to several peers
   * give an alias more than one key.
   */
  keysOf(alias: string): KeyState[] {
    const keys = (this.#namesByAlias.get(alias) ?? []).flatMap((name) => this.#keys.get(name) ?? [])
    return keys.sort((a, b) => Number(isActive(b)) - Number(isActive(a)) || compareText(a.name, b.name))
  }

  /** Number of the keys of a user, including unused ones. */
  countOf(owner: string): number {
    const prefix = `${owner}:`
    return [...this.#keys.values()].filter(({ alias }) => alias.startsWith(prefix)).length
  }

  /** The record with the highest sequence number. */
  signed(name: string): SignedName | undefined {
    return this.#signed.get(name)?.[0]
  }

  /** Describes the IPNS name of an alias. Returns undefined unless the alias is published. */
  describe(alias: string, current: Version | undefined): IpnsName | undefined {
    const key = this.keysOf(alias).find(isActive)
    return key && describeName(key.name, current && targetOf(key, current), this.signed(key.name), Date.now())
  }

  /** Returns the changes that store a record in place of the records with lower sequence numbers. */
  put(signed: SignedName): Change[] {
    const lower = (this.#signed.get(signed.name) ?? []).filter(({ sequence }) => sequence < signed.sequence)
    return [SIGNED_NAMES.put(signedNameKey(signed), signed), ...lower.map(deletionOf)]
  }

  /** Returns the changes that delete a key and its records. */
  delete(name: string): Change[] {
    return [IPNS_KEYS.delete(name), ...(this.#signed.get(name) ?? []).map(deletionOf)]
  }

  cancel(alias: string): Promise<void> {
    return this.#update(this.keysOf(alias).filter(isActive), () => ({ isCanceled: true }))
  }

  /** Stops publishing, so that a new alias with the same name is not public by accident. */
  onRemoval(alias: string): Promise<void> {
    return this.#update(this.keysOf(alias), (key) => ({ removedAt: Time.now(), isCanceled: !isActive(key) }))
  }

  /** Undoes {@link onRemoval}. */
  onRestore(alias: string): Promise<void> {
    const removed = this.keysOf(alias).filter(({ removedAt }) => !removedAt.isZero)
    return this.#update(removed, () => ({ removedAt: Time.ZERO }))
  }

  async #update(keys: readonly KeyState[], change: (key: KeyState) => Partial<KeyState>): Promise<void> {
    for (const { name, alias } of keys) {
      const stored = await this.#records.get(IPNS_KEYS, name)
      if (stored?.alias === alias) await this.#records.change([IPNS_KEYS.put(name, { ...stored, ...change(stored) })])
    }
  }

  /** @returns false for a record of another kind */
  #store(key: string, value: Uint8Array | undefined): boolean {
    const id = IPNS_KEYS.idOf(key) ?? SIGNED_NAMES.idOf(key)
    if (id === undefined) return false
    const [name = ''] = id.split(':')
    if (key.startsWith(IPNS_KEYS.prefix)) this.#storeKey(name, IPNS_KEYS.decode(key, value))
    else this.#storeSigned(name, id, SIGNED_NAMES.decode(key, value))
    this.changes.emit('change', name)
    return true
  }

  #storeKey(name: string, stored: KeyState | undefined): void {
    const namesOf = (alias: string): string[] => (this.#namesByAlias.get(alias) ?? []).filter((each) => each !== name)
    const before = this.#keys.get(name)
    if (before !== undefined) setList(this.#namesByAlias, before.alias, namesOf(before.alias))
    if (stored === undefined) return void this.#keys.delete(name)
    const { alias, since, isCanceled, removedAt } = stored
    this.#keys.set(name, { name, alias, since, isCanceled, removedAt })
    setList(this.#namesByAlias, alias, [name, ...namesOf(alias)])
  }

  #storeSigned(name: string, id: string, signed: SignedName | undefined): void {
    const others = (this.#signed.get(name) ?? []).filter((each) => signedNameKey(each) !== id)
    const all = signed === undefined ? others : [notInFuture(signed), ...others]
    all.sort((a, b) => Number(b.sequence - a.sequence))
    setList(this.#signed, name, all)
  }
}

/** Clamps the signing time to now. Otherwise, a clock that was ahead would postpone the next renewal. */
function notInFuture(signed: SignedName): SignedName {
  return signed.signedAt.toMilliseconds() > Date.now() ? { ...signed, signedAt: Time.now() } : signed
}

function deletionOf(signed: SignedName): Change {
  return SIGNED_NAMES.delete(signedNameKey(signed))
}

function setList<T>(lists: Map<string, T[]>, key: string, list: T[]): void {
  if (list.length === 0) lists.delete(key)
  else lists.set(key, list)
}
