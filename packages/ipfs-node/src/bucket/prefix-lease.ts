import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import { hashedRepo, isHashedRepo } from '../legacy/bucket.ts'
import { writeDurably } from '../store/files.ts'
import { checkBucketFormat, writeBucketFormat } from './format.ts'
import type { Bucket } from './interface.ts'

/** Name of the object that holds the lease. */
export const LEASE_OBJECT = 'owner'
/**
 * File in the repo that stores the number of the last renewal. In a disk snapshot, the number is lower than in the
 * bucket.
 */
const RENEWAL_FILE = 'lease'
/** Node ID, fingerprint of the repo, ID of the process, number of the renewal, and `?` if a renewal is requested. */
const RECORD = /^(\w+) (\w+) ([\da-f-]{36}) (\d+)\??\n$/
/** Number of renewals that the lease holder must miss before a starting node replaces it. */
const MISSED_RENEWALS = 3
/**
 * Number of renewals to skip (one hour's worth) if the bucket keeps the replaced version. Some services refuse further
 * writes to an object with 10,000 versions, which the lease would otherwise reach after 28 hours.
 */
const SKIPPED_RENEWALS = 359

export interface PrefixLeaseInit {
  /** See `Repo.storageId`. */
  node: string
  /** Directory of the repo. */
  path: string
  /** Milliseconds between two renewals. */
  interval: number
  /** See `S3Init.takeOver`. */
  takeOver?: string | undefined
  log: (message: string) => void
}

interface Owner {
  record: string
  node: string
  repo: string
  run: string
  renewal: number
}

/**
 * Keeps other nodes out of a prefix, without synchronized clocks or conditional writes, and this node out of a prefix
 * with an unsupported format.
 */
export class PrefixLease {
  readonly #bucket: Bucket
  readonly #init: PrefixLeaseInit
  readonly #run: string = randomUUID()
  readonly #repo: string
  readonly #file: string
  #renewal: number
  #hasWritten = false
  #lacksFormat = false
  /** Number of renewals to skip while the bucket still stores this record. */
  #pause: { record: string; renewals: number } | undefined

  constructor(bucket: Bucket, init: PrefixLeaseInit) {
    this.#bucket = bucket
    this.#init = init
    this.#repo = fingerprint(init.path)
    this.#file = join(init.path, RENEWAL_FILE)
    this.#renewal = existsSync(this.#file) ? Number(readFileSync(this.#file, 'utf8')) || 0 : 0
  }

