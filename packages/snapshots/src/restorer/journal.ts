/** Records the progress of downloads, so that the next run can skip or resume a file. */
import type { BigIntStats } from 'node:fs'
import { stampOf } from '../cache/stamp.ts'
import type { CacheStore } from '../cache/store.ts'
import type { Checkpoint } from './partial-file.ts'

/** Bytes between two checkpoints of a file. */
export const CHECKPOINT_BYTES: number = 256 << 10

/**
 * Stores the hashes and checkpoints of restored files. All paths are absolute. Without a store, nothing is recorded.
 */
export class Journal {
  readonly #store: CacheStore | undefined
  readonly #isArchive: boolean

  /** @param isArchive - part of each record, because a restore with the other setting applies different attributes */
  constructor(store: CacheStore | undefined, isArchive: boolean) {
    this.#store = store
    this.#isArchive = isArchive
  }

  /**
   * Returns the SHA-256 of a plain file that was restored from a CID, unless its stamp has changed since. The bytes on
   * the disk can still be corrupt.
   */
  hashOf(path: string, cid: string, stats: BigIntStats): string | undefined {
    const [prefix, sha256] = this.#store?.get(`file ${path}`)?.split('=') ?? []
    return prefix === this.#describe(cid, stats) ? sha256 : undefined
  }

  saveHash(path: string, cid: string, stats: BigIntStats, sha256: string): void {
    const value = `${this.#describe(cid, stats)}=${sha256}`
    if (stats.size < CHECKPOINT_BYTES) this.#store?.setLater(`file ${path}`, value)
    else this.#store?.set(`file ${path}`, value)
  }

  /** @param identity - the CID or the hash of the file */
  checkpointOf(path: string, identity: string | undefined): Checkpoint | undefined {
    const [saved, position, checksum] = this.#store?.get(`file ${path}`)?.split(' ') ?? []
    if (saved !== identity || checksum === undefined) return undefined
    return { position: Number(position), checksum: Number(checksum) }
  }

  saveCheckpoint(path: string, identity: string, { position, checksum }: Checkpoint): void {
    this.#store?.set(`file ${path}`, `${identity} ${position} ${checksum}`)
  }

  #describe(cid: string, stats: BigIntStats): string {
    return `${cid} ${stampOf(stats)}:${this.#isArchive}`
  }
}
