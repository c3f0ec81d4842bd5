/**
 * The local record of an encrypted alias, so that a peer cannot turn its encryption off, add a recipient, or replay an
 * old version unnoticed (docs/concepts/security.md). Only the address of the peer and the name as the user has typed it select
 * a record, because the peer can report anything.
 */
import { existsSync } from 'node:fs'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Recipient } from '@ipfs-cluster/snapshots/encryption'
import { openDefaults, userFile, withUserFile } from './user-defaults.ts'

const FILE = 'aliases.json'

export interface AliasRecord {
  readonly isEncrypted: boolean
  /** The highest one of an index that this machine has written or authenticated; 0 for none. */
  readonly counter: number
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
        saved.set(Object.fromEntries(this.#keys.map((key) => [key, { ...saved.get(key), ...after }])))
      })
    } catch (error) {
      this.#io.stderr.write(
        `warning: cannot save the state of the alias: ${messageOf(error).replace(/^error : /, '')}\n`
      )
    }
  }

  /** Records an index that this machine has written or authenticated. */
  onIndex({ counter, recipients }: Pick<AliasRecord, 'counter' | 'recipients'>): Promise<void> {
    return this.update((record) => ({ isEncrypted: true, ...(counter > record.counter && { counter, recipients }) }))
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

function isRecord(value: unknown): value is AliasRecord {
  const { isEncrypted, counter, recipients, shared, canceled } = (value ?? {}) as Partial<AliasRecord>
  return (
    typeof isEncrypted === 'boolean' &&
    Number.isSafeInteger(counter) &&
    [recipients, shared, canceled].every(Array.isArray)
  )
}
