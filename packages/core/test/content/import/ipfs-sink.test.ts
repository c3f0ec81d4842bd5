import { ipfsSink } from '@ipfs-cluster/core/adder'
import { describe, expect, it } from '@jest/globals'
import { BlockQueue } from '../../../src/content/import/block-queue.ts'
import { CID } from 'multiformats/cid'
import type { Block } from '../../../src/ipfs/interface.ts'

const cid = CID.parse('bafkqaaa')
const block = (size: number): Block => ({ cid, data: new Uint8Array(size) })

describe('BlockQueue', () => {
  it('yields all blocks in order', async () => {
    const queue = new BlockQueue(1000)
    const sizes: number[] = []
    const taking = (async () => {
      for await (const { data } of queue) sizes.push(data.length)
    })()
    for (let i = 0; i < 500; i++) await queue.push(block(i))
    queue.end()
    await taking
    expect(sizes).toEqual(Array.from({ length: 500 }, (_, i) => i))
  })

  it('yields the last block, even if it arrives while the consumer checks for more', async () => {
    for (let steps = 0; steps < 20; steps++) {
      const queue = new BlockQueue(1000)
      const sizes: number[] = []
      const taking = (async () => {
        for await (const { data } of queue) sizes.push(data.length)
      })()
      void queue.push(block(1))
      for (let step = 0; step < steps; step++) await Promise.resolve()
      void queue.push(block(2))
      queue.end()
      await taking
      expect(sizes).toEqual([1, 2])
    }
  })

  it('makes the producer wait while it is full', async () => {
    const queue = new BlockQueue(10_000)
    expect(queue.push(block(5000))).toBeUndefined()
    const room = queue.push(block(5000))
    expect(room).toBeInstanceOf(Promise)
    const taking = queue[Symbol.asyncIterator]()
    await taking.next()
    await room
    expect(queue.push(block(5000))).toBeUndefined()
  })

  it('is bounded for empty blocks as well', () => {
    const queue = new BlockQueue(10_000)
    let accepted = 0
    while (queue.push(block(0)) === undefined) accepted++
    expect(accepted).toBeLessThan(100)
  })

  it('fails for both producer and consumer', async () => {
    const queue = new BlockQueue(10)
    const room = queue.push(block(100))
    queue.fail(new Error('broken'))
    await expect(room).rejects.toThrow('broken')
    await expect(queue.push(block(1))).rejects.toThrow('broken')
    await expect(queue[Symbol.asyncIterator]().next()).rejects.toThrow('broken')
  })

  it('rejects a waiting consumer when it fails', async () => {
    const queue = new BlockQueue(10)
    const next = queue[Symbol.asyncIterator]().next()
    queue.fail(new Error('broken'))
    await expect(next).rejects.toThrow('broken')
  })
})

describe('ipfsSink', () => {
  it('is closed when the node has stored everything', async () => {
    const stored: number[] = []
    const sink = ipfsSink({ allocations: ['p'] })({
      ipfs: {
        putBlocks: async (blocks) => {
          for await (const { data } of blocks) stored.push(data.length)
        }
      }
    })
    for (const size of [1, 2, 3]) await sink.put(block(size))
    await sink.close()
    expect(stored).toEqual([1, 2, 3])
    expect(sink.failed.aborted).toBe(false)
  })

  it('fails with the error of the node', async () => {
    const sink = ipfsSink({ allocations: [], queueBytes: 1 })({
      ipfs: {
        putBlocks: async () => {
          throw new Error('disk full')
        }
      }
    })
    const error = { code: 'ERR_BLOCK_PUT', message: 'failed to put block on all destinations: disk full' }
    await expect(sink.put(block(10))).rejects.toMatchObject(error)
    expect(sink.failed.reason).toMatchObject(error)
    await expect(sink.close()).rejects.toMatchObject(error)
  })

  it('aborts the call to the node when it is aborted', async () => {
    let reason: unknown
    const sink = ipfsSink({ allocations: [] })({
      ipfs: {
        putBlocks: async (_, { signal } = {}) =>
          new Promise((_resolve, reject) => {
            signal?.addEventListener('abort', () => {
              reason = signal.reason
              reject(signal.reason as Error)
            })
          })
      }
    })
    sink.abort(new Error('enough'))
    expect(reason).toEqual(new Error('enough'))
    await expect(sink.close()).rejects.toThrow('enough')
  })
})
