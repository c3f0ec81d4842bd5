import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import type { BlockSink } from '../../../src/content/import/index.ts'
import { BlockSinks } from '../../../src/content/import/block-sinks.ts'
import type { Block } from '../../../src/ipfs/interface.ts'

class FakeSink implements BlockSink {
  readonly allocations: readonly string[] = []
  readonly blocks: Block[] = []
  readonly #failed = new AbortController()
  wait: Promise<void> | undefined

  get failed(): AbortSignal {
    return this.#failed.signal
  }

  put(block: Block): Promise<void> | undefined {
    this.blocks.push(block)
    return this.wait
  }

  async close(): Promise<void> {
    this.#failed.signal.throwIfAborted()
  }

  abort(reason: unknown): void {
    this.#failed.abort(reason)
  }
}

const block: Block = { cid: testCid(1), data: new Uint8Array() }

describe('BlockSinks', () => {
  it('sends every block to all sinks, at the speed of the slowest', async () => {
    const a = new FakeSink()
    const b = new FakeSink()
    const sinks = new BlockSinks([a, b], ['x', 'y'])
    expect(sinks.allocations).toEqual(['x', 'y'])
    expect(sinks.put(block)).toBeUndefined()
    let release = (): void => {}
    b.wait = new Promise((resolve) => (release = resolve))
    let isStored = false
    const put = sinks.put(block)!.then(() => (isStored = true))
    await Promise.resolve()
    expect(isStored).toBe(false)
    release()
    await put
    expect([a.blocks.length, b.blocks.length]).toEqual([2, 2])
    await sinks.close()
  })

  it('fails only once all sinks have failed', async () => {
    const a = new FakeSink()
    const b = new FakeSink()
    const sinks = new BlockSinks([a, b], [])
    a.abort(new Error('a is full'))
    expect(sinks.put(block)).toBeUndefined()
    expect([a.blocks.length, b.blocks.length]).toEqual([0, 1])
    expect(sinks.failed.aborted).toBe(false)
    await sinks.close()
    b.abort(new Error('b is full'))
    expect(sinks.failed.aborted).toBe(true)
    await expect(sinks.close()).rejects.toThrow('b is full')
  })

  it('aborts all sinks', () => {
    const a = new FakeSink()
    const b = new FakeSink()
    const sinks = new BlockSinks([a, b], [])
    sinks.abort(new Error('canceled'))
    expect([a.failed.aborted, b.failed.aborted, sinks.failed.aborted]).toEqual([true, true, true])
  })
})

describe('optional sinks', () => {
  it('share one timeout, after which those that stall are dropped', async () => {
    const required = new FakeSink()
    const quick = new FakeSink()
    const stalled = new FakeSink()
    const sinks = new BlockSinks([required], [], { sinks: [quick, stalled], timeout: 10 })
    stalled.wait = new Promise(() => {})
    await sinks.put(block)
    await sinks.put(block)
    await sinks.close()
    expect([required, quick, stalled].map(({ blocks }) => blocks.length)).toEqual([2, 2, 1])
    expect([stalled.failed.aborted, sinks.partialFailure]).toEqual([true, undefined])
  })
})
