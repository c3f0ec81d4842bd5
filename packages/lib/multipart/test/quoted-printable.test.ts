import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { decodeQuotedPrintable } from '../src/quoted-printable.ts'

async function decode(text: string, size: number = text.length): Promise<string> {
  async function* chunks(): AsyncGenerator<Buffer[]> {
    for (let at = 0; at < text.length; at += size) yield [Buffer.from(text.slice(at, at + size), 'latin1')]
  }
  const decoded: Uint8Array[] = []
  for await (const chunk of decodeQuotedPrintable(chunks(), (message) => new Error(message))) decoded.push(...chunk)
  return Buffer.concat(decoded).toString('latin1')
}

/** Encodes bytes in lines of up to 76 characters, and escapes everything but letters. */
function encode(bytes: Uint8Array): string {
  const characters = [...bytes].map((byte) =>
    /[a-z]/.test(String.fromCharCode(byte))
      ? String.fromCharCode(byte)
      : `=${byte.toString(16).toUpperCase().padStart(2, '0')}`
  )
  return characters.map((character, i) => (i % 25 === 24 ? `${character}=\r\n` : character)).join('')
}

describe('quoted-printable content', () => {
  it('survives a round trip with any chunking', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), fc.integer({ min: 1, max: 90 }), async (bytes, size) => {
        expect(await decode(encode(bytes), size)).toBe(Buffer.from(bytes).toString('latin1'))
      })
    )
  })

  it.each([
    ['a=\nb', 'ab'],
    ['a= \t\r\nb', 'ab'],
    ['a \nb\t\r\n', 'a\nb\r\n'],
    ['a=', 'a'],
    ['=3d=3D', '=='],
    ['a=b', 'a=b'],
    ['\xe4', '\xe4']
  ])('%j decodes to %j', async (text, decoded) => {
    expect(await decode(text)).toBe(decoded)
  })

  it('must not have control characters or endless lines', async () => {
    await expect(decode('a\x01')).rejects.toThrow('quotedprintable: invalid unescaped byte 0x01 in body')
    await expect(decode('a'.repeat(5000), 100)).rejects.toThrow('quotedprintable: a line is too long')
  })
})
