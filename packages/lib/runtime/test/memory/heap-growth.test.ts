import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { HeapGrowth } from '../../src/memory/heap-growth.ts'

const MIB = 1024 * 1024

interface Watched {
  growth: HeapGrowth
  /** Percent, as set. */
  limits: number[]
  collections: () => number
}

function watched(): Watched {
  const limits: number[] = []
  let collections = 0
  const growth = new HeapGrowth({ setGrowth: (percent) => limits.push(percent), collectYoung: () => collections++ })
  return { growth, limits, collections: () => collections }
}

async function* content(mebibytes: number): AsyncGenerator<Uint8Array[]> {
  const half = new Uint8Array(MIB / 2)
  for (let i = 0; i < mebibytes; i++) yield [half, half]
}

describe('HeapGrowth', () => {
  beforeEach(() => {
    jest.useFakeTimers()
  })

  afterEach(() => {
    jest.useRealTimers()
  })

  it('is loosened while content flows quickly, and limited again a second later', async () => {
    const { growth, limits } = watched()
    growth.limit()
    for (let i = 0; i < 50; i++) {
      await Array.fromAsync(growth.receiving(content(1)))
      jest.advanceTimersByTime(100)
    }
    expect(limits).toEqual([50, 200])
    jest.advanceTimersByTime(1000)
    expect(limits).toEqual([50, 200, 50])
  })

  it('is loosened while blocks flow quickly', () => {
    const { growth, limits } = watched()
    growth.limit()
    for (let i = 0; i < 4; i++) growth.onBlocks(MIB)
    jest.advanceTimersByTime(1000)
    expect(limits).toEqual([50, 200, 50])
  })

  it('collects less often for blocks, which wait for the disk, than for other input', () => {
    const { growth, collections } = watched()
    growth.limit()
    for (let i = 0; i < 16; i++) growth.onBlocks(MIB)
    expect(collections()).toBe(2)
    for (let i = 0; i < 16; i++) growth.onInput(MIB)
    expect(collections()).toBe(2 + 8)
  })

  it('stays limited during requests that carry little content', async () => {
    const { growth, limits } = watched()
    growth.limit()
    for (let i = 0; i < 10; i++) {
      jest.advanceTimersByTime(1000)
      await Array.fromAsync(growth.receiving(content(1)))
    }
    expect(limits).toEqual([50])
  })

  it('is limited again after a stream that its reader abandons', async () => {
    const { growth, limits } = watched()
    growth.limit()
    const stream = growth.receiving(content(8))
    for (let i = 0; i < 4; i++) await stream.next()
    jest.advanceTimersByTime(1000)
    expect(limits).toEqual([50, 200, 50])
  })

  it('collects young objects every 8 MiB, whichever stream they came from', async () => {
    const { growth, collections } = watched()
    for (let i = 0; i < 4; i++) await Array.fromAsync(growth.receiving(content(4)))
    expect(collections()).toBe(2)
  })

  it('collects young objects every 2 MiB of input from peers, once it is limited', () => {
    const { growth, collections } = watched()
    growth.onInput(2 * MIB)
    expect(collections()).toBe(0)
    growth.limit()
    for (let i = 0; i < 5; i++) growth.onInput(MIB)
    expect(collections()).toBe(3)
  })

  it('leaves the settings of a process alone that does not limit it', async () => {
    const { growth, limits } = watched()
    await Array.fromAsync(growth.receiving(content(4)))
    expect(limits).toEqual([])
  })
})
