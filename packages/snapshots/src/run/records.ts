import { reasonOf, SnapshotError } from '../errors.ts'
import { upgradeRecord } from '../legacy/records.ts'
import { withExclusions } from '../trust/exclusion.ts'
import { isSameAlias, NO_RECORD, RECIPIENT_STATES, splitAliasName, withStates, writerKeys } from '../trust/record.ts'
import type { Exclusion, RecipientState, TrustRecord } from '../trust/record.ts'
import type { Entries, RecordStore } from './record-store.ts'

/**
 * The trust record of one alias. Only the hosts of the store and the name as the user has typed it select a record,
 * because the peer can report anything.
 */
export class AliasRecord {
  readonly name: string
  readonly #store: RecordStore
  readonly #warn: (text: string) => void
  /** One key per host. The record is stored once for each peer of a failover. */
  readonly #keys: readonly string[]

  constructor(store: RecordStore, name: string, warn: (text: string) => void) {
    this.name = name
    this.#store = store
    this.#warn = warn
    this.#keys = store.hosts.map((host) => `${host} ${name}`)
  }

  /** Identifies the cluster and the alias. */
  get id(): string {
    return this.#keys.toSorted()[0] ?? this.name
  }

  /** @throws SnapshotError if the record is damaged, which must not look like a first use; and the errors of the store */
  async read(): Promise<TrustRecord> {
    return this.#recordIn(await this.#store.read('aliases'))
  }

  /** Updates the record. Only warns if it cannot be saved, because a container may mount nothing but its key. */
  async update(change: (record: TrustRecord) => Partial<TrustRecord>): Promise<void> {
    const changed = (record: TrustRecord): TrustRecord => ({ ...record, ...change(record) })
    const before = await this.read()
    if (JSON.stringify(changed(before)) === JSON.stringify(before)) return
    try {
      await this.#store.update('aliases', (entries) => {
        const after = changed(this.#recordIn(entries))
        // Each entry keeps the fields of later versions.
        return Object.fromEntries(this.#keys.map((key) => [key, { ...(entries[key] as object), ...after }]))
      })
    } catch (error) {
      this.#warn(`cannot save the state of the alias: ${reasonOf(error)}`)
    }
  }

  /**
   * Saves the ID of a new history before its first upload, so that an interrupted or concurrent run uses the same ID.
   *
   * @returns the ID in the record, or the given ID if none can be saved
   */
  async startHistory(history: string): Promise<string> {
    await this.update((record) => ({ history: record.history ?? history }))
    return (await this.read()).history ?? history
  }

  /**
   * Records that the user has shared the alias, or has canceled a share. A writer gets the key file of the alias, and
   * so does not become a recipient. When their write access ends, that key is excluded.
   *
   * @param reportedName - the full name of the alias, as the peer has reported it
   * @param wasWriter - true if the peer has listed the user as a writer before the change
   */
  async share(user: string, access: 'read' | 'write' | 'none', reportedName: string, wasWriter = false): Promise<void> {
    // A job can use either form of the name. The reported name is untrusted, so it can only lose a recipient.
    const forms = (...names: string[]): AliasRecord[] =>
      Array.from(new Set(names), (name) => new AliasRecord(this.#store, name, this.#warn))
    const { name: shortName } = splitAliasName(this.name)
    const records = forms(this.name, shortName, reportedName)
    if (access === 'write') {
      for (const each of records.filter(({ name }) => isSameAlias(name, this.name)))
        await each.update(({ excluded }) => ({ excluded: excluded?.filter((entry) => entry.user !== user) }))
      return this.update(({ typed, writers = [] }) => ({
        typed: typed.map(withoutCancellation(user)),
        writers: [...new Set([...writers, user])]
      }))
    }
    const all = await Promise.all(records.map((each) => each.read()))
    if (wasWriter || all.some(({ writers }) => writers?.includes(user)))
      for (const each of records) await each.update((record) => withoutWriter(record, user))
    if (access === 'read') return this.update((record) => withStates(record, [[user, 'reader']]))
    for (const each of records) await each.update((record) => withStates(record, [[user, 'canceled']]))
  }

  #recordIn(entries: Entries): TrustRecord {
    const records = this.#keys.map((key) => upgradeRecord(entries[key] ?? NO_RECORD, this.name))
    if (!records.every(isRecord))
      throw new SnapshotError(
        'ERR_FAILED',
        `aliases.json has an invalid record for ${this.name}. Correct or remove it.`
      )
    const [newest = NO_RECORD] = records.toSorted(
      (a, b) => b.counter - a.counter || Number(a === NO_RECORD) - Number(b === NO_RECORD)
    )
    return { ...newest, isEncrypted: records.some(({ isEncrypted }) => isEncrypted) }
  }
}

/** Returns the excluded keys of all aliases and hosts, because a key file can serve several. */
export async function recordedExclusions(store: RecordStore): Promise<(Exclusion & { alias: string })[]> {
  return Object.entries(await store.read('aliases')).flatMap(([id, entry]) => {
    // A damaged record stops only the job of its own alias.
    const { excluded } = (entry ?? {}) as { excluded?: unknown }
    const alias = id.slice(id.lastIndexOf(' ') + 1)
    return Array.isArray(excluded) ? excluded.filter(isExclusion).map((each) => ({ ...each, alias })) : []
  })
}

function withoutWriter({ recipients, writers, excluded }: TrustRecord, user: string): Partial<TrustRecord> {
  const added = Array.from(writerKeys(recipients), (key) => ({ user, key, isTyped: true }))
  return { writers: writers?.filter((name) => name !== user), excluded: withExclusions(excluded, added) }
}

function isExclusion(value: unknown): value is Exclusion {
  const { user, key, isTyped } = (value ?? {}) as Partial<Exclusion>
  return typeof user === 'string' && typeof key === 'string' && typeof isTyped === 'boolean'
}

type Typed = TrustRecord['typed'][number]

function withoutCancellation(user: string): (entry: Typed) => Typed {
  return ([name, state]) => [name, name === user && state === 'canceled' ? 'dropped' : state]
}

function isRecord(value: unknown): value is TrustRecord {
  const {
    isEncrypted,
    counter,
    history,
    recipients,
    typed,
    omitted,
    retired,
    inherited = [],
    writers = [],
    excluded = [],
    sizes = {},
    acceptsOtherKeys
  } = value as Partial<TrustRecord>
  const isState = (entry: unknown): boolean =>
    Array.isArray(entry) && typeof entry[0] === 'string' && RECIPIENT_STATES.includes(entry[1] as RecipientState)
  return (
    typeof isEncrypted === 'boolean' &&
    typeof acceptsOtherKeys === 'boolean' &&
    Number.isSafeInteger(counter) &&
    /^[0-9a-f]{32}$/.test(history ?? '0'.repeat(32)) &&
    Array.isArray(recipients) &&
    Array.isArray(omitted) &&
    Array.isArray(retired) &&
    Array.isArray(inherited) &&
    Array.isArray(writers) &&
    Array.isArray(excluded) &&
    excluded.every(isExclusion) &&
    typeof sizes === 'object' &&
    sizes !== null &&
    Object.values(sizes).every(Number.isSafeInteger) &&
    Array.isArray(typed) &&
    typed.every(isState)
  )
}
