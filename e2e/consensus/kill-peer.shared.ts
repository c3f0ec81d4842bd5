import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { setTimeout as sleep } from 'node:timers/promises'
import { rawCid } from '../harness/cids.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { MockIpfs } from '../harness/mock-ipfs.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

/** Kills a daemon repeatedly while clients pin. */
export function testKills(kills: number): void {
  describe('a peer that is killed while receiving pins', () => {
    const directory = temporaryDirectory()
    let ipfs: MockIpfs
    let peer: Peer

    beforeAll(async () => {
      ipfs = await startMockIpfs()
      peer = await Peer.init({ directory: directory.path, ipfsPort: ipfs.port })
    })
    afterAll(async () => {
      await peer.kill()
      await ipfs.stop()
      directory[Symbol.dispose]()
    })

    it(`has every acknowledged pin after each of ${kills} kills`, async () => {
      const acknowledged = new Set<string>()
      let next = 0
      for (let round = 0; round < kills; round++) {
        await peer.start('rest')
        expect(`${peer.daemon.stdout}${peer.daemon.stderr}`).not.toContain('DATASTORE IS DAMAGED')
        const before = acknowledged.size
        const clients = Array.from({ length: 8 }, async () => {
          for (;;) {
            const cid = rawCid(`pin ${next++}`).toString()
            const answer = await fetch(`${peer.rest}/pins/${cid}`, { method: 'POST' }).catch(() => undefined)
            if (answer === undefined) return
            expect(answer.status).toBe(200)
            acknowledged.add(cid)
            if ((await answer.text().catch(() => undefined)) === undefined) return
          }
        })
        // A busy machine may take long for the first pin.
        await until(async () => acknowledged.size > before)
        await sleep(Math.random() * 400)
        await peer.kill()
        await Promise.all(clients)
      }
      expect(acknowledged.size).toBeGreaterThan(kills)

      await peer.start('rest')
      const pinned = await listPins(peer)
      expect([...acknowledged].filter((cid) => !pinned.has(cid))).toEqual([])
      expect(await peer.stop()).toBe(0)
    })
  })
}

async function listPins(peer: Peer): Promise<Set<string>> {
  const text = await (await fetch(`${peer.rest}/allocations`)).text()
  return new Set(
    text
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { cid: string }).cid)
  )
}
