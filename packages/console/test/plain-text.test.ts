import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { plainText } from '../src/logic/plain-text.ts'

describe('text of others', () => {
  it.each([
    ['invoice\u202efdp.exe', 'invoice\\u202efdp.exe'],
    ['two\nlines', 'two\\nlines'],
    ['<b>bold</b>', '<b>bold</b>'],
    ['שלום', 'שלום']
  ])('shows hidden characters of %j', (text, shown) => expect(plainText(text, 100)).toBe(shown))

  it('is cut, but not within a character', () => {
    expect(plainText('x'.repeat(10_000), 5)).toBe('xxxxx…')
    expect(plainText('abc😀', 4)).toBe('abc…')
  })

  it('has no character that reorders what follows', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        expect(plainText(text, 50)).not.toMatch(/[\u0000-\u001f\u202a-\u202e\u2066-\u2069]/)
      })
    )
  })
})
