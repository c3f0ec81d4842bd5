/**
 * The local record of an encrypted alias, so that a peer cannot turn its encryption off, add a recipient, or replay an
 * old version unnoticed (docs/concepts/security.md). Only the address of the peer and the name as the user has typed it select
 * a record, because the peer can report anything.
 */
import { existsSync } from 'node:fs'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Index, Recipient } from '@ipfs-cluster/snapshots/encryption'
import { openDefaults, userFile, withUserFile } from './user-defaults.ts'

const FILE = 'aliases.json'

export interface AliasRecord {
  readonly isEncrypted: boolean
  /** The highest one of an index that this machine has written or authenticated; 0 for none. */
  readonly counter: number
  /** The ID of the history of that index, or of the one that this machine is starting. Absent before both. */
  readonly history?: string | undefined
  /** Those of that index. */
  readonly recipients: readonly Recipient[]
  /** The users that the alias was shared with on this machine. */
  readonly shared: readonly string[]
  /** The users whose share was canceled on this machine. */
  readonly canceled: readonly string[]
}

const UNKNOWN: AliasRecord = { isEncrypted: false, counter: 0, recipients: [], shared: [], canceled: [] }

export class LocalAlias {
  readonly name: string
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  readonly #io: Io
  /** Each peer of a failover has a copy of the record. */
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
  async read(): Promise<AliasRecord> {
    const path = userFile(this.#io, FILE)
    if (path === undefined || !existsSync(path)) return UNKNOWN
    const saved = await withUserFile(path, openDefaults<unknown>)
    const records = this.#keys.map((key) => saved.get(key) ?? UNKNOWN)
    if (!records.every(isRecord))
      throw new ExitError(`error : ${path} has an invalid record for ${this.name}. Correct or remove it.`)
    const [newest = UNKNOWN] = records.toSorted(
      (a, b) => b.counter - a.counter || Number(a === UNKNOWN) - Number(b === UNKNOWN)
    )
    return { ...newest, isEncrypted: records.some(({ isEncrypted }) => isEncrypted) }
  }

  /** Only warns if the file cannot be written, because a container may have nothing but its key. */
  async update(change: (record: AliasRecord) => Partial<AliasRecord>): Promise<void> {
    const [path, before] = [userFile(this.#io, FILE), await this.read()]
    const after = { ...before, ...change(before) }
    if (path === undefined || JSON.stringify(after) === JSON.stringify(before)) return
    try {
      await withUserFile(path, async () => {
        const saved = await openDefaults<object>(path)
        // Each copy keeps the fields of later versions.
        const merge = (stored: object | undefined): object => ({
          ...stored,
          ...after,
          // Another run can have started the history since the record was read.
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

  /** Records an index that this machine has written or authenticated, unless it is older or belongs to another history. */
  onIndex(index: Pick<Index, 'history' | 'counter' | 'recipients'>): Promise<void> {
    const { history, counter, recipients } = index
    return this.update((record) => {
      const isNewer = record.counter === 0 || (!isOtherHistory(record, index) && counter > record.counter)
      return { isEncrypted: true, ...(isNewer && { history, counter, recipients }) }
    })
  }

  /**
   * Saves the ID of a new history before its first upload, so that an interrupted or concurrent run has the same one.
   *
   * @returns the ID that the record has, or the given one if none can be saved
   */
  async startHistory(history: string): Promise<string> {
    await this.update((record) => ({ history: record.history ?? history }))
    return (await this.read()).history ?? history
  }

  /** Makes this machine encrypt further versions for a user, or no longer. */
  share(user: string, isShared: boolean): Promise<void> {
    const listed = (users: readonly string[], isListed: boolean): string[] => [
      ...users.filter((each) => each !== user),
      ...(isListed ? [user] : [])
    ]
    return this.update(({ shared, canceled }) => ({
      shared: listed(shared, isShared),
      canceled: listed(canceled, !isShared)
    }))
  }
}

/** True if this machine has written or authenticated a version of another history than that of an index. */
export function isOtherHistory(record: AliasRecord, { history }: Pick<Index, 'history'>): boolean {
  return record.counter > 0 && record.history !== undefined && record.history !== history
}

/** True unless an index is the one in the record, or continues it. */
export function isRollback(record: AliasRecord, index: Pick<Index, 'history' | 'counter'>): boolean {
  return index.counter < record.counter || isOtherHistory(record, index)
}

function historyOf(stored: object | undefined): object | undefined {
  return isRecord(stored) && stored.history !== undefined ? { history: stored.history } : undefined
}

function isRecord(value: unknown): value is AliasRecord {
  const { isEncrypted, counter, history, recipients, shared, canceled } = (value ?? {}) as Partial<AliasRecord>
  return (
    typeof isEncrypted === 'boolean' &&
    Number.isSafeInteger(counter) &&
    /^[0-9a-f]{32}$/.test(history ?? '0'.repeat(32)) &&
    [recipients, shared, canceled].every(Array.isArray)
  )
}
