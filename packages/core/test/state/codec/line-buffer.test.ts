import { quote } from '@ipfs-cluster/api'
import { texts } from '@ipfs-cluster/testing/core/state/codec/arbitraries'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { cachedFragment, jsonFragment, LineBuffer } from '../../../src/state/codec/line-buffer.ts'

const utf8 = (text: string): Uint8Array => new Uint8Array(Buffer.from(text))

describe('a buffer of lines', () => {
  it('quotes any text as the JSON writer does', async () => {
    await fc.assert(
      fc.property(texts, texts, texts, (before, text, after) => {
        const line = new LineBuffer()
        line.text('x')
        const start = utf8(before).length
        line.quoted(utf8(before + text + after), start, start + utf8(text).length)
        expect(line.takeBytes().toString()).toBe(`x${quote(text)}`)
      }),
      { numRuns: 500 }
    )
  })

  it('quotes invalid UTF-8 consistently with the decoder', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 20 }), (bytes) => {
        const line = new LineBuffer()
        line.quoted(bytes, 0, bytes.length)
        expect(line.takeBytes().toString()).toBe(quote(Buffer.from(bytes).toString()))
      }),
      { numRuns: 500 }
    )
  })

  it('concatenates chunks of any length', async () => {
    const pieces = fc.array(fc.oneof(texts, fc.string({ minLength: 2000, maxLength: 5000 })), { maxLength: 30 })
    await fc.assert(
      fc.property(pieces, fc.iterator(fc.nat(2), { minLength: Infinity }), (all, kinds) => {
        const line = new LineBuffer()
        for (const piece of all) {
          const kind: unknown = kinds.next().value
          if (kind === 0) line.put(jsonFragment(piece))
          else if (kind === 1) line.latin1(Buffer.from(piece).toString('latin1'))
          else line.text(piece)
        }
        expect(line.length).toBe(Buffer.byteLength(all.join('')))
        expect(line.takeBytes().toString()).toBe(all.join(''))
        expect(line.length).toBe(0)
      }),
      { numRuns: 50 }
    )
  })

  it('truncates', () => {
    const line = new LineBuffer()
    line.latin1('kept')
    const { length } = line
    line.latin1(', dropped')
    line.truncate(length)
    line.latin1('.')
    expect(line.takeBytes().toString()).toBe('kept.')
    line.truncate(10)
    expect(line.takeBytes().toString()).toBe('')
  })
})

describe('a remembered piece', () => {
  it('is made when one of its values changes', () => {
    let made = 0
    const piece = cachedFragment((a: number, b: string) => `${a}${b}${'!'.repeat(++made)}`)
    const text = (a: number, b: string): string => Buffer.from(piece(a, b)).toString()
    expect([text(1, 'a'), text(1, 'a'), text(2, 'a'), text(2, 'b'), text(1, 'a')]).toEqual([
      '1a!',
      '1a!',
      '2a!!',
      '2b!!!',
      '1a!!!!'
    ])
  })
})
