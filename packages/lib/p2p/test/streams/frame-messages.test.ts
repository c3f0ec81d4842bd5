import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { frame, FrameReader } from '../../src/streams/frames.ts'

describe('FrameReader.messages', () => {
  it('decodes messages from chunks of any size', async () => {
    const messages = fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 10 })
    await fc.assert(
      fc.property(messages, fc.integer({ min: 1, max: 400 }), (sent, step) => {
        const bytes = Buffer.concat(sent.map(frame))
        const received: Uint8Array[] = []
        const reader = new FrameReader(300, () => {})
        for (let start = 0; start < bytes.length; start += step)
          received.push(...reader.messages(bytes.subarray(start, start + step)))
        expect(received.map((message) => Buffer.from(message))).toEqual(sent.map((message) => Buffer.from(message)))
      })
    )
  })

  it('assembles a large message that arrives byte by byte, without keeping its chunks', () => {
    const sent = Buffer.alloc(1 << 20, 'abc')
    const reader = new FrameReader(sent.length)
    const chunk = new Uint8Array(1)
    const received: Uint8Array[] = []
    for (const byte of frame(sent)) received.push(...reader.messages(chunk.fill(byte)))
    expect(received.map((message) => sent.equals(message))).toEqual([true])
  })

  it('reports the length of a message before its bytes arrive', () => {
    const lengths: number[] = []
    const reader = new FrameReader(300, (length) => lengths.push(length))
    expect([...reader.messages(Uint8Array.of(0xac, 0x02))]).toEqual([])
    expect([lengths, reader.pending]).toEqual([[300], 2])
  })

  it.each([
    ['larger than the limit', [0xad, 0x02]],
    ['with a malformed length prefix', [0x80, 0x80, 0x80, 0x80, 0x80, 0x80]],
    ['of four gigabytes', [0xff, 0xff, 0xff, 0xff, 0x0f]]
  ])('rejects a message %s', (_what, bytes) => {
    const reader = new FrameReader(300, () => {})
    expect(() => [...reader.messages(Uint8Array.from(bytes))]).toThrow(/message too large|malformed length prefix/)
  })
})
