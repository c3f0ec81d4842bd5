/** The clients of a cluster during an upgrade. */
import { parseCid } from '@ipfs-cluster/api'
import { expect } from '@jest/globals'
import type { Peer } from '../harness/peer.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'

export async function request(
  peer: Peer,
  line: string,
  init: RequestInit = {}
): Promise<{ status: number; text: string }> {
  const [method, path] = line.split(' ')
  const response = await fetch(`${peer.rest}${path}`, { method, ...init })
  return { status: response.status, text: await response.text() }
}

/** The status with which a peer responds to a token. */
export async function statusOf(peer: Peer, token: string): Promise<number> {
  return (await request(peer, 'GET /whoami', { headers: { authorization: `Bearer ${token}` } })).status
}

/** @returns the CID; undefined unless the peer has acknowledged the upload */
export async function add(peer: Peer, content: string): Promise<string | undefined> {
  const body = new FormData()
  body.append('file', new Blob([content]), 'file')
  const result = await request(peer, 'POST /add?stream-channels=false', { body }).catch(() => undefined)
  return result?.status === 200 ? (JSON.parse(result.text) as { cid: string }[]).at(-1)?.cid : undefined
}

/** Adds and removes content through all peers until it is disposed, and remembers what they have acknowledged. */
export class Load implements AsyncDisposable {
  readonly kept: string[] = []
  readonly removed: string[] = []
  readonly #peers: readonly Peer[]
  readonly #running: Promise<void>
  #isStopped = false

  constructor(peers: readonly Peer[]) {
    this.#peers = peers
    this.#running = this.#run(peers)
  }

  /** Resolves once the cluster has accepted further changes. */
  async progress(): Promise<void> {
    const count = this.kept.length
    await until(async () => this.kept.length >= count + 3)
  }

  /** Stops, and checks that all pinsets have the changes, and that two nodes store each upload after a collection. */
  async verify(): Promise<void> {
    await this[Symbol.asyncDispose]()
    const isSettled = (pinset: string): boolean =>
      this.kept.every((cid) => pinset.includes(cid)) && !this.removed.some((cid) => pinset.includes(cid))
    for (const peer of this.#peers) await until(async () => isSettled((await request(peer, 'GET /allocations')).text))
    await request(this.#peers[0]!, 'DELETE /trash?all=true')
    for (const peer of this.#peers) await (await peer.callNode('repo/gc')).text()
    for (const cid of this.kept) {
      const intact = await Promise.all(this.#peers.map((peer) => storesIntact(peer, parseCid(cid))))
      expect([cid, intact.filter(Boolean).length >= 2]).toEqual([cid, true])
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #run(peers: readonly Peer[]): Promise<void> {
    let i = 0
    let last = 0
    // The pace leaves CPU time for the starts of the peers.
    await until(async () => {
      if (performance.now() - last < 250) return this.#isStopped
      last = performance.now()
      const peer = peers[++i % peers.length]!
      const cid = await add(peer, `content ${i}`)
      if (cid !== undefined && i % 5 !== 0) this.kept.push(cid)
      const removal =
        cid !== undefined && i % 5 === 0 && (await request(peer, `DELETE /pins/${cid}`).catch(() => undefined))
      if (removal && removal.status === 200) this.removed.push(cid)
      return this.#isStopped
    }, 600_000)
  }
}
