import { cidToText } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'
import { beforeAll, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { file, noise, runAdd } from './support.ts'

/** Sizes of the files in a directory `d`, by path. */
type Tree = Readonly<Record<string, number>>

interface Options extends Pick<AddParams, 'cidVersion' | 'rawLeaves'> {
  chunker: string
}

/** Returns the root CID of a tree according to another implementation. */
type Oracle = (tree: Tree, options: Options) => Promise<string>

const name = fc
  .string({ unit: 'grapheme', minLength: 1, maxLength: 12 })
  .filter((text) => !/[/\0]/.test(text) && text !== '.' && text !== '..' && text.isWellFormed())

/** Files in directories of depth one or two, without conflicts between names of files and directories. */
const trees = fc
  .array(fc.tuple(fc.constantFrom('', 'x/', 'x/y/', 'ü/'), name, fc.nat(5000)), { minLength: 1, maxLength: 8 })
  .map((files) => Object.fromEntries(files.map(([directory, text, length]) => [`${directory}f${text}`, length])))

const options: fc.Arbitrary<Options> = fc.record({
  cidVersion: fc.constantFrom(0, 1),
  rawLeaves: fc.boolean(),
  chunker: fc.integer({ min: 16, max: 3000 }).map((size) => `size-${size}`)
})

/** Declares a property test that compares the CIDs of the adder with those of another implementation. */
export function testSameCids(open: () => Promise<Oracle>, numRuns: number): void {
  let oracle: Oracle
  beforeAll(async () => {
    oracle = await open()
  })

  it('has the same CIDs for any directory', async () => {
    await fc.assert(
      fc.property(trees, options, async (tree, params) => {
        const entries = Object.entries(tree).map(([path, length]) => file(`d/${path}`, noise(length, length)))
        const { outputs, error } = await runAdd(entries, params)
        expect(error).toBeUndefined()
        expect(cidToText(outputs.at(-1)!.cid!)).toBe(await oracle(tree, params))
      }),
      { numRuns }
    )
  })
}
