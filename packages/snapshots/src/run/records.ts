/**
 * The local record of an encrypted alias, so that a peer cannot turn its encryption off, add a recipient, or replay an
 * old version unnoticed (docs/concepts/security.md). Only the address of the peer and the name as the user has typed it
 * select a record, because the peer can report anything.
 */
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { messageOf } from '@ipfs-cluster/runtime'
import { NO_RECORD, RECIPIENT_STATES } from '@ipfs-cluster/snapshots/trust'
import type { RecipientState, TrustRecord } from '@ipfs-cluster/snapshots/trust'
import { mayExist, openDefaults, userFile, withUserFile } from './user-defaults.ts'

const FILE = 'aliases.json'

export class LocalAlias {
  readonly name: string
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  readonly #io: Io
  /** One key per host. The record is stored once for each peer of a failover. */
  readonly #keys: readonly string[]

  constructor(io: Io, hosts: readonly string[], name: string) {
    this.name = name
    this.hosts = hosts
    this.#io = io
    this.#keys = hosts.map((host) => `${host} ${name}`)
  }

  /** Identifies the cluster and the alias. */
  get id(): string {
    return this.#keys.toSorted()[0] ?? this.name
  }

  /** @throws ExitError if the file is damaged or has a newer format, which must not look like a first use */
  async read(): Promise<TrustRecord> {
    const path = userFile(this.#io, FILE)
    if (path === undefined || !mayExist(path)) return NO_RECORD
    // conf reads the file again at each access.
    const saved = await withUserFile(path, async () => (await openDefaults<unknown>(path)).store)
    const stored = this.#keys.map((key) => saved[key])
    const records = stored.map((each) =>
      isObject(each) ? { typed: [], acceptsOtherKeys: false, ...each } : (each ?? NO_RECORD)
    )
    if (!records.every(isRecord))
      throw new ExitError(`error : ${path} has an invalid record for ${this.name}. Correct or remove it.`)
    const [newest = NO_RECORD] = records.toSorted(
      (a, b) => b.counter - a.counter || Number(a === NO_RECORD) - Number(b === NO_RECORD)
    )
    return { ...newest, isEncrypted: records.some(({ isEncrypted }) => isEncrypted) }
  }

  /**
   * Updates the record. Only warns if the file cannot be written, because a container may mount nothing but its key.
   */
  async update(change: (record: TrustRecord) => Partial<TrustRecord>): Promise<void> {
    const path = userFile(this.#io, FILE)
    const before = await this.read()
    const after = { ...before, ...change(before) }
    if (path === undefined || JSON.stringify(after) === JSON.stringify(before)) return
    try {
      await withUserFile(path, async () => {
        const saved = await openDefaults<object>(path)
        // Each copy keeps the fields of later versions.
        const merge = (stored: object | undefined): object => ({
          ...stored,
          ...after,
          // Another run can have started the history since the record was read, so the stored history is kept.
          ...(before.history === undefined && after.counter === 0 && historyOf(stored))
        })
        saved.set(Object.fromEntries(this.#keys.map((key) => [key, merge(saved.get(key))])))
      })
    } catch (error) {
      this.#io.stderr.write(
        `warning: cannot save the state of the alias: ${messageOf(error).replace(/^error : /, '')}\n`
      )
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
}

function historyOf(stored: object | undefined): object | undefined {
  const { history } = (stored ?? {}) as Partial<TrustRecord>
  return history === undefined ? undefined : { history }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

function isRecord(value: unknown): value is TrustRecord {
  const { isEncrypted, counter, history, recipients, typed, acceptsOtherKeys } = value as Partial<TrustRecord>
  const isState = (entry: unknown): boolean =>
    Array.isArray(entry) && typeof entry[0] === 'string' && RECIPIENT_STATES.includes(entry[1] as RecipientState)
  return (
    typeof isEncrypted === 'boolean' &&
    typeof acceptsOtherKeys === 'boolean' &&
    Number.isSafeInteger(counter) &&
    /^[0-9a-f]{32}$/.test(history ?? '0'.repeat(32)) &&
    Array.isArray(recipients) &&
    Array.isArray(typed) &&
    typed.every(isState)
  )
}
