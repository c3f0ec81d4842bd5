import { setTimeout as sleep } from 'node:timers/promises'
import type { Operation } from '@ipfs-cluster/testing/core/consensus/history'
import { History } from '@ipfs-cluster/testing/core/consensus/history'
import { rawCid } from './cids.ts'
import type { Peer } from './peer.ts'

/** Few, so that clients often use the same one at once. */
const CIDS = Array.from({ length: 4 }, (_, i) => rawCid(`register ${i}`).toString())
const CLIENTS = 4

type Outcome = Pick<Operation, 'type' | 'value'> & { readonly isAnswered: boolean; readonly replica?: string }

/**
 * Clients that use pins as registers, to check linearizability: they set the name of a pin, unpin, and read, each time
 * on a random peer.
 */
export class Registers implements AsyncDisposable {
  readonly #peers: readonly Peer[]
  readonly #history = new History()
  readonly #clients: Promise<void>[]
  #names = 0
  #isStopped = false

  constructor(peers: readonly Peer[]) {
    this.#peers = peers
    this.#clients = Array.from({ length: CLIENTS }, async () => this.#run())
  }

  /** Number of operations so far. */
  get size(): number {
    return this.#history.size
  }

  /** Stops the clients and waits for their last operations. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#clients)
  }

  /**
   * Reads all pins on all peers, which must be in sync, and checks the history.
   *
   * @throws Error with the history if it is not linearizable
   */
  async check(): Promise<void> {
    for (const peer of this.#peers) {
      for (const cid of CIDS) {
        await this.#record(cid, async () => {
          const { replica: _, ...outcome } = await read(peer, cid)
          return outcome
        })
      }
    }
    this.#history.check()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const peer = anyOf(this.#peers)
      const cid = anyOf(CIDS)
      const dice = Math.random()
      await this.#record(cid, async () => {
        if (dice < 0.5) return read(peer, cid)
        return dice < 0.9 ? write(peer, cid, `name ${this.#names++}`) : remove(peer, cid)
      })
      await sleep(5)
    }
  }

  async #record(cid: string, operate: () => Promise<Outcome>): Promise<void> {
    const invokedAt = performance.now()
    const { isAnswered, ...outcome } = await operate()
    this.#history.add(cid, { ...outcome, invokedAt, returnedAt: isAnswered ? performance.now() : Infinity })
  }
}

async function write(peer: Peer, cid: string, name: string): Promise<Outcome> {
  const { status } = await request(`${peer.rest}/pins/${cid}?name=${encodeURIComponent(name)}`, 'POST')
  return { type: 'write', value: name, isAnswered: status === 200 }
}

async function remove(peer: Peer, cid: string): Promise<Outcome> {
  const { status } = await request(`${peer.rest}/pins/${cid}`, 'DELETE')
  // Not found: the peer has read the pinset, and changed nothing.
  if (status === 404) return { type: 'read', value: undefined, isAnswered: true, replica: peer.id }
  return { type: 'write', value: undefined, isAnswered: status === 200 }
}

async function read(peer: Peer, cid: string): Promise<Outcome> {
  const { status, text } = await request(`${peer.rest}/allocations/${cid}`, 'GET')
  const value = status === 200 ? (JSON.parse(text) as { name: string }).name : undefined
  return { type: 'read', value, isAnswered: status === 200 || status === 404, replica: peer.id }
}

/** @returns status 0 if there was no response */
async function request(url: string, method: string): Promise<{ status: number; text: string }> {
  try {
    const answer = await fetch(url, { method })
    return { status: answer.status, text: await answer.text() }
  } catch {
    return { status: 0, text: '' }
  }
}

function anyOf<T>(items: readonly T[]): T {
  const item = items[Math.floor(Math.random() * items.length)]
  if (item === undefined) throw new RangeError('there is nothing to choose from')
  return item
}
