import { describe, expect, it } from '@jest/globals'
import type { Write } from '@ipfs-cluster/datastore'
import { PipelinedWriter } from '../../src/set/bulk/pipelined-writer.ts'

const NONE: Write[] = []

/** A datastore whose writes succeed or fail when the test says so. */
function heldStore(): { store: { batch(): Promise<void> }; ends: PromiseWithResolvers<void>[] } {
  const ends: PromiseWithResolvers<void>[] = []
  const batch = (): Promise<void> => {
    const end = Promise.withResolvers<void>()
    ends.push(end)
    return end.promise
  }
  return { store: { batch }, ends }
}

describe('PipelinedWriter', () => {
  it('has at most two batches in flight, and reports when each is written', async () => {
    const { store, ends } = heldStore()
    const writer = new PipelinedWriter(store)
    const seen: string[] = []
    await writer.add(NONE, () => seen.push('first written'))
    const second = writer.add(NONE, () => seen.push('second written')).then(() => seen.push('third may come'))
    await new Promise(setImmediate)
    expect(ends).toHaveLength(2)
    expect(seen).toEqual([])
    ends[0]?.resolve()
    await second
    expect(seen).toEqual(['first written', 'third may come'])
    ends[1]?.resolve()
    await writer.finish()
    expect(seen.at(-1)).toBe('second written')
  })

  it('throws the failure of a batch with the next one, or at the end', async () => {
    const { store, ends } = heldStore()
    const writer = new PipelinedWriter(store)
    await writer.add(NONE)
    ends[0]?.reject(new Error('disk full'))
    await expect(writer.add(NONE)).rejects.toThrow('disk full')
    ends[1]?.reject(new Error('still full'))
    await expect(writer.finish()).rejects.toThrow('still full')
  })
})