  /**
   * Takes the lease.
   *
   * @returns true if its last holder was another node, or a copy of this repo
   * @throws BucketError with the fault `conflict` if another node holds the lease, unless `takeOver` names that lease
   *   and the node has stopped
   */
  async acquire(options: AbortOptions = {}): Promise<boolean> {
    const { interval, takeOver, log } = this.#init
    const owner = await this.#read(options)
    // The lock of the repo proves that the previous process has ended, so its lease is taken at once.
    if (owner !== undefined && this.#isThisRepo(owner)) {
      await this.#write(owner, options)
      return false
    }
    if (owner !== undefined) {
      // Such a lease does not show whether its holder was this repo in another container, so silence alone ends it.
      const isOwnEarlier = owner.node === this.#init.node && isHashedRepo(owner.repo)
      if (takeOver !== owner.run && !isOwnEarlier) {
        const advice = `To replace that node permanently, stop it and set ipfs_node.s3.take_over to ${owner.run}`
        throw new BucketError('conflict', `${this.#conflict(owner).message}, also for a restore drill. ${advice}`)
      }
      log(`${this.#bucket.url} belongs to ${this.#describe(owner)}: checking whether it is still running`)
      // A holder that skips renewals resumes them when its record changes, so a `?` is appended to make a running
      // holder respond.
      const request = isHashedRepo(owner.repo) ? owner.record : owner.record.replace(/\??\n$/, '?\n')
      // The holder of an earlier lease skips none, and would take the `?` for damage.
      if (!isHashedRepo(owner.repo)) await this.#bucket.put(LEASE_OBJECT, Buffer.from(request), options)
      for (let i = 0; i < MISSED_RENEWALS; i++) {
        await sleep(interval, undefined, options)
        if ((await this.#read(options))?.record !== request) throw this.#conflict(owner)
      }
    }
    await this.#write(owner, options)
    // If two nodes start together, the last writer wins, so the node waits and then checks that it still holds the
    // lease.
    await sleep(interval / 10, undefined, options)
    await this.check(options)
    return owner !== undefined
  }

  /** False if no node has used the prefix, or its objects were deleted. */
  async exists(): Promise<boolean> {
    return (await this.#read()) !== undefined
  }

  async renew(options: AbortOptions): Promise<void> {
    const owner = await this.#read(options)
    this.#assertHeld(owner)
    if (this.#pause !== undefined && this.#pause.record === owner?.record && this.#pause.renewals-- > 0) return
    await this.#write(owner, options)
  }

  /** Call before each change to the bucket. @throws BucketError with the fault `conflict` if the lease is lost */
  async check(options: AbortOptions = {}): Promise<void> {
    this.#assertHeld(await this.#read(options))
  }

  #assertHeld(owner: Owner | undefined): void {
    if (owner === undefined || owner.run === this.#run) return
    // After a start during an outage, the record still belongs to the previous process, which is not a conflict.
    if (this.#hasWritten || !this.#isThisRepo(owner)) throw this.#conflict(owner)
  }

  async #read(options: AbortOptions = {}): Promise<Owner | undefined> {
    const record = (await this.#bucket.get(LEASE_OBJECT, { ...options, length: 256 }))?.toString()
    const owner = parseRecord(record)
    // Only the holder of the lease can change the format, so it is checked only if this process is not the holder. The
    // check comes first, because a lease in a newer format need not be readable, and must not look damaged.
    if (owner?.run !== this.#run) this.#lacksFormat = !(await checkBucketFormat(this.#bucket, options))
    if (record === undefined || owner !== undefined) return owner
    throw new BucketError(
      'damaged',
      `${this.#bucket.url}/${LEASE_OBJECT} is malformed. If this persists, delete that object`
    )
  }

  async #write(previous: Owner | undefined, options: AbortOptions): Promise<void> {
    // The format version is written first, so that every prefix with a lease also stores a version.
    if (this.#lacksFormat) await writeBucketFormat(this.#bucket, previous !== undefined, options)
    this.#lacksFormat = false
    // A new process skips a number, which its predecessor may have stored without sending it.
    this.#renewal = (previous?.renewal ?? this.#renewal) + (this.#hasWritten ? 1 : 2)
    await writeDurably(this.#file, String(this.#renewal))
    const record = `${this.#init.node} ${this.#repo} ${this.#run} ${this.#renewal}\n`
    const isReplaced = await this.#bucket.put(LEASE_OBJECT, Buffer.from(record), options)
    this.#pause = isReplaced ? undefined : { record, renewals: SKIPPED_RENEWALS }
    this.#hasWritten = true
  }

  #isThisRepo({ node, repo, renewal }: Owner): boolean {
    if (node !== this.#init.node) return false
    return (repo === this.#repo && renewal <= this.#renewal) || repo === hashedRepo(this.#init.path)
  }

  #describe({ node }: Owner): string {
    return node === this.#init.node ? 'a copy of this repository' : `the node ${node}`
  }

  #conflict(owner: Owner): BucketError {
    return new BucketError(
      'conflict',
      `${this.#bucket.url} is in use by ${this.#describe(owner)}. Give each node its own prefix`
    )
  }
}

/** @returns undefined if the record is missing or malformed */
function parseRecord(record = ''): Owner | undefined {
  const [, node = '', repo = '', run, renewal] = RECORD.exec(record) ?? []
  return run === undefined ? undefined : { record, node, repo, run, renewal: Number(renewal) }
}

/** Distinguishes a directory from its copies. It omits the hostname, which changes with each new container. */
function fingerprint(path: string): string {
  return String(statSync(path, { bigint: true }).ino)
}
