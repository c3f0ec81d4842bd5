import { expect, it } from '@jest/globals'
import * as dagJson from '@ipld/dag-json'
import fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { encodeDagJson } from '../../src/dag/encode-json.ts'

it('encodeDagJson returns the bytes of the codec', async () => {
  const key = fc.string({ unit: 'grapheme' })
  const number = fc.double({ noNaN: true, noDefaultInfinity: true })
  const values = [key, number, fc.uint8Array(), fc.constantFrom(null, true, 2n ** 60n, CID.parse('bafkqaaa'))]
  await fc.assert(
    fc.asyncProperty(fc.anything({ key, values }), async (value) => {
      expect(String(await encodeDagJson(value))).toBe(dagJson.format(value))
    })
  )
})
