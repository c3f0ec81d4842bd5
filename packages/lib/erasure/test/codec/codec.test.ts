import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { noise } from '@ipfs-cluster/testing/core/content/import/support'
import { range } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { coefficientsOf } from '../../src/codec/coefficients.ts'
import { shardMultiplier } from '../../src/codec/index.ts'
import { jsKernel } from '../../src/codec/js-kernel.ts'
import { wasmKernel } from '../../src/codec/wasm-kernel.ts'

interface Vector {
  data: number
  parity: string[]
}

/** Parity of the shards below, by klauspost/reedsolomon 1.14.2 with its default matrix. */
const VECTORS = JSON.parse(readFileSync(join(import.meta.dirname, '../fixtures/reed-solomon.json'), 'utf8')) as Vector[]

function shardOf(index: number): Uint8Array {
  return Uint8Array.from({ length: 8 }, (_, i) => (index + 1) * (i + 3) * 37 + index * index)
}

describe('the code', () => {
  it.each(VECTORS)('has the same parity as other tools for $data data shards', ({ data, parity }) => {
    const outputs = parity.map(() => new Uint8Array(8))
    shardMultiplier(range(data, parity.length), range(0, data))(range(0, data).map(shardOf), outputs)
    expect(outputs.map((output) => Buffer.from(output).toString('hex'))).toEqual(parity)
  })

  it('computes any shard from any others, as many as there are data shards', async () => {
    const codes = fc.record({ data: fc.integer({ min: 1, max: 20 }), parity: fc.integer({ min: 1, max: 12 }) })
    const input = codes.chain(({ data, parity }) =>
      fc.record({
        data: fc.constant(data),
        order: fc.shuffledSubarray(range(0, data + parity), { minLength: data + parity }),
        seed: fc.nat()
      })
    )
    await fc.assert(
      fc.property(input, ({ data, order, seed }) => {
        const shards = range(0, data).map((i) => noise(50, seed + i))
        const all = order.map(() => new Uint8Array(50))
        shardMultiplier(range(0, order.length), range(0, data))(shards, all)
        expect(all.slice(0, data)).toEqual(shards)
        const given = order.slice(0, data)
        const lost = order.slice(data)
        const rebuilt = lost.map(() => new Uint8Array(50))
        shardMultiplier(lost, given)(
          given.map((i) => all[i]!),
          rebuilt
        )
        expect(rebuilt).toEqual(lost.map((i) => all[i]))
      }),
      { numRuns: 40 }
    )
  })
})

describe('the kernel in WebAssembly', () => {
  it('has the same results as the one in JavaScript', async () => {
    const kernel = wasmKernel()!
    const sizes = fc.record({ inputs: fc.integer({ min: 1, max: 17 }), outputs: fc.integer({ min: 1, max: 5 }) })
    const lengths = fc.oneof(fc.integer({ min: 0, max: 100 }), fc.integer({ min: 16_350, max: 16_420 }))
    await fc.assert(
      fc.property(sizes, lengths, fc.integer(), ({ inputs, outputs }, length, seed) => {
        const matrix = range(0, outputs).map((i) => noise(inputs, seed + i))
        const shards = range(0, inputs).map((i) => noise(length, seed - i))
        const results = [kernel, jsKernel].map((each) => {
          const products = matrix.map(() => new Uint8Array(length).fill(1))
          each(matrix)(shards, products)
          return products.map((product) => Buffer.from(product).toString('latin1'))
        })
        expect(results[0]).toEqual(results[1])
      }),
      { numRuns: 40 }
    )
  })

  it('supports the maximum number of shards', () => {
    const matrix = [coefficientsOf(255, range(0, 255))]
    const shards = range(0, 255).map((i) => Uint8Array.of(i, 255 - i))
    const [wasm, js] = [wasmKernel()!, jsKernel].map((kernel) => {
      const output = new Uint8Array(2)
      kernel(matrix)(shards, [output])
      return output
    })
    expect(wasm).toEqual(js)
  })
})
