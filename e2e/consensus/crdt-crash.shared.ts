import { startChild } from '@ipfs-cluster/testing/child'
import { testReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { pinKeyToCid } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { readBlock } from '@ipfs-cluster/merkle-crdt'
import type { DeltaBlock } from '@ipfs-cluster/merkle-crdt'
import { decodeVarint } from '../../packages/lib/merkle-crdt/src/set/varint.ts'

let location: string

beforeEach(async () => {
  location = await temporaryDirectory()
})

afterEach(() => removeDirectory(location))

/** Acknowledged changes of all rounds. Changes without a response are in doubt. */
export class Ledger {
  readonly pinned = new Set<string>()
  readonly unpinned = new Set<string>()
  readonly inDoubt = new Set<string>()
  acknowledged = 0

  read(line: string): void {
    const [what, cid = ''] = line.split(' ')
    if (what === 'pinned') this.pinned.add(cid)
    if (what === 'unpinning') this.inDoubt.add(cid)
    if (what === 'unpinned') {
      this.inDoubt.delete(cid)
      this.unpinned.add(cid)
    }
    this.acknowledged++
  }

  async check(datastore: Datastore): Promise<void> {
    const held = new Set<string>()
    const { consensus } = testReplica({}, { datastore })
    // The start turns the changes in the journal into deltas.
    await consensus.start()
    for await (const pin of consensus.state.list()) held.add(pin.cid.toString())
    expect(
      [...this.pinned].filter((cid) => !held.has(cid) && !this.unpinned.has(cid) && !this.inDoubt.has(cid))
    ).toEqual([])
    expect([...this.unpinned].filter((cid) => held.has(cid))).toEqual([])
    expect(await consensus.state.count()).toBe(held.size)
    // The derived indexes are up to date with the set.
    expect(await consensus.state.countByCreation()).toBe(held.size)
    const placed = (await Array.fromAsync(consensus.state.listByCreation())).flat()
    expect(new Set(placed.map(({ key }) => pinKeyToCid(key).toString()))).toEqual(held)
    expect(placed).toHaveLength(held.size)
    await consensus.stop()
  }
}

async function checkConsistency(datastore: Datastore): Promise<number> {
  const stored = new Map<string, Uint8Array>()
  for await (const chunk of datastore.entries({ prefix: '/c/' }))
    for (const { key, value } of chunk) stored.set(key, value)
  const blocks = new Map<string, DeltaBlock>()
  for (const [key, value] of stored)
    if (key.startsWith('/c/b/blocks/')) blocks.set(key.slice('/c/b/blocks/'.length), readBlock(value))

  const linked = new Set([...blocks.values()].flatMap(({ links }) => links))
  const tips = [...blocks.values()].filter(({ id }) => !linked.has(id))
  const heads = [...stored]
    .filter(([key]) => key.startsWith('/c/h/'))
    .map(([key, value]) => [key.slice('/c/h/'.length), decodeVarint(value)])
  expect(heads).toEqual(tips.map(({ id, delta }) => [id, delta.priority]))
  const takenBack = new Set(
    [...blocks.values()].flatMap(({ delta }) => delta.tombstones.map(({ key, id }) => `${key}/${id}`))
  )
  expect([...stored.keys()].filter((key) => key.startsWith('/c/s/t/'))).toEqual([])
  for (const [name, block] of blocks) {
    expect(block.id).toBe(name)
    expect(stored.has(`/c/b/${name}`)).toBe(true)
    for (const link of block.links) expect(blocks.get(link)?.delta.priority).toBeLessThan(block.delta.priority)
    for (const { key, value } of block.delta.elements) {
      // Every key is added once, so it has its value unless that addition was revoked.
      const current = stored.get(`/c/s/k/${key}/v`)
      const isTakenBack = takenBack.has(`${key}/${name}`)
      expect(stored.has(`/c/s/s/${key}/${name}`)).toBe(!isTakenBack)
      if (isTakenBack) expect(current).toBeUndefined()
      else expect(Buffer.compare(current!, value)).toBe(0)
    }
  }
  return Math.max(0, ...tips.map(({ delta }) => delta.priority))
}

/** Kills a writer for a number of rounds in each mode. */
export function testCrashes({ unbatched, batched }: { unbatched: number; batched: number }): void {
  describe('a peer that is killed while it writes', () => {
    it.each([
      ['without batching', '0', unbatched],
      ['with batching', '40', batched]
    ])(
      'keeps all acknowledged changes, %s',
      async (_, batchSize, rounds) => {
        const ledger = new Ledger()
        let height = 0
        for (let round = 0; round < rounds; round++) {
          const child = startChild(new URL('../../packages/core/test/consensus/crdt/pin-writer.ts', import.meta.url), [
            location,
            String(round),
            batchSize
          ])
          // Killed after a random number of changes, sometimes before the first, but not in each round.
          let remaining = round === 0 ? 300 : Math.floor(Math.random() * 200)
          for await (const line of child.lines) {
            if (line !== 'ready') ledger.read(line)
            if (remaining-- === 0) child.process.kill('SIGKILL')
          }
          await child.exited

          const datastore = levelDatastore({ location })
          await datastore.open()
          await checkConsistency(datastore)
          await ledger.check(datastore)
          const after = await checkConsistency(datastore)
          expect(after).toBeGreaterThanOrEqual(height)
          height = after
          await datastore.close()
        }
        expect(height).toBeGreaterThan(rounds)
        expect(ledger.acknowledged).toBeGreaterThan(100)
      },
      300_000
    )
  })
}
