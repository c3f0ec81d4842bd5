import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import type { Bucket } from './interface.ts'

const OBJECT = 'owner'
/** Node ID, ID of the process, and number of the renewal. */
const RECORD = /^(\w+) ([\da-f-]{36}) \d+\n$/
/** Renewals that an owner must miss before a starting node replaces it. */
const MISSED_RENEWALS = 3

export interface PrefixLeaseInit {
  /** Peer ID of this node. */
  node: string
  /** Milliseconds between two renewals. */
  interval: number
  log: (message: string) => void
}

interface Owner {
  record: string
  node: string
  run: string
}

/** Keeps other nodes out of a prefix, without synchronized clocks or conditional writes. */
export class PrefixLease {
  readonly #bucket: Bucket
  readonly #init: PrefixLeaseInit
  readonly #run: string = randomUUID()
  #renewals = 0
  #hasWritten = false

  constructor(bucket: Bucket, init: PrefixLeaseInit) {
    this.#bucket = bucket
    this.#init = init
  }

  /** Takes the lease. @throws BucketError with the fault `conflict` if another node is renewing it */
  async acquire(): Promise<void> {
    const { node, interval, log } = this.#init
    const owner = await this.#read()
    if (owner?.node === node) return this.#write()
    if (owner !== undefined) {
      log(`${this.#bucket.url} belongs to the node ${owner.node}: checking whether that node is still running`)
      for (let i = 0; i < MISSED_RENEWALS; i++) {
        await sleep(interval)
        if ((await this.#read())?.record !== owner.record) throw this.#conflict(owner)
      }
    }
    await this.#write()
    // Of two nodes that start together, the last writer wins.
    await sleep(interval / 10)
    await this.check()
  }

  async renew(options: AbortOptions): Promise<void> {
    await this.check(options)
    await this.#write(options)
  }

  /** Call before each change to the bucket. @throws BucketError with the fault `conflict` if the lease is lost */
  async check(options: AbortOptions = {}): Promise<void> {
    const owner = await this.#read(options)
    if (owner === undefined || owner.run === this.#run) return
    // After a start during an outage, the record is still that of the previous process.
    if (this.#hasWritten || owner.node !== this.#init.node) throw this.#conflict(owner)
  }

  async #read(options: AbortOptions = {}): Promise<Owner | undefined> {
    const record = (await this.#bucket.get(OBJECT, { ...options, length: 256 }))?.toString()
    if (record === undefined) return undefined
    const [, node, run] = RECORD.exec(record) ?? []
    if (node !== undefined && run !== undefined) return { record, node, run }
    throw new BucketError('damaged', `${this.#bucket.url}/${OBJECT} is malformed. If this persists, delete that object`)
  }

  async #write(options: AbortOptions = {}): Promise<void> {
    await this.#bucket.put(OBJECT, Buffer.from(`${this.#init.node} ${this.#run} ${++this.#renewals}\n`), options)
    this.#hasWritten = true
  }

  #conflict({ node }: Owner): BucketError {
    return new BucketError(
      'conflict',
      `${this.#bucket.url} is in use by the node ${node}. Give each node its own prefix`
    )
  }
}
