import { setTimeout as sleep } from 'node:timers/promises'
import { poll } from '@ipfs-cluster/testing/until'
import type { CID } from 'multiformats/cid'
import { rawCid } from './cids.ts'
import type { Peer } from './peer.ts'

/** Pins a CID through the REST API. */
export async function pin(peer: Peer, cid: CID | string, options: Record<string, string> = {}): Promise<void> {
  const query = new URLSearchParams(options).toString()
  const answer = await fetch(`${peer.rest}/pins/${cid.toString()}?${query}`, { method: 'POST' })
  const text = await answer.text()
  if (answer.status !== 200) throw new Error(`pin ${query} failed: ${text}`)
}

/** Unpins a CID through the REST API. */
export async function unpin(peer: Peer, cid: CID | string): Promise<void> {
  const answer = await fetch(`${peer.rest}/pins/${cid.toString()}`, { method: 'DELETE' })
  const text = await answer.text()
  if (answer.status !== 200) throw new Error(`unpin failed: ${text}`)
}

/** Creates `count` pins. Returns their CIDs. */
export async function pinMany(
  peer: Peer,
  name: string,
  count: number,
  options?: Record<string, string>
): Promise<string[]> {
  const cids = Array.from({ length: count }, (_, index) => rawCid(`${name} ${index}`).toString())
  const waiting = [...cids]
  const work = async (): Promise<void> => {
    for (let cid = waiting.pop(); cid !== undefined; cid = waiting.pop()) await pin(peer, cid, options)
  }
  await Promise.all(Array.from({ length: 16 }, work))
  return cids
}

/** The pinset as JSON lines, sorted, so that those of several peers can be compared. */
export async function pinset(peer: Peer): Promise<string[]> {
  const text = await (await fetch(`${peer.rest}/allocations`)).text()
  return text
    .split('\n')
    .filter((line) => line !== '')
    .sort()
}

/** CIDs in the pinset of a peer. */
export async function pinnedCids(peer: Peer): Promise<Set<string>> {
  return new Set((await pinset(peer)).map((line) => (JSON.parse(line) as { cid: string }).cid))
}

/** CIDs pinned recursively on an IPFS node. */
export async function ipfsPins(rpc: string): Promise<string[]> {
  const text = await (await fetch(`${rpc}/pin/ls?type=recursive&stream=true`, { method: 'POST' })).text()
  const lines = text.split('\n').filter((line) => line !== '')
  return lines.map((line) => (JSON.parse(line) as { Cid: string }).Cid)
}

/** Number of pin requests that a mock IPFS node has received. */
export async function pinCalls(rpc: string): Promise<number> {
  const calls = (await (await fetch(`${rpc}/diag/cmds`, { method: 'POST' })).json()) as Record<string, number>
  return (calls['pin/add'] ?? 0) + (calls['pin/update'] ?? 0)
}

/**
 * Waits until the peers have the same pinset, with all of these CIDs.
 *
 * @throws Error with the missing pins of each peer after the timeout
 */
export async function untilPinsetsMatch(
  peers: readonly Peer[],
  cids: readonly string[],
  timeoutMs: number
): Promise<void> {
  let sets: string[][] = []
  const areEqual = async (): Promise<boolean> => {
    sets = await Promise.all(peers.map(pinset))
    const texts = sets.map((set) => set.join('\n'))
    const complete = cids.every((cid) => texts.every((text) => text.includes(`"${cid}"`)))
    return complete && texts.every((text) => text === texts[0])
  }
  await poll(areEqual, { timeout: timeoutMs, describe: () => describe(peers, sets, cids) })
}

/** Waits until the pinset and the IPFS node of each peer have exactly these CIDs. */
export async function untilHeld(peers: readonly Peer[], cids: readonly string[], timeoutMs = 120_000): Promise<void> {
  const wanted = new Set(cids)
  for (const peer of peers) {
    let wrong: number[] = []
    const isExact = async (): Promise<boolean> => {
      const sets = [await pinnedCids(peer), new Set(await ipfsPins(peer.ipfsRpc))]
      wrong = sets.map((set) => set.symmetricDifference(wanted).size)
      return wrong.every((count) => count === 0)
    }
    await poll(isExact, {
      timeout: timeoutMs,
      describe: () => `the pinset and the node match (${wrong.join(' and ')} CIDs differ)\n${peer.daemon.stderr}`
    })
  }
}

/** Pins continuously until it is stopped, on one peer after the other. */
export class PinStream implements AsyncDisposable {
  /** Acknowledged pins, with the peer that responded. */
  readonly acknowledged: { cid: string; by: Peer }[] = []
  readonly #done: Promise<void>
  #stopped = false

  constructor(peers: readonly Peer[], name: string) {
    this.#done = this.#run(peers, name)
  }

  async stop(): Promise<string[]> {
    this.#stopped = true
    await this.#done
    return this.acknowledged.map(({ cid }) => cid)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #run(peers: readonly Peer[], name: string): Promise<void> {
    for (let count = 0; !this.#stopped; count++) {
      const peer = peers[count % peers.length]
      const cid = rawCid(`${name} ${count}`).toString()
      try {
        if (peer !== undefined) await pin(peer, cid)
        if (peer !== undefined) this.acknowledged.push({ cid, by: peer })
      } catch {
        // Not acknowledged: the peer is restarting.
      }
      // Slow enough for a starting Go peer, which is ready only when it has applied all changes.
      await sleep(100)
    }
  }
}

function describe(peers: readonly Peer[], sets: readonly string[][], cids: readonly string[]): string {
  const lines = peers.map((peer, index) => {
    const set = sets[index] ?? []
    const missing = cids.filter((cid) => !set.some((line) => line.includes(`"${cid}"`)))
    return `${peer.id} (${peer.bins}) has ${set.length} pins, ${missing.length} missing: ${missing.slice(0, 3).join(' ')}`
  })
  return `the pinsets are equal\n${lines.join('\n')}`
}
