import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { CidStack } from '../../src/read/cid-stack.ts'
import { digestByCode } from '../../src/hashers.ts'

const SHA2_256 = 0x12
const DAG_PB = 0x70

const digest = (data: Uint8Array, code: number): CID['multihash'] => Digest.create(code, digestByCode(code, data)!)

const cids = fc
  .record({
    content: fc.uint8Array({ maxLength: 40 }),
    hash: fc.constantFrom(0, SHA2_256, 0x13, 0xb220),
    isOld: fc.boolean()
  })
  .map(({ content, hash, isOld }) => CID.create(isOld ? 0 : 1, DAG_PB, digest(content, isOld ? SHA2_256 : hash)))

it('CidStack pops the last list first, each in its order', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(cids)), (lists) => {
      const stack = new CidStack()
      for (const list of lists) stack.push(Buffer.concat(list.map(({ bytes }) => bytes)))
      const popped: string[] = []
      while (!stack.isEmpty) popped.push(String(stack.pop()))
      expect(popped).toEqual(lists.reverse().flat().map(String))
      expect(stack.pop()).toBeUndefined()
    })
  )
})
