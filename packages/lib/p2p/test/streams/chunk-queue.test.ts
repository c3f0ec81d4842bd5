import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { ChunkQueue } from '../../src/streams/chunk-queue.ts'

async function passThrough(chunks: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const queue = new ChunkQueue(() => {})
  for (const chunk of chunks) queue.push(chunk)
  queue.end()
  return Array.fromAsync(queue.read())
}

it('keeps the bytes of chunks of any size in their order', async () => {
  const chunk = fc.oneof(fc.uint8Array(), fc.uint8Array({ minLength: 1000, maxLength: 1050 }))
  await fc.assert(
    fc.property(fc.array(chunk, { maxLength: 60, size: 'max' }), async (chunks) => {
      expect(Buffer.concat(await passThrough(chunks)).equals(Buffer.concat(chunks))).toBe(true)
    })
  )
})

it('passes on the few chunks of a short call as they are', async () => {
  const chunks = [Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)]
  expect(await passThrough(chunks)).toEqual(chunks)
})

it('holds a stream of single bytes in few objects', async () => {
  const read = await passThrough(Array.from({ length: 100_000 }, () => Uint8Array.of(1)))
  expect(read.length).toBeLessThan(20)
})
