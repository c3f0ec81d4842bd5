import { join } from 'node:path'
import { block, damage, openStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import type { OpenStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it } from '@jest/globals'
import { blockKey, checksumOf, encodeLocation } from '../../src/store/rows.ts'
import { segmentName } from '../../src/store/segment.ts'

const FAST = { acceptsChecksum: true }
const first = block(1, 100)
const second = block(2, 100)

async function storeWithBoth(): Promise<OpenStore & { flip(at: number): Promise<void> }> {
  const directory = await temporaryDirectory()
  const opened = await openStore(directory)
  for (const { key, bytes } of [first, second]) await opened.store.put(key, bytes)
  await opened.store.flush()
  const { segment, offset } = opened.store.locate(first.key)!
  return { ...opened, flip: (at) => damage(join(directory, 'blocks', segmentName(segment)), offset + at) }
}

it.each([0, 50, 99])('does not serve a block with a flipped bit in byte %d', async (at) => {
  const { store, flip } = await storeWithBoth()
  await flip(at)
  expect(await store.get(first.key, FAST)).toBeUndefined()
})

it('serves no wrong bytes after a flip of a bit of the location or the checksum', async () => {
  const { store, database } = await storeWithBoth()
  const row = encodeLocation(store.locate(first.key)!)
  for (let bit = 0; bit < 8 * row.length; bit++) {
    const flipped = Buffer.from(row)
    flipped[bit >> 3]! ^= 1 << (bit & 7)
    await database.write([{ type: 'put', key: blockKey(first.key), value: flipped }])
    const bytes = await store.get(first.key, FAST).catch(() => undefined)
    expect(Buffer.compare(bytes ?? first.bytes, first.bytes)).toBe(0)
  }
})

it('does not serve another block whose row has replaced that of the wanted one', async () => {
  const { store, database } = await storeWithBoth()
  await database.write([{ type: 'put', key: blockKey(first.key), value: encodeLocation(store.locate(second.key)!) }])
  expect(await store.get(first.key, FAST)).toBeUndefined()
})

it('finds damage that matches its checksum in a verification and in a write', async () => {
  const { store, database, flip } = await storeWithBoth()
  await flip(0)
  const damaged = Uint8Array.from(first.bytes, (byte, i) => (i === 0 ? byte ^ 1 : byte))
  const location = { ...store.locate(first.key)!, checksum: checksumOf(first.key, damaged) }
  await database.write([{ type: 'put', key: blockKey(first.key), value: encodeLocation(location) }])
  expect(await store.isDamaged(first.key)).toBe(true)
  await store.put(first.key, first.bytes)
  expect(Buffer.compare((await store.get(first.key, FAST))!, first.bytes)).toBe(0)
})
