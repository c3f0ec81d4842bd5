import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { createBoundary, encodeMultipart, parseMultipart } from '../src/index.ts'
import type { PartToEncode } from '../src/index.ts'

async function encode(parts: AsyncIterable<PartToEncode> | Iterable<PartToEncode>, boundary: string): Promise<string> {
  return Buffer.concat(await Array.fromAsync(encodeMultipart(parts, boundary))).toString()
}

const part = fc.record({
  headers: fc.dictionary(fc.constantFrom('a', 'content-type', 'x-part'), fc.stringMatching(/^\w{1,10}$/)),
  body: fc.array(fc.uint8Array())
})

describe('encodeMultipart', () => {
  it('writes the same bytes as Go', async () => {
    const parts: PartToEncode[] = [
      { headers: { 'Content-Type': 'text/plain', A: '1' }, body: [Buffer.from('one'), Buffer.from(' two')] },
      { headers: {}, body: [] }
    ]
    expect(await encode(parts, 'B')).toBe(
      '--B\r\nContent-Type: text/plain\r\nA: 1\r\n\r\none two\r\n--B\r\n\r\n\r\n--B--\r\n'
    )
    expect(await encode([], 'B')).toBe('\r\n--B--\r\n')
  })

  it('can be parsed again', async () => {
    await fc.assert(
      fc.property(fc.array(part, { maxLength: 5 }), async (parts) => {
        const boundary = createBoundary()
        const parsed: unknown[] = []
        for await (const { headers, body } of parseMultipart(encodeMultipart<Uint8Array>(parts, boundary), boundary)) {
          const chunks = (await Array.fromAsync(body)).flat()
          parsed.push({ headers: Object.fromEntries(headers), body: Buffer.concat(chunks) })
        }
        expect(parsed).toEqual(
          parts.map(({ headers, body }) => ({ headers: { ...headers }, body: Buffer.concat(body) }))
        )
      })
    )
  })

  it('reads a part only when the previous one has been read', async () => {
    const events: string[] = []
    async function* body(name: string): AsyncGenerator<Uint8Array> {
      events.push(`body ${name}`)
      yield Buffer.from(name)
    }
    async function* parts(): AsyncGenerator<PartToEncode> {
      for (const name of ['a', 'b']) {
        events.push(`part ${name}`)
        yield { headers: {}, body: body(name) }
      }
    }
    await encode(parts(), 'B')
    expect(events).toEqual(['part a', 'body a', 'part b', 'body b'])
  })
})
