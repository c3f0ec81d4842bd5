import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { rawCid } from '../harness/cids.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { MockIpfs } from '../harness/mock-ipfs.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

/** Pins that there are before anybody joins, and of those as many deltas as clients at a time allow. */
const PINS = 3000
/** Pins that are added while the other peer is down. */
const MORE = 1000
const CLIENTS = 4

describe('a peer that is far behind', () => {
  const directories = Array.from({ length: 2 }, temporaryDirectory)
  const secret = randomBytes(32).toString('hex')
  let ipfs: MockIpfs
  let full: Peer
  let fresh: Peer

  beforeAll(async () => {
    ipfs = await startMockIpfs()
    const env = { CLUSTER_SECRET: secret, CLUSTER_MONITORPINGINTERVAL: '2s' }
    full = await Peer.init({ directory: directories[0]?.path ?? '', ipfsPort: ipfs.port, env })
    fresh = await Peer.init({ directory: directories[1]?.path ?? '', ipfsPort: ipfs.port, env })
    await full.start()
    await pin(full, 0, PINS)
  })
  afterAll(async () => {
    await Promise.allSettled([full.kill(), fresh.kill()])
    await ipfs.stop()
    for (const directory of directories) directory[Symbol.dispose]()
  })

  it('resumes syncing after repeated kills', async () => {
    const join = (): Promise<void> => fresh.start('rest', ['--bootstrap', full.swarmAddress])
    let last = 0
    for (let kills = 0; kills < 3 && last < PINS; kills++) {
      await join()
      await until(async () => (await count(fresh)) > last)
      await fresh.kill()
      await join()
      const kept = await count(fresh)
      // What was merged is not merged again: a pinset only grows.
      expect(kept).toBeGreaterThanOrEqual(last)
      last = kept
      await fresh.kill()
    }
    await join()
    await until(async () => (await count(fresh)) === PINS)
    expect(await pinset(fresh)).toEqual(await pinset(full))
  })

  it('receives all pins added while it was down and logs the sync', async () => {
    await fresh.kill()
    await pin(full, PINS, PINS + MORE)
    await fresh.start('rest', ['--bootstrap', full.swarmAddress])
    await until(async () => (await count(fresh)) === PINS + MORE)
    await fresh.daemon.waitFor(/merged \d+ changes from other peers .* nothing is missing: 4000 pins/)
  })
})

async function pin(peer: Peer, from: number, to: number): Promise<void> {
  let next = from
  const client = async (): Promise<void> => {
    while (next < to) {
      const answer = await fetch(`${peer.rest}/pins/${rawCid(`pin ${next++}`).toString()}`, { method: 'POST' })
      await answer.arrayBuffer()
      expect(answer.status).toBe(200)
    }
  }
  await Promise.all(Array.from({ length: CLIENTS }, client))
}

/** How many pins a peer has; none when it cannot be asked. */
async function count(peer: Peer): Promise<number> {
  try {
    const text = await (await fetch(`${peer.rest}/allocations`)).text()
    return text.split('\n').filter((line) => line !== '').length
  } catch {
    return 0
  }
}

/** What the pinset is, in the order of its keys. */
async function pinset(peer: Peer): Promise<string> {
  return await (await fetch(`${peer.rest}/allocations`)).text()
}
