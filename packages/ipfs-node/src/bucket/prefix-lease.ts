import { createHash, randomUUID } from 'node:crypto'
import { realpathSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import type { Bucket } from './interface.ts'

const OBJECT = 'owner'
/** Node ID, fingerprint of the repo, ID of the process, and number of the renewal. */
const RECORD = /^(\w+) (\w+) ([\da-f-]{36}) \d+\n$/
/** Renewals that an owner must miss before a starting node replaces it. */
const MISSED_RENEWALS = 3

export interface PrefixLeaseInit {
  /** Peer ID of this node. */
  node: string
  /** Directory of the repo. */
  path: string
  /** Milliseconds between two renewals. */
  interval: number
  log: (message: string) => void
}

interface Owner {
  record: string
  node: string
  repo: string
  run: string
}

/** Keeps other nodes out of a prefix, without synchronized clocks or conditional writes. */
export class PrefixLease {
  readonly #bucket: Bucket
  readonly #init: PrefixLeaseInit
  readonly #run: string = randomUUID()
  readonly #repo: string
  #renewals = 0
  #hasWritten = false

  constructor(bucket: Bucket, init: PrefixLeaseInit) {
    this.#bucket = bucket
    this.#init = init
    this.#repo = fingerprint(init.path)
  }

  /**
   * Takes the lease.
   *
   * @returns true if its last holder was another node, or a copy of this repo
   * @throws BucketError with the fault `conflict` if that holder is renewing it
   */
  async acquire(options: AbortOptions = {}): Promise<boolean> {
    const { interval, log } = this.#init
    const owner = await this.#read(options)
    // The lock of the repo proves that the previous process has ended.
    if (owner !== undefined && this.#isThisRepo(owner)) {
      await this.#write(options)
      return false
    }
    if (owner !== undefined) {
      log(`${this.#bucket.url} belongs to ${this.#describe(owner)}: checking whether it is still running`)
      for (let i = 0; i < MISSED_RENEWALS; i++) {
        await sleep(interval, undefined, options)
        if ((await this.#read(options))?.record !== owner.record) throw this.#conflict(owner)
      }
    }
    await this.#write(options)
    // Of two nodes that start together, the last writer wins.
    await sleep(interval / 10, undefined, options)
    await this.check(options)
    return owner !== undefined
  }

  async renew(options: AbortOptions): Promise<void> {
    // The node has started during an outage, possibly in a new container.
    if (!this.#hasWritten && (await this.#read(options))?.node === this.#init.node) await this.acquire(options)
    await this.check(options)
    await this.#write(options)
  }

  /** Call before each change to the bucket. @throws BucketError with the fault `conflict` if the lease is lost */
  async check(options: AbortOptions = {}): Promise<void> {
    const owner = await this.#read(options)
    if (owner === undefined || owner.run === this.#run) return
    // After a start during an outage, the record is still that of the previous process.
    if (this.#hasWritten || !this.#isThisRepo(owner)) throw this.#conflict(owner)
  }

  async #read(options: AbortOptions = {}): Promise<Owner | undefined> {
    const record = (await this.#bucket.get(OBJECT, { ...options, length: 256 }))?.toString()
    if (record === undefined) return undefined
    const [, node = '', repo = '', run] = RECORD.exec(record) ?? []
    if (run !== undefined) return { record, node, repo, run }
    throw new BucketError('damaged', `${this.#bucket.url}/${OBJECT} is malformed. If this persists, delete that object`)
  }

  async #write(options: AbortOptions = {}): Promise<void> {
    const record = `${this.#init.node} ${this.#repo} ${this.#run} ${++this.#renewals}\n`
    await this.#bucket.put(OBJECT, Buffer.from(record), options)
    this.#hasWritten = true
  }

  #isThisRepo({ node, repo }: Owner): boolean {
    return node === this.#init.node && repo === this.#repo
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

/** Distinguishes a directory from its copies, which have the same content. */
function fingerprint(path: string): string {
  const place = [hostname(), realpathSync(path), statSync(path, { bigint: true }).ino]
  return createHash('sha256').update(place.join('\0')).digest('hex').slice(0, 16)
}
