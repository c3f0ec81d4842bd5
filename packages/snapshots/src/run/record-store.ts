import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { explainSystemError } from '@ipfs-cluster/api'
import { messageOf, replaceFile } from '@ipfs-cluster/runtime'
import { SnapshotError } from '../errors.ts'
import { withRecordLock } from './record-lock.ts'

/** The kinds of records: the trust in each alias, its working copies, and the public keys of users. */
export type RecordKind = 'aliases' | 'seen-versions' | 'trusted-keys'

/** JSON values by key. */
export type Entries = Readonly<Record<string, unknown>>

/**
 * Stores what a machine has typed, written and verified. With these records, a peer cannot turn encryption off, add a
 * recipient, or replay an old version unnoticed (docs/concepts/security.md#encrypted-snapshots).
 */
export interface RecordStore {
  /** Identifies the cluster, usually by the addresses of its peers. It must not come from a peer. */
  readonly hosts: readonly string[]
  /** @throws if the records are damaged, which must not look like a first use */
  read(kind: RecordKind): Promise<Entries>
  /** Saves the entries that `change` returns for the present ones, and keeps all others. */
  update(kind: RecordKind, change: (entries: Entries) => Entries): Promise<void>
  /** Reads `recipients.json`, in which an earlier release of `ipfs-cluster-ctl` has confirmed the users of each alias. */
  readConfirmedUsers?(): Promise<Entries>
}

/**
 * Keeps the records of one cluster as JSON files in a private directory, which is created if necessary. The methods
 * throw SnapshotError.
 */
export function fileRecords(directory: string): RecordStore {
  const pathOf = (kind: RecordKind): string => join(directory, `${kind}.json`)
  const failure = (kind: RecordKind, error: unknown): SnapshotError => {
    const problem = error instanceof SyntaxError ? `${pathOf(kind)} is invalid. Correct or remove it` : undefined
    return new SnapshotError('ERR_FAILED', problem ?? messageOf(explainSystemError(error, 'open', pathOf(kind))))
  }
  async function read(kind: RecordKind): Promise<Entries> {
    try {
      const entries: unknown = JSON.parse(await readFile(pathOf(kind), 'utf8'))
      if (typeof entries !== 'object' || entries === null || Array.isArray(entries)) throw new SyntaxError()
      return entries as Entries
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return {}
      throw failure(kind, error)
    }
  }
  async function update(kind: RecordKind, change: (entries: Entries) => Entries): Promise<void> {
    try {
      await mkdir(directory, { recursive: true, mode: 0o700 })
      await withRecordLock(pathOf(kind), async () => {
        const entries = await read(kind)
        const text = JSON.stringify({ ...entries, ...change(entries) })
        await replaceFile(pathOf(kind), (file) => file.writeFile(text), { mode: 0o600 })
      })
    } catch (error) {
      throw (error as NodeJS.ErrnoException).syscall === undefined ? error : failure(kind, error)
    }
  }
  return { hosts: ['cluster'], read, update }
}

/** Keeps records only as long as the returned object exists. */
export function memoryRecords(): RecordStore {
  const kinds = new Map<RecordKind, Entries>()
  return {
    hosts: ['cluster'],
    read: async (kind) => kinds.get(kind) ?? {},
    async update(kind, change) {
      const entries = kinds.get(kind) ?? {}
      kinds.set(kind, { ...entries, ...change(entries) })
    }
  }
}
