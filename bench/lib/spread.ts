import { setTimeout as sleep } from 'node:timers/promises'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { cidTexts } from './cids.ts'
import { sendAll } from './load.ts'

/** Milliseconds after which pins that have not arrived are given up: a Go peer may take two minutes. */
const MAX_WAIT = 300_000

/** Pins that went to one peer, and from there to IPFS nodes. Times in milliseconds, NaN when they did not arrive. */
export interface Spread {
  /** Acknowledged pins a second. */
  perSecond: number
  /** From the first request until all nodes have all pins. */
  all: number
  /** From the last answer until then. */
  after: number
}

/** Sends new pins to a peer, and waits until the IPFS nodes have them. */
export async function spreadPins(
  peer: Peer,
  nodes: readonly MockIpfs[],
  { label, count, clients }: { label: string; count: number; clients: number }
): Promise<Spread> {
  const wanted = nodes.map((node) => node.pinned + count)
  const start = performance.now()
  const paths = Array.from(cidTexts(label, count), (cid) => `/pins/${cid}`)
  const { perSecond } = await sendAll(peer.restPort, 'POST', paths, clients)
  const answered = performance.now()
  const end = await pinnedAt(nodes, wanted, start)
  return { perSecond, all: end - start, after: end - answered }
}

/**
 * Waits until each node has its number of pins. Checks every millisecond: the back-off of `until` would be measured too.
 *
 * @param start - time of the first request, by `performance.now()`
 * @returns that clock when they have arrived; NaN if they did not
 */
export async function pinnedAt(nodes: readonly MockIpfs[], wanted: readonly number[], start: number): Promise<number> {
  while (!nodes.every((node, i) => node.pinned >= (wanted[i] ?? 0))) {
    if (performance.now() - start > MAX_WAIT) return NaN
    await sleep(1)
  }
  return performance.now()
}
