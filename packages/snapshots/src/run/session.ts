import { join, resolve } from 'node:path'
import type { ClusterClient } from '@ipfs-cluster/client'
import { cacheWarning } from '../cache/warning.ts'
import type { CacheFailureListener } from '../cache/warning.ts'
import { refusal, RESTORE_KEY } from '../errors.ts'
import type { Remedy } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import { fileRecords, memoryRecords } from './record-store.ts'
import type { RecordStore } from './record-store.ts'
import { AliasRecord } from './records.ts'

/** Has the unfinished restores of the calls without records, because those leave their directories behind too. */
const PROCESS_RECORDS = memoryRecords()

/** The options that all operations share. */
export interface SessionInit {
  /** The keys that decrypt and authenticate, or a function that loads them once they are needed. @default none */
  readonly keyFile?: KeyFile | (() => Promise<KeyFile | undefined>) | undefined
  /**
   * A private directory for the caches, for one cluster.
   *
   * @default each run reads all files, and uploads only the changes
   */
  readonly cacheDirectory?: string | undefined
  /** @default files in `cacheDirectory`. Without that, each call acts as a new machine */
  readonly records?: RecordStore | undefined
  /** Ends the operation, which then rejects with the reason. */
  readonly signal?: AbortSignal | undefined
  /** Receives warnings, such as that a file has changed while it was read. The text can be untrusted. */
  readonly onWarning?: ((text: string, remedy?: Remedy) => void) | undefined
  /** Receives facts that the user should know, such as the date of a first restore. The text can be untrusted. */
  readonly onNotice?: ((text: string, remedy?: Remedy) => void) | undefined
}

/** The client, the keys and the local state of one operation. */
export class Session {
  readonly client: ClusterClient
  readonly store: RecordStore
  /** The store of the unfinished restores. */
  readonly restores: RecordStore
  readonly cacheDirectory: string | undefined
  readonly signal: AbortSignal | undefined
  readonly warn: (text: string, remedy?: Remedy) => void
  readonly notify: (text: string, remedy?: Remedy) => void
  readonly onCacheFailure: CacheFailureListener
  readonly #keyFile: SessionInit['keyFile']
  #keys: Promise<KeyFile | undefined> | undefined

  constructor(client: ClusterClient, init: SessionInit) {
    const cacheDirectory = init.cacheDirectory && resolve(init.cacheDirectory)
    this.client = client
    const records = init.records ?? (cacheDirectory ? fileRecords(join(cacheDirectory, 'records')) : undefined)
    this.store = records ?? memoryRecords()
    this.restores = records ?? PROCESS_RECORDS
    this.cacheDirectory = cacheDirectory
    this.signal = init.signal
    this.warn = init.onWarning ?? (() => {})
    this.notify = init.onNotice ?? (() => {})
    this.onCacheFailure = cacheWarning(this.warn)
    this.#keyFile = init.keyFile
  }

  recordOf(alias: string): AliasRecord {
    return new AliasRecord(this.store, alias, this.warn)
  }

  keys(): Promise<KeyFile | undefined> {
    this.#keys ??= Promise.resolve(typeof this.#keyFile === 'function' ? this.#keyFile() : this.#keyFile)
    return this.#keys
  }

  /** Returns the keys for content that is known to be encrypted. @throws SnapshotError `ERR_NO_KEY` */
  readonly requireKeys = async (content: string): Promise<KeyFile> => {
    const keyFile = await this.keys()
    if (keyFile !== undefined) return keyFile
    const select = { text: 'To decrypt it', add: { keyFile: '' } }
    throw refusal('ERR_NO_KEY', `${content} is encrypted, but you have no key file`, select, RESTORE_KEY)
  }
}
