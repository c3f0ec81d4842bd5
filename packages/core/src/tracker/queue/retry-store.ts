import { peerIdToBytes, Time } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore, Entry, Write } from '@ipfs-cluster/datastore'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { keyOfCid, keyOfPinKey, pinKeyOf } from '../../state/cid-key.ts'
import type { CidKey } from '../../state/cid-key.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { ledgerPrefix } from '../../state/index.ts'
import type { PinChange } from '../../state/index.ts'
import { RETRY_STORE_BATCH, RETRY_STORE_DELAY } from '../defaults.ts'
import { isTakenFrom } from '../placement.ts'
import type { Failure, OperationKind } from './operation.ts'

/** Prefix of the keys of all records, one per CID. */
export const RETRY_PREFIX: string = ledgerPrefix('status')

/** A synced write of this key makes all earlier writes durable. */
const SYNC_KEY = `${OWN_PREFIX}/synced`

/** Record of an unpin that has not failed, and may not have been tried. */
const PENDING_UNPIN = Buffer.from('{"kind":"unpin","attempts":0}')

/** A failed operation as stored in JSON. */
interface FailureRecord {
  kind: OperationKind
  attempts: number
  error: string
  /** Time of the failure, in RFC 3339 format. */
  since: string
  /** Time of the next retry, in Unix milliseconds. */
  retryAt: number
}

/**
 * The write that records an unpin until it is carried out.
 *
 * @param key - key of the pin in the pinset
 */
export function unpinRecord(key: string): Write {
  return { type: 'put', key: RETRY_PREFIX + key, value: PENDING_UNPIN }
}

/** An operation of an earlier run of the peer. */
export interface StoredOperation {
  readonly key: CidKey
  readonly kind: 'pin' | 'unpin'
  /** Last failure, and milliseconds until the retry; absent if the operation has not failed. */
  readonly failed?: { readonly failure: Omit<Failure, 'pinnedAt'>; readonly retryIn: number }
}

/**
 * Stores the operations that must survive a restart: unpins until they are carried out, and failures with their number
 * of attempts.
 *
 * An unpin is recorded in the batch that removes the pin from the pinset, see {@link RetryStore.outbox}. Failures are
 * written rarely and in batches, since a crash costs no more than the attempts of the last seconds.
 */
export class RetryStore {
  readonly #datastore: Pick<Datastore, 'entries' | 'batch' | 'isSynced'>
  readonly #log: Logger
  readonly #peer: Uint8Array
  /** CIDs with a record that is stored or being written. */
  readonly #known = new Set<CidKey>()
  /**
   * Unpins in a batch of the consensus that the tracker has not been notified of yet: their records must not be
   * changed.
   */
  readonly #pendingUnpins = new Set<CidKey>()
  #isLoaded = false
  #waiting = new Map<CidKey, Uint8Array | undefined>()
  #timer: NodeJS.Timeout | undefined
  #writing: Promise<void> = Promise.resolve()
  #hasUnsyncedChanges = false
  #syncing: Promise<void> = Promise.resolve()

  constructor(datastore: Pick<Datastore, 'entries' | 'batch' | 'isSynced'>, peerId: PeerId, log: Logger) {
    this.#datastore = datastore
    this.#peer = peerIdToBytes(peerId)
    this.#log = log
  }

