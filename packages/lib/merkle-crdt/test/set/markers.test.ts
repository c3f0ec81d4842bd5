import { dump, PEER_B, TestBlocks, testSet, TestTopic } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import type { TestSet } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { afterEach, describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { blockIdOf } from '../../src/index.ts'
import { encodeBroadcast } from '../../src/sync/broadcast.ts'
import { CrdtKeys } from '../../src/set/keys.ts'
import { blocksToLookUp, markerWrites } from '../../src/set/markers.ts'

const keys = new CrdtKeys('/c')
const id = fc.constantFrom('B1', 'B2', 'B3', 'B4', 'B5')
const ids = fc.array(id, { maxLength: 4 }).map((all) => new Set(all))

describe('the markers of a key', () => {
  it('describe the live additions of merged blocks, and revoke those of missing ones', async () => {
    await fc.assert(
      fc.property(ids, ids, ids, ids, ids, (stored, halfWritten, storedTombstones, elements, tombstones) => {
        // For a merged block, the store has its addition or nothing. For any other block, it may have a tombstone or
        // the partial writes of a Go peer that was stopped.
        const left = halfWritten.difference(stored)
        const before = {
          elements: stored.difference(elements).union(left),
          tombstones: storedTombstones.difference(stored)
        }
        const alreadyRevoked = elements.intersection(before.tombstones)
        // A delta without tombstones does not read the stored markers.
        const changes = { elements, alreadyRevoked, tombstones, stored: tombstones.size === 0 ? undefined : before }
        const merged = stored.union(elements)
        const markers = new Set([
          ...Array.from(before.elements, (block) => keys.element('K', block)),
          ...Array.from(before.tombstones, (block) => keys.tombstone('K', block))
        ])
        for (const { type, key } of markerWrites('K', changes, merged, keys)) {
          if (type === 'put') markers.add(key)
          else markers.delete(key)
        }
        const gone = before.tombstones.union(tombstones)
        const expected = [
          ...Array.from(merged.difference(gone).union(left.difference(elements)), (block) => keys.element('K', block)),
          ...Array.from(gone.difference(merged), (block) => keys.tombstone('K', block))
        ]
        expect([...markers].sort()).toEqual(expected.sort())
      })
    )
  })

  it('need the merge state of revoked blocks only', () => {
    const changes = { elements: new Set(['B1']), alreadyRevoked: new Set<string>(), tombstones: new Set(['B2']) }
    expect(blocksToLookUp(changes)).toEqual(['B2'])
    const stored = { elements: new Set(['B3', 'B4']), tombstones: new Set(['B4', 'B5']) }
    expect(blocksToLookUp({ ...changes, stored })).toEqual(['B2', 'B4'])
  })
})

describe('a replica', () => {
  const running: TestSet[] = []

  afterEach(async () => {
    for (const replica of running.splice(0)) await replica.stop()
  })

  async function started(...args: Parameters<typeof testSet>): Promise<TestSet> {
    const replica = testSet(...args)
    running.push(replica)
    await replica.start()
    return replica
  }

  const markersOf = async ({ datastore }: TestSet): Promise<string[]> => [
    ...Object.keys(await dump(datastore, '/c/s/s/')),
    ...Object.keys(await dump(datastore, '/c/s/t/'))
  ]

  it('keeps no markers of keys that were added and removed, however often', async () => {
    const replica = await started()
    for (let i = 0; i < 20; i++) {
      await replica.put('KEY')
      await replica.set.delete('KEY')
    }
    expect(await markersOf(replica)).toEqual([])
  })

  it('deletes the markers that a Go peer has left when the key is removed', async () => {
    const replica = await started()
    await replica.put('KEY')
    await replica.set.delete('KEY')
    const [merged = ''] = Object.keys(await dump(replica.datastore, keys.blocks)).map((name) =>
      name.slice(keys.blocks.length)
    )
    const unknown = blockIdOf(someCid('a block that is not here'))
    for (const block of [merged, unknown]) {
      await replica.datastore.put(keys.element('KEY', block), Buffer.alloc(0))
      await replica.datastore.put(keys.tombstone('KEY', block), Buffer.alloc(0))
    }
    await replica.put('KEY')
    await replica.set.delete('KEY')
    expect(await markersOf(replica)).toEqual([keys.element('KEY', unknown), keys.tombstone('KEY', unknown)])
  })

  it.each([
    ['', false],
    [', also when a Go peer was stopped while it merged the addition', true]
  ])('ignores an addition that arrives after its removal, and deletes both markers%s', async (_, isHalfWritten) => {
    const writer = await started()
    await writer.put('KEY')
    const [added] = writer.set.heads
    await writer.set.delete('KEY')
    const [removed] = writer.set.heads
    const blocks = new TestBlocks()
    const topic = new TestTopic()
    const reader = await started({}, { deltas: blocks, broadcaster: topic.broadcaster('self') })
    const receive = async (cid: CID): Promise<void> => {
      blocks.bytes.set(blockIdOf(cid), (await writer.set.blocks.get(cid))!)
      topic.deliver({ from: PEER_B, data: encodeBroadcast([cid]) })
      await reader.set.settled()
    }
    await receive(removed!)
    expect(await markersOf(reader)).toEqual([keys.tombstone('KEY', blockIdOf(added!))])
    if (isHalfWritten) await reader.datastore.put(keys.element('KEY', blockIdOf(added!)), Buffer.alloc(0))

    await receive(added!)
    expect(await markersOf(reader)).toEqual([])
    expect(reader.events).toEqual([])
  })
})
