import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { requestedRange } from '../../src/read/http-range.ts'

const TAG = '"tag"'

describe('requestedRange', () => {
  it('returns a valid range or throws a RangeError', async () => {
    await fc.assert(
      fc.property(fc.nat(1000), fc.option(fc.nat(1500)), fc.option(fc.nat(1500)), (size, from, to) => {
        const header = `bytes=${from ?? ''}-${to ?? ''}`
        let range: ReturnType<typeof requestedRange>
        try {
          range = requestedRange({ range: header }, TAG, size)
        } catch (err) {
          expect(err).toBeInstanceOf(RangeError)
          return
        }
        if (range === undefined) return
        expect(range.first).toBeGreaterThanOrEqual(0)
        expect(range.last).toBeGreaterThanOrEqual(range.first)
        expect(range.last).toBeLessThan(size)
      })
    )
  })

  it('applies a range only if If-Range is absent or matches the ETag', () => {
    const range = 'bytes=2-4'
    expect(requestedRange({ range }, TAG, 10)).toEqual({ first: 2, last: 4 })
    expect(requestedRange({ range, 'if-range': TAG }, TAG, 10)).toEqual({ first: 2, last: 4 })
    expect(requestedRange({ range, 'if-range': '"other"' }, TAG, 10)).toBeUndefined()
  })
})
