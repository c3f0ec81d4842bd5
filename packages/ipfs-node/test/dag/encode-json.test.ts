import { expect, it } from '@jest/globals'
import * as dagJson from '@ipld/dag-json'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { encodeDagJson } from '../../src/dag/encode-json.ts'

it('encodeDagJson returns DAG-JSON with the same value', async () => {
  const key = fc.string({ unit: 'grapheme' })
  // Like Kubo, it writes a float without a fraction as an integer.
  const number = fc.double({ noNaN: true, min: -1e15, max: 1e15 }).filter((value) => !Object.is(value, -0))
  const values = [key, number, fc.uint8Array(), fc.constantFrom(null, true, 2n ** 60n, CID.parse('bafkqaaa'))]
  await fc.assert(
    fc.property(fc.anything({ key, values }), async (value) => {
      expect(dagJson.format(dagJson.decode(await encodeDagJson(value)))).toBe(dagJson.format(value))
    })
  )
})
