import { readFile, unixfsNode } from '@ipfs-cluster/dag/read'
import type { RangeOptions } from '@ipfs-cluster/dag/read'
import { joined } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { DagBuilder } from './support.ts'

const MIB = 1 << 20

async function read({ blocks }: DagBuilder, cid: CID, options: RangeOptions = {}): Promise<string> {
  return (await joined(readFile(blocks, await unixfsNode(blocks, cid), options))).toString()
}

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

/** Size of all used buffers, in bytes. */
function arrayBuffers(): number {
  collectGarbage()
  return process.memoryUsage().arrayBuffers
}

describe('a file', () => {
  it('can be read in any range, with any shape of its DAG', async () => {
    const texts = fc.array(fc.string({ unit: 'grapheme-ascii', maxLength: 9 }), { maxLength: 9 })
    await fc.assert(
      fc.property(texts, fc.nat(40), fc.nat(40), fc.nat(8), async (leaves, offset, length, split) => {
        const dag = new DagBuilder()
        const parts = leaves.map((text) => [dag.raw(text), text.length] as const)
        const inner = parts.slice(split)
        const innerSize = inner.reduce((sum, [, size]) => sum + size, 0)
        const root = dag.file([...parts.slice(0, split), [dag.file(inner), innerSize]])
        const whole = leaves.join('')
        expect(await read(dag, root)).toBe(whole)
        expect(await read(dag, root, { offset, length })).toBe(whole.slice(offset, offset + length))
      })
    )
  })

  it.each([
    ['more', 3],
    ['fewer', 5]
  ])('fails if a node has %s bytes than its parent says', async (_what, claim) => {
    const dag = new DagBuilder()
    const rest = dag.raw('rest')
    const root = dag.file([
      [dag.raw('good'), 4],
      [dag.raw('part'), claim],
      [rest, 4]
    ])
    await expect(read(dag, root)).rejects.toThrow(`has 4 bytes instead of ${claim}`)
    const nested = dag.file([[dag.file([[rest, 4]]), claim]])
    await expect(read(dag, nested)).rejects.toThrow('malformed file')
    expect(await read(dag, root, { length: 4 })).toBe('good')
  })

  it('is finite even with an exponential number of empty nodes', async () => {
    const dag = new DagBuilder()
    let part = dag.raw('')
    for (let level = 0; level < 30; level++) part = dag.file(Array.from({ length: 100 }, () => [part, 0] as const))
    const root = dag.file([
      [dag.raw('be'), 2],
      [part, 0],
      [dag.raw('hind'), 4]
    ])
    expect(await read(dag, root)).toBe('behind')
  })

  it('needs little memory at any depth', async () => {
    const dag = new DagBuilder()
    const wide = dag.raw('x'.repeat(MIB))
    let part = wide
    let size = MIB
    for (let level = 0; level < 60; level++) {
      part = dag.file([[part, size], ...Array.from({ length: 8 }, () => [wide, MIB] as const)])
      size += 8 * MIB
    }
    const { blocks } = dag
    const get = blocks.get.bind(blocks)
    // Allocates a buffer for each read, like a disk.
    blocks.get = async (...args) => new Uint8Array(await get(...args))
    const before = arrayBuffers()
    const content = readFile(blocks, await unixfsNode(blocks, part))
    await content.next()
    expect(arrayBuffers() - before).toBeLessThan(250 * MIB)
    await content.return(undefined)
  })

  it('is rejected if its size is not a safe integer', async () => {
    const dag = new DagBuilder()
    let part = dag.raw('x'.repeat(1024))
    for (let size = 1024; size < 2 ** 53; size *= 128) {
      part = dag.file(Array.from({ length: 128 }, () => [part, size] as const))
    }
    await expect(read(dag, part, { length: 1 })).rejects.toThrow('larger than 2^53 bytes')
  })
})