  /** Returns the records of the unpins that these changes of the pinset require, for the same batch. */
  outbox(changes: readonly PinChange[]): Write[] {
    return changes.flatMap((change) => {
      const key = isTakenFrom(change, this.#peer) ? keyOfPinKey(change.key) : undefined
      if (key === undefined) return []
      this.#pendingUnpins.add(key)
      this.#known.add(key)
      this.#waiting.delete(key)
      return unpinRecord(change.key)
    })
  }

  /**
   * Records that the tracker was notified of a change of a CID.
   *
   * @returns true if the change removed the pin from this peer
   */
  acknowledge(cid: CID): boolean {
    this.#hasUnsyncedChanges = true
    return this.#pendingUnpins.size > 0 && this.#pendingUnpins.delete(keyOfCid(cid))
  }

  /** True if a change has removed the pin from this peer, and the tracker has not been notified yet. */
  awaitsUnpin(cid: CID): boolean {
    return this.#pendingUnpins.size > 0 && this.#pendingUnpins.has(keyOfCid(cid))
  }

  /**
   * Resolves when all acknowledged changes of the pinset are on disk. Changes of other peers are merged without a sync.
   * If a power cut undid a change after the IPFS node had pinned its content, nothing would ever unpin that content.
   */
  sync(): Promise<void> {
    if (!this.#hasUnsyncedChanges) return this.#syncing
    this.#hasUnsyncedChanges = false
    // A change that this peer has accepted was synced before its acknowledgment, so the store may need no further sync.
    if (this.#datastore.isSynced === true) return Promise.resolve()
    this.#syncing = this.#datastore.batch([{ type: 'del', key: SYNC_KEY }], { sync: true }).catch((err: unknown) => {
      // A full disk must not prevent the unpins that free it, so the error is only logged. The next call syncs again.
      this.#hasUnsyncedChanges = true
      this.#log.debug(`could not sync the pinset: ${messageOf(err)}`)
    })
    return this.#syncing
  }

  /** Records that a CID has to be unpinned, unless the CID already has a record. */
  recordUnpin(key: CidKey): void {
    if (this.#known.has(key)) return
    this.#known.add(key)
    this.#write(key, PENDING_UNPIN)
  }

  /** Yields the stored operations, and skips unreadable ones. */
  async *load(options: AbortOptions = {}): AsyncGenerator<readonly StoredOperation[], void, undefined> {
    for await (const entries of this.#datastore.entries({ prefix: RETRY_PREFIX }, options)) {
      // After the first load, `#known` lists all records. Any other record was deleted after the read started.
      const stored = entries.flatMap((entry) => decodeOperation(entry) ?? [])
      const current = this.#isLoaded ? stored.filter(({ key }) => this.#known.has(key)) : stored
      for (const { key } of current) this.#known.add(key)
      yield current
    }
    this.#isLoaded = true
  }

  /**
   * Records a failure.
   *
   * @param retryIn - milliseconds until the retry
   */
  recordFailure({ key, kind, attempts, error, since }: Failure, retryIn: number): void {
    if (this.#pendingUnpins.has(key)) return
    this.#known.add(key)
    const retryAt = Math.round(Date.now() + retryIn)
    const record: FailureRecord = { kind, attempts, error, since: since.toString(), retryAt }
    this.#write(key, Buffer.from(JSON.stringify(record)))
  }

  delete(key: CidKey): void {
    if (!this.#pendingUnpins.has(key) && this.#known.delete(key)) this.#write(key, undefined)
  }

  /** Writes pending records. */
  async close(): Promise<void> {
    this.#flush()
    await this.#writing
  }

  #write(key: CidKey, record: Uint8Array | undefined): void {
    this.#waiting.set(key, record)
    if (this.#waiting.size >= RETRY_STORE_BATCH) this.#flush()
    else this.#timer ??= setTimeout(() => this.#flush(), RETRY_STORE_DELAY).unref()
  }

  #flush(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    if (this.#waiting.size === 0) return
    const writes = Array.from(this.#waiting, ([key, record]): Write => {
      const path = RETRY_PREFIX + pinKeyOf(key)
      return record === undefined ? { type: 'del', key: path } : { type: 'put', key: path, value: record }
    })
    this.#waiting = new Map()
    // The write must not be delayed: after a later batch of the consensus, it would delete the record of that batch.
    const written = this.#datastore
      .batch(writes)
      .catch((err: unknown) =>
        this.#log.warn(
          `could not save failed operations, so their attempt counts will reset on restart: ${messageOf(err)}`
        )
      )
    this.#writing = this.#writing.then(() => written)
  }
}

/** @returns undefined if the record is malformed */
export function decodeOperation({ key: path, value }: Entry): StoredOperation | undefined {
  try {
    const { kind, attempts, error, since, retryAt } = JSON.parse(Buffer.from(value).toString()) as FailureRecord
    const key = keyOfCid(pinKeyToCid(path.slice(RETRY_PREFIX.length)))
    if (kind === 'unpin' && attempts === 0) return { key, kind }
    if (!Number.isSafeInteger(attempts) || !Number.isFinite(retryAt) || typeof error !== 'string') return undefined
    if (kind !== 'pin' && kind !== 'unpin') return undefined
    const failure = { key, kind, attempts, error, since: Time.parse(since) }
    return { key, kind, failed: { failure, retryIn: Math.max(0, retryAt - Date.now()) } }
  } catch {
    return undefined
  }
}
