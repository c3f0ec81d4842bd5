import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { escapeControls } from '../src/index.ts'

it('makes one line of any text, and leaves ordinary text as it is', async () => {
  expect(escapeControls('a\r\n\tb\u001b[31m\u0085\u2028')).toBe(String.raw`a\r\n\tb\u001b[31m\u0085\u2028`)
  expect(escapeControls('naïve "名" 🙂 \\n')).toBe('naïve "名" 🙂 \\n')
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) =>
      expect(escapeControls(text)).not.toMatch(/[\p{Cc}\u2028\u2029]/u)
    )
  )
})
