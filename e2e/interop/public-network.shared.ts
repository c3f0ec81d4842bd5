import { randomBytes } from 'node:crypto'
import { expect } from '@jest/globals'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins, pin } from '../harness/pins.ts'
import type { PublicKubo } from '../harness/public-network.ts'
import { addBytes, call, identityOf, providersOf } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'

/** Pins a CID in the cluster, and waits until the IPFS node of the peer holds it. */
export async function expectFetch(peer: Peer, cid: string): Promise<void> {
  await pin(peer, cid)
  await until(async () => (await ipfsPins(peer.ipfsRpc)).includes(cid), 90_000).catch(async (cause: unknown) => {
    throw new Error(`not pinned:\n${(await peer.ctl('status', '--why', cid)).stdout}`, { cause })
  })
}

/** Expects that a peer fetches content that only the node of another one holds. */
export async function expectReplica(from: Peer, to: Peer): Promise<void> {
  await expectFetch(to, await addBytes(from.ipfsRpc, randomBytes(300_000)))
}

/** Expects that a Kubo that knows only a CID finds the node of the peer, and gets the block. */
export async function expectRead(reader: PublicKubo, peer: Peer, cid: string): Promise<void> {
  const { ID } = await identityOf(peer.ipfsRpc)
  await until(async () => (await providersOf(reader, cid)).includes(ID), 90_000)
  const stored = await call(peer.ipfsRpc, `block/get?arg=${cid}`)
  let fetched: Buffer | undefined
  await until(async () => {
    fetched = await call(reader.rpc, `block/get?arg=${cid}`).catch(() => undefined)
    return fetched !== undefined
  }, 90_000)
  expect(fetched?.equals(stored)).toBe(true)
}

/** Pins a CID that cannot be fetched, and waits until `status --why` gives this reason. */
export async function expectReason(peer: Peer, cid: string, reason: RegExp): Promise<void> {
  await pin(peer, cid)
  let output = ''
  await until(async () => {
    output = (await peer.ctl('status', '--why', cid)).stdout
    return reason.test(output)
  }, 60_000).catch(() => {})
  expect(output).toMatch(reason)
  expect(await ipfsPins(peer.ipfsRpc)).not.toContain(cid)
}
